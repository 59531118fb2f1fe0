/* SPDX-License-Identifier: BSD-3-Clause */
/* Names, and actions that change a member's identity. */
#include "bench/sim/scenario_lines.h"

/* At most two nodes share a name: with three it would be unclear which two have met. */
static bool is_shared(const struct sim_scenario *s, uint32_t node)
{
    for (uint32_t i = 0; i < s->shared_count; i++) {
        if (s->shared[i].node == node || s->shared[i].first == node)
            return true;
    }
    return false;
}

bool sim_parse_name(struct sim_words *w, struct sim_scenario *s)
{
    struct sim_shared_name shared = {.line = w->line};
    if (!sim_take_node(w, s, "the one that has another's name", &shared.node) ||
        !sim_take_keyword(w, "as") ||
        !sim_take_node(w, s, "the one whose name it is", &shared.first))
        return false;
    if (shared.node == shared.first)
        return sim_refuse(w, "n%u as itself, expected another node", shared.node + 1);
    if (is_shared(s, shared.node) || is_shared(s, shared.first))
        return sim_refuse(w, "a node that shares a name already, expected two others");
    if (s->shared_count == SIM_SHARED_MAX)
        return sim_refuse(w, "one shared name more, expected at most %d", SIM_SHARED_MAX);
    s->shared[s->shared_count++] = shared;
    s->changes_identities = true;
    return true;
}

bool sim_parse_move(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    a->number = SIM_SAME_ZONE;
    s->changes_identities = true;
    if (!sim_take_who(w, s, &a->who))
        return false;
    return !sim_accept(w, "to") || (sim_take_keyword(w, "zone") && sim_take_zone(w, s, &a->number));
}
