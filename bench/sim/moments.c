/* SPDX-License-Identifier: BSD-3-Clause */
/* What users may read between two stable states: who is up, and what has arrived. Bounds of time
 * hold only while nothing disturbs the cluster, except that nodes come and go. */
#include <stdio.h>

#include "bench/sim/settings.h"
#include "bench/sim/world.h"
#include "lib/api/service.h"
#include "lib/api/soft_state.h"

/* Tests of a path that was bad are repeated within this time. */
#define PATH_TESTS_NS 20000000000ull

#define FEW_CRASHES 3

static bool is_network_good(const struct sim_world *w)
{
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (w->nodes[i].unplugged != 0 || w->nodes[i].state == SIM_NODE_PAUSED)
            return false;
    }
    return sim_network_is_all_good(&w->network);
}

/* Has the cluster been undisturbed, and the node a member, for `for_ns`? */
static bool is_calm(const struct sim_world *w, const struct sim_node *node, uint64_t for_ns)
{
    return node->state == SIM_NODE_UP && node->joined_ns != SIM_NEVER && !node->was_full &&
           w->now_ns - node->joined_ns >= for_ns && w->now_ns >= w->disturbed_ns + for_ns &&
           sim_node_namesake(node) == NULL && !sim_authority_lets_refuse(w, node->number);
}

static bool has_tags(const struct sim_node *viewer, const struct sim_node *member)
{
    const struct sim_world *w = viewer->world;
    const uint64_t id = w->directory.entries[member->number].id;
    for (uint32_t i = 0; i < w->scenario->tag_count; i++) {
        char key[16];
        struct sl_soft_item tag;
        const size_t bytes = (size_t)snprintf(key, sizeof(key), "tag/t%u", i);
        if (!sl_soft_get(sl_engine_soft(viewer->engine), id, key, bytes, 0, &tag))
            return false;
    }
    return true;
}

static void check_up(struct sim_world *w, const struct sim_node *viewer,
                     const struct sim_node *member)
{
    const uint64_t id = w->directory.entries[member->number].id;
    const uint64_t held = sl_view_word(sl_engine_view(viewer->engine), id);
    const uint64_t bound_ns = sim_world_echo_ns(w) + PATH_TESTS_NS;
    if (member->state == SIM_NODE_DOWN || held != member->word || !sl_word_is_live(held))
        return;
    if (!sl_engine_member_is_up(viewer->engine, id)) {
        if (is_calm(w, viewer, bound_ns) && is_calm(w, member, bound_ns))
            sim_check_fails(&w->invariants, SIM_RULE_UP_AGAIN, sim_world_ns(w), viewer->number,
                            member->number);
    } else if (member->has_tags && !has_tags(viewer, member) &&
               !sim_lives_are_two(&w->lives, member->number, sl_word_generation(held))) {
        sim_check_fails(&w->invariants, SIM_RULE_UP_IS_WHOLE, sim_world_ns(w), viewer->number,
                        member->number);
    }
}

/* Only one of few crashes counts, because nodes hold back many deaths at once. */
static void check_last_crash(struct sim_world *w)
{
    const struct sim_news_list *crashes = &w->watch.news[SIM_NEWS_CRASH];
    if (crashes->count == 0)
        return;
    const struct sim_news *crash = &crashes->all[crashes->count - 1];
    const struct sl_config *c = &w->scenario->options.config;
    const uint64_t since_ns = sim_world_ns(w) - crash->at_ns;
    if (crash->count == 0 || w->nodes[crash->node].state != SIM_NODE_DOWN ||
        sim_node_namesake(&w->nodes[crash->node]) != NULL ||
        (crashes->count > FEW_CRASHES &&
         crash->at_ns - crash[-FEW_CRASHES].at_ns < sim_world_echo_ns(w)) ||
        sim_world_ns(w) - crash->sights[0].at_ns < c->repair_patience_ns + 2 * c->spread_ns ||
        w->disturbed_ns + sim_world_echo_ns(w) + since_ns > w->now_ns)
        return;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (is_calm(w, &w->nodes[i], since_ns) &&
            sl_engine_member_is_up(w->nodes[i].engine, w->directory.entries[crash->node].id))
            sim_check_fails(&w->invariants, SIM_RULE_NEWS_ARRIVES, sim_world_ns(w), i, crash->node);
    }
}

static void check_events(struct sim_world *w, const struct sim_node *viewer)
{
    if (!is_calm(w, viewer, sim_settle_ns(w->scenario)) ||
        sl_engine_counters(viewer->engine)->drops[SL_DROP_STATE_FULL] != 0)
        return;
    for (uint32_t i = 0; i < w->items.count; i++) {
        const struct sim_item *item = &w->items.all[i];
        if (item->is_event && sim_event_is_missed(w, item, viewer))
            sim_check_fails(&w->invariants, SIM_RULE_EVENT_ARRIVES, sim_world_ns(w), viewer->number,
                            item->owner);
    }
}

void sim_moments_check(struct sim_world *w, bool is_second)
{
    if (w->scenario->has_liar || (!is_second && w->scenario->tag_count == 0))
        return;
    if (w->disturbed_ns < w->now_ns && !is_network_good(w))
        w->disturbed_ns = w->now_ns;
    if (is_second)
        check_last_crash(w);
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++) {
        const struct sim_node *viewer = &w->nodes[w->watched[i]];
        if (viewer->state == SIM_NODE_DOWN)
            continue;
        for (uint32_t member = 0; member < w->scenario->node_count; member++)
            check_up(w, viewer, &w->nodes[member]);
        if (is_second)
            check_events(w, viewer);
    }
}
