/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/tally.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/picking.h"
#include "bench/sim/world/world.h"

void sim_tallies_create(struct sim_world *world)
{
    const struct sim_scenario *scenario = world->scenario;
    size_t pairs = (size_t)scenario->node_count * scenario->node_count;
    world->tallies = calloc(scenario->expect_count + 1, sizeof(*world->tallies));
    for (uint32_t i = 0; world->tallies != NULL && i < scenario->expect_count; i++) {
        if (scenario->expects[i].kind != SIM_EXPECT_FLAPS &&
            scenario->expects[i].kind != SIM_EXPECT_CHANGES)
            continue;
        world->tallies[i].pairs = calloc(pairs, sizeof(uint16_t));
        if (world->tallies[i].pairs == NULL)
            errx(1, "out of memory for the flaps of %u nodes", scenario->node_count);
    }
    if (world->tallies == NULL)
        errx(1, "out of memory for expectations");
}

void sim_tallies_destroy(struct sim_world *world)
{
    for (uint32_t i = 0; world->tallies != NULL && i < world->scenario->expect_count; i++) {
        free(world->tallies[i].pairs);
        free(world->tallies[i].now);
        free(world->tallies[i].lasted_ns);
    }
    free(world->tallies);
}

/*
 * Return true if the expectation selects this observing node and this member. Two nodes with the
 * same name count as one member.
 */
static bool expectation_matches(const struct sim_world *world, const struct sim_expect *expect,
                                const struct sim_node *viewer, const struct sim_node *member)
{
    const struct sim_node *other = sim_node_with_same_name(member);
    return sim_selector_matches(world, &expect->viewers, viewer->number) &&
           (sim_selector_matches(world, &expect->selector, member->number) ||
            (other != NULL && sim_selector_matches(world, &expect->selector, other->number)));
}

/* ---- deaths ---- */

static void start_false_death(struct sim_tally *tally, uint64_t at_ns,
                              const struct sim_node *viewer, const struct sim_node *member)
{
    tally->now =
        sim_array_grow(tally->now, tally->now_count, &tally->now_capacity, sizeof(*tally->now));
    tally->now[tally->now_count++] = (struct sim_false_death){
        at_ns, viewer->number, member->number, viewer->start_count, member->start_count};
}

void sim_tallies_increment_metric(struct sim_world *world, const struct sim_node *viewer,
                                  const struct sim_node *member, uint32_t metric)
{
    for (uint32_t i = 0; i < world->scenario->expect_count; i++) {
        const struct sim_expect *expect = &world->scenario->expects[i];
        if (expect->kind == SIM_EXPECT_COUNT && expect->metric == metric &&
            expectation_matches(world, expect, viewer, member))
            world->tallies[i].value++;
    }
}

void sim_tallies_on_false_death(struct sim_world *world, const struct sim_node *viewer,
                                const struct sim_node *member)
{
    for (uint32_t i = 0; i < world->scenario->expect_count; i++) {
        const struct sim_expect *expect = &world->scenario->expects[i];
        if (expect->kind == SIM_EXPECT_REVIVED &&
            expectation_matches(world, expect, viewer, member))
            start_false_death(&world->tallies[i], sim_world_elapsed_ns(world), viewer, member);
    }
}

/* Stop timing a false death, and record its duration if the member recovered without a restart. */
static void end_false_death(struct sim_world *world, struct sim_tally *tally,
                            const struct sim_node *viewer, const struct sim_node *member,
                            bool is_alive)
{
    for (uint32_t i = 0; i < tally->now_count; i++) {
        const struct sim_false_death *death = &tally->now[i];
        if (death->viewer != viewer->number || death->member != member->number)
            continue;
        if (is_alive && death->viewer_start_count == viewer->start_count &&
            death->member_start_count == member->start_count) {
            tally->lasted_ns = sim_array_grow(tally->lasted_ns, tally->lasted_count,
                                              &tally->lasted_capacity, sizeof(*tally->lasted_ns));
            tally->lasted_ns[tally->lasted_count++] = sim_world_elapsed_ns(world) - death->at_ns;
        }
        tally->now[i] = tally->now[--tally->now_count];
        return;
    }
}

static void count_observer_member_event(const struct sim_world *world, struct sim_tally *tally,
                                        const struct sim_node *viewer, const struct sl_event *event)
{
    uint32_t member = sim_directory_find(&world->directory, event->id);
    uint16_t *pair = &tally->pairs[(uint64_t)viewer->number * world->scenario->node_count + member];
    if (*pair < UINT16_MAX)
        ++*pair;
    tally->value = SL_MAX(*pair, tally->value);
}

