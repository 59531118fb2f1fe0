/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the scenario's actions when they are due. */
#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/forge.h"
#include "bench/sim/grow.h"
#include "bench/sim/world.h"

/* Spreads the nodes' turns evenly over the action's time. */
static void add_turn(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    struct sim_world *w = node->world;
    uint64_t at_ns = sim_world_ns(w) + a->duration_ns * rank.index / rank.count;
    w->turns = sim_grow(w->turns, w->turn_count, &w->turn_capacity, sizeof(*w->turns));
    uint32_t i = w->turn_count++;
    for (; i > 0 && w->turns[i - 1].at_ns > at_ns; i--)
        w->turns[i] = w->turns[i - 1];
    w->turns[i] = (struct sim_turn){at_ns, node->number, a->verb};
}

static void take_turns(struct sim_world *w)
{
    uint32_t taken = 0;
    for (; taken < w->turn_count && w->turns[taken].at_ns <= sim_world_ns(w); taken++) {
        struct sim_node *node = &w->nodes[w->turns[taken].node];
        enum sim_verb verb = w->turns[taken].verb;
        if (!sim_node_fits(node, verb))
            continue;
        sim_watch_act(&w->watch, sim_world_ns(w));
        struct sim_action act = {.verb = verb};
        sim_timeline_act_on_node(node, &act, (struct sim_rank){0, 1});
    }
    if (taken == 0)
        return;
    w->turn_count -= taken;
    memmove(w->turns, w->turns + taken, w->turn_count * sizeof(*w->turns));
}

static bool dies_whole(const struct sim_world *w, const struct sim_pick *who, uint32_t zone)
{
    const struct sim_zone *z = &w->scenario->zones[zone];
    for (uint32_t i = 0; i < z->count; i++) {
        if (!sim_pick_has(who, z->first + i))
            return false;
    }
    return true;
}

static void report_dying_zones(struct sim_world *w, const struct sim_action *a)
{
    bool at_once = a->verb == SIM_CRASH && a->duration_ns == 0;
    for (uint32_t zone = 0; at_once && zone < w->scenario->zone_count; zone++) {
        if (dies_whole(w, &a->who, zone))
            sim_timeline_zone_news(w, SIM_NEWS_UNREACHABLE, zone);
    }
}

static void remove_all(struct sim_world *w, const struct sim_action *a)
{
    uint8_t *chosen = sim_world_pick_set(w, &a->who, a->verb);
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (chosen[i] != 0 && w->nodes[a->from].state == SIM_NODE_UP)
            sim_node_remove(&w->nodes[a->from], i);
    }
    free(chosen);
}

/* Nodes that come and go, and their users, are no faults. Loss is judged by its share. */
static void note_fault(struct sim_world *w, const struct sim_action *a)
{
    const bool is_usual = a->verb == SIM_CRASH || a->verb == SIM_RESTART || a->verb == SIM_JOIN ||
                          a->verb == SIM_LEAVE || a->verb == SIM_UPDATE || a->verb == SIM_LOSS ||
                          (a->verb >= SIM_SET && a->verb <= SIM_ASK);
    if (!is_usual && w->disturbed_ns < w->now_ns + a->duration_ns)
        w->disturbed_ns = w->now_ns + a->duration_ns;
}

static void act(struct sim_world *w, const struct sim_action *a)
{
    note_fault(w, a);
    if (a->verb >= SIM_CUT) {
        sim_timeline_act_on_network(w, a);
        return;
    }
    if (a->verb == SIM_FORGE) {
        sim_forge(w, a);
        return;
    }
    if (a->verb == SIM_REMOVE) {
        remove_all(w, a);
        return;
    }
    if (a->verb == SIM_RESTORE) {
        sim_authority_restore(w, a->duration_ns);
        return;
    }
    if (a->verb == SIM_READ) {
        sim_readings_take(w, a);
        return;
    }
    if (a->verb == SIM_PICK) {
        free(w->named[a->number]);
        w->named[a->number] = sim_world_pick_set(w, &a->who, a->verb);
        return;
    }
    if (a->verb == SIM_CLOG || a->verb == SIM_STARVE || a->verb == SIM_LIE || a->verb == SIM_OUTAGE)
        sim_watch_act(&w->watch, sim_world_ns(w) + a->duration_ns);
    report_dying_zones(w, a);
    uint32_t *chosen = malloc(w->scenario->node_count * sizeof(*chosen));
    if (chosen == NULL)
        errx(1, "out of memory for %u nodes", w->scenario->node_count);
    uint32_t count = sim_world_pick(w, &a->who, a->verb, chosen);
    bool in_turns = a->duration_ns != 0 && (a->verb == SIM_CRASH || a->verb == SIM_LEAVE);
    for (uint32_t i = 0; i < count; i++) {
        struct sim_rank rank = {i, count};
        if (in_turns)
            add_turn(&w->nodes[chosen[i]], a, rank);
        else
            sim_timeline_act_on_node(&w->nodes[chosen[i]], a, rank);
    }
    free(chosen);
}

void sim_timeline_start(struct sim_world *w)
{
    w->next_action_ns = 0;
    for (uint32_t i = 0; i < w->scenario->action_count; i++)
        w->action_due_ns[i] = w->scenario->actions[i].at_ns;
}

void sim_timeline_run(struct sim_world *w)
{
    uint64_t now_ns = sim_world_ns(w);
    w->next_action_ns = SIM_NEVER;
    for (uint32_t i = 0; i < w->scenario->action_count; i++) {
        const struct sim_action *a = &w->scenario->actions[i];
        uint64_t *due_ns = &w->action_due_ns[i];
        if (*due_ns <= now_ns) {
            act(w, a);
            sim_watch_act(&w->watch, now_ns);
            uint64_t next_ns = *due_ns + a->every_ns;
            *due_ns = a->every_ns == 0 || next_ns > a->until_ns ? SIM_NEVER : next_ns;
        }
        if (*due_ns < w->next_action_ns)
            w->next_action_ns = *due_ns;
    }
    take_turns(w);
    if (w->turn_count > 0 && w->turns[0].at_ns < w->next_action_ns)
        w->next_action_ns = w->turns[0].at_ns;
}
