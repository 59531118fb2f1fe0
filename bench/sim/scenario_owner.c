/* SPDX-License-Identifier: BSD-3-Clause */
/* The lines about groups and their witnesses. */
#include <stdio.h>
#include <string.h>

#include "bench/sim/scenario_lines.h"

/* Takes nodes in the order in which the line names them. Returns how many; 0: refused. */
static uint32_t take_nodes(struct sim_words *w, const struct sim_scenario *s, uint32_t most,
                           uint32_t *nodes)
{
    struct sim_pick who;
    uint32_t count = 0;
    if (!sim_take_range(w, s, &who))
        return 0;
    if (who.kind == SIM_PICK_ALL)
        who = sim_pick_range(0, s->node_count - 1);
    for (const struct sim_range *r = who.ranges; r < who.ranges + who.count; r++) {
        for (uint32_t node = r->first; node <= r->last; node++) {
            if (count == most)
                return sim_refuse(w, "more nodes, expected at most %u", most);
            nodes[count++] = node;
        }
    }
    return count;
}

struct sl_ownership_config sim_scenario_ownership(const struct sim_scenario *s, uint32_t list)
{
    const struct sim_owners *o = &s->owners;
    return (struct sl_ownership_config){.promise_ns = o->promise_ns,
                                        .witnesses = o->lists[list],
                                        .groups = o->groups,
                                        .group_count = o->group_count};
}

static bool is_allowed(struct sim_words *w, const struct sim_scenario *s)
{
    char why[SIM_WHY_BYTES];
    const struct sl_ownership_config c = sim_scenario_ownership(s, s->owners.list_count - 1);
    return sl_ownership_check(&c, SL_FRAME_BYTES, why, sizeof(why)) == 0 ||
           sim_refuse(w, "%s", why);
}

bool sim_parse_witnesses(struct sim_words *w, struct sim_scenario *s)
{
    struct sim_owners *o = &s->owners;
    if (o->list_count == SIM_LISTS_MAX)
        return sim_refuse(w, "one list of witnesses more, expected at most %d", SIM_LISTS_MAX);
    struct sl_owner_witnesses *list = &o->lists[o->list_count];
    uint32_t *nodes = o->witnesses[o->list_count];
    list->version = ++o->list_count;
    list->count = take_nodes(w, s, SL_OWNER_WITNESSES_MAX, nodes);
    for (uint32_t i = 0; i < list->count; i++)
        snprintf(list->names[i], sizeof(list->names[i]), "n%u", nodes[i] + 1);
    return list->count > 0 && (!sim_accept(w, "promise") || sim_take_duration(w, &o->promise_ns)) &&
           is_allowed(w, s);
}

/* `vip*3` means the groups vip0, vip1 and vip2. */
static bool add_groups(struct sim_words *w, struct sim_owners *o, const char *name,
                       const struct sl_owner_group *group, const uint32_t *nodes)
{
    const int length = (int)strcspn(name, "*");
    const char *rest = "";
    uint64_t count = 1;
    if (length > SIM_NAME_BYTES ||
        (name[length] != '\0' && !sim_word_digits(name + length + 1, &count, &rest)) ||
        *rest != '\0' || count == 0)
        return sim_refuse(w, "'%s', expected a short name such as vip, or vip*90", name);
    if (count > SL_OWNER_GROUPS_MAX - o->group_count)
        return sim_refuse(w, "more groups, expected at most %d", SL_OWNER_GROUPS_MAX);
    for (uint32_t i = 0; i < count; i++, o->group_count++) {
        struct sl_owner_group *added = &o->groups[o->group_count];
        *added = *group;
        snprintf(added->name, sizeof(added->name), name[length] != '\0' ? "%.*s%u" : "%.*s", length,
                 name, i);
        memcpy(o->candidates[o->group_count], nodes, sizeof(o->candidates[0]));
    }
    return true;
}

bool sim_parse_group(struct sim_words *w, struct sim_scenario *s)
{
    struct sl_owner_group group = {.prefer = SL_PREFER_ONE};
    uint32_t nodes[SL_OWNER_CANDIDATES_MAX] = {0};
    if (s->owners.list_count == 0)
        return sim_refuse(w, "a group, expected a line 'witnesses' before");
    const char *name = sim_take(w, "a group's name");
    if (name == NULL)
        return false;
    group.candidate_count = take_nodes(w, s, SL_OWNER_CANDIDATES_MAX, nodes);
    for (uint32_t i = 0; i < group.candidate_count; i++) {
        snprintf(group.candidates[i].name, sizeof(group.candidates[i].name), "n%u", nodes[i] + 1);
        group.candidates[i].priority = SL_OWNER_CANDIDATES_MAX - i;
    }
    if (sim_accept(w, "any"))
        group.prefer = SL_PREFER_ANY;
    const bool is_changing = sim_accept(w, "changing");
    for (uint32_t i = s->owners.group_count; i < SL_OWNER_GROUPS_MAX; i++)
        s->owners.is_changing[i] = is_changing;
    return group.candidate_count > 0 &&
           (!sim_accept(w, "back") || sim_take_duration(w, &group.take_back_ns)) &&
           add_groups(w, &s->owners, name, &group, nodes) && is_allowed(w, s);
}

bool sim_parse_of_owners(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    a->from = SIM_FROM_STRANGER;
    if (s->owners.group_count == 0)
        return sim_refuse(w, "'%s', expected a line 'group' before", sim_verb_name(a->verb));
    return sim_take_who(w, s, &a->who) &&
           (a->verb != SIM_HAND || !sim_accept(w, "by") ||
            sim_take_node(w, s, "the node whose operator moves the groups", &a->from));
}