void sim_tallies_on_event(struct sim_world *world, const struct sim_node *viewer,
                          const struct sim_node *member, const struct sl_event *event)
{
    for (uint32_t i = 0; i < world->scenario->expect_count; i++) {
        const struct sim_expect *expect = &world->scenario->expects[i];
        if (expect->kind == SIM_EXPECT_CHANGES &&
            expectation_matches(world, expect, viewer, member))
            count_observer_member_event(world, &world->tallies[i], viewer, event);
    }
}

void sim_tallies_on_member_change(struct sim_world *world, const struct sim_node *viewer,
                                  const struct sim_node *member, const struct sl_event *event)
{
    bool is_alive = sl_word_is_live(event->word);
    bool was_dead = event->previous_word != 0 && sl_word_status(event->previous_word) == SL_DEAD;
    if (!was_dead)
        return;
    for (uint32_t i = 0; i < world->scenario->expect_count; i++) {
        const struct sim_expect *expect = &world->scenario->expects[i];
        if ((expect->kind != SIM_EXPECT_REVIVED && expect->kind != SIM_EXPECT_FLAPS) ||
            !expectation_matches(world, expect, viewer, member))
            continue;
        if (expect->kind == SIM_EXPECT_REVIVED)
            end_false_death(world, &world->tallies[i], viewer, member, is_alive);
        else if (is_alive)
            count_observer_member_event(world, &world->tallies[i], viewer, event);
    }
}

uint64_t *sim_tally_recovery_times(const struct sim_world *world, uint32_t expect, uint32_t *count)
{
    const struct sim_tally *tally = &world->tallies[expect];
    uint64_t *values =
        sim_check_alloc(malloc((tally->lasted_count + tally->now_count + 1) * sizeof(*values)));
    *count = tally->lasted_count;
    if (tally->lasted_count > 0)
        memcpy(values, tally->lasted_ns, tally->lasted_count * sizeof(*values));
    for (uint32_t i = 0; i < tally->now_count; i++) {
        const struct sim_false_death *death = &tally->now[i];
        const struct sim_node *viewer = &world->nodes[death->viewer],
                              *member = &world->nodes[death->member];
        if (viewer->state != SIM_NODE_DOWN && viewer->start_count == death->viewer_start_count &&
            member->state != SIM_NODE_DOWN && member->start_count == death->member_start_count)
            values[(*count)++] = SIM_NEVER;
    }
    return values;
}

/* ---- sampled values ---- */

static uint64_t current_value(const struct sim_world *world, const struct sim_expect *expect)
{
    if (expect->kind == SIM_EXPECT_EQUAL)
        return world->up_count == 0
                   ? 0
                   : (uint64_t)sim_count_correct_views(world) * SIM_MILLION / world->up_count;
    switch ((enum sim_metric)expect->metric) {
    case SIM_METRIC_nodes_up:
        return world->up_count;
    case SIM_METRIC_views_wrong:
        return world->up_count - sim_count_correct_views(world);
    case SIM_METRIC_misdirected:
        return sim_count_stale_up_views(world);
    default:
        return world->metrics.values[expect->metric];
    }
}

uint32_t sim_count_correct_views(const struct sim_world *world)
{
    uint32_t right = 0;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (world->nodes[i].state != SIM_NODE_DOWN)
            right += sl_view_summary(sl_engine_view(world->nodes[i].engine))->view_hash ==
                     world->true_hash;
    }
    return right;
}

static bool considers_stopped_node_up(const struct sim_world *world, const struct sim_node *viewer)
{
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (world->nodes[i].state == SIM_NODE_DOWN &&
            sl_engine_member_is_up(viewer->engine, world->directory.entries[i].id))
            return true;
    }
    return false;
}

uint32_t sim_count_stale_up_views(const struct sim_world *world)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < world->scenario->node_count; i++)
        count += world->nodes[i].state != SIM_NODE_DOWN &&
                 considers_stopped_node_up(world, &world->nodes[i]);
    return count;
}

void sim_tallies_sample(struct sim_world *world)
{
    for (uint32_t i = 0; i < world->scenario->expect_count; i++) {
        const struct sim_expect *expect = &world->scenario->expects[i];
        struct sim_tally *tally = &world->tallies[i];
        if (!expect->has_sample_time || tally->is_sampled ||
            sim_world_elapsed_ns(world) < expect->at_ns)
            continue;
        tally->value = current_value(world, expect);
        tally->is_sampled = true;
    }
}
