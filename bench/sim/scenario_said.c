/* SPDX-License-Identifier: BSD-3-Clause */
/* Actions that send records: by liars, forgers and operators. */
#include <string.h>

#include "bench/sim/scenario_lines.h"

#define FORGED_UP_MAX 65536u

static bool take_status(struct sim_words *w, enum sl_status *status)
{
    static const char *const names[] = {"alive", "suspect", "dead", "left"}; /* enum sl_status */
    const char *expected = "'alive', 'suspect', 'dead' or 'left'", *word = sim_take(w, expected);
    if (word == NULL)
        return false;
    for (uint32_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        *status = (enum sl_status)i;
        if (strcmp(word, names[i]) == 0)
            return true;
    }
    return sim_refuse(w, "'%s', expected %s", word, expected);
}

/* The sender: a member, or an unknown address. */
static bool take_sender(struct sim_words *w, const struct sim_scenario *s, struct sim_action *a)
{
    a->from = SIM_FROM_STRANGER;
    return sim_accept(w, "stranger") || sim_take_node(w, s, "one node or 'stranger'", &a->from);
}

bool sim_parse_remove(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_take_who(w, s, &a->who) && sim_take_keyword(w, "by") &&
           sim_take_node(w, s, "the one whose operator says so", &a->from);
}

bool sim_parse_forge(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    if (!take_status(w, &a->status) || !sim_take_keyword(w, "of") || !sim_take_who(w, s, &a->who))
        return false;
    if (sim_accept(w, "up") &&
        !sim_take_u32(w, "a number of incarnations", FORGED_UP_MAX, &a->number))
        return false;
    if (!sim_take_keyword(w, "from") || !take_sender(w, s, a))
        return false;
    return !sim_accept(w, "to") || sim_take_who(w, s, &a->a);
}

/* TOPIC every TIME */
static bool take_topic(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    static const char *const topics[] = {"members", "notes", "state", "counters", "answers"};
    const char *expected = "'members', 'notes', 'state', 'counters' or 'answers'";
    const char *word = sim_take(w, expected);
    s->has_liar = s->changes_identities = true;
    for (uint32_t i = 0; word != NULL && i < sizeof(topics) / sizeof(topics[0]); i++) {
        a->lying = (enum sim_lying)(SIM_ABOUT_MEMBERS + i);
        if (strcmp(word, topics[i]) == 0)
            return sim_take_keyword(w, "every") && sim_take_duration(w, &a->interval_ns) &&
                   (a->interval_ns != 0 || sim_refuse(w, "every 0, expected a longer duration"));
    }
    return word != NULL && sim_refuse(w, "'%s', expected %s", word, expected);
}

bool sim_parse_lie(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    if (!sim_take_who(w, s, &a->who))
        return false;
    if (sim_accept(w, "forging"))
        a->lying = SIM_FORGING;
    else if (sim_accept(w, "inventing"))
        a->lying = SIM_INVENTING;
    else if (sim_accept(w, "naming"))
        a->lying = SIM_NAMING;
    else if (sim_accept(w, "about") && !take_topic(w, s, a))
        return false;
    return sim_take_keyword(w, "for") && sim_take_duration(w, &a->duration_ns);
}
