/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/fastprobe/fastprobe.h"

#include <err.h>
#include <stdlib.h>

#include "bench/sim/language/settings.h"
#include "bench/sim/world/world.h"

/* A node still counts as paused for this long after it resumes, while its replies are in flight. */
#define RESUME_GRACE_NS 10000000u

/* Return how long a fast-probe neighbor may pause without being reported down. */
static uint64_t tolerated_pause_ns(const struct sim_node *viewer)
{
    const struct sl_fastprobe_config *fastprobe =
        sim_find_fastprobe_config(viewer->world->scenario, viewer->number);
    return (fastprobe->multiplier - 1) * fastprobe->interval_ns;
}

/* ---- flap damping ---- */

/* Each flap doubles the hold-down time, up to 10 s. Each minute of uptime halves it again. */
#define BACKOFF_DECAY_NS (59 * SL_SECOND_NS) /* just under a minute, to allow for clock drift */

static struct sim_flaps *get_flap_state(struct sim_world *world, const struct sim_node *viewer,
                                        const struct sim_node *member)
{
    struct sim_flaps ***all = &world->fastprobe.flaps, **own;
    uint32_t count = world->scenario->node_count;
    if (*all == NULL)
        *all = calloc(count, sizeof(**all));
    own = *all == NULL ? NULL : &(*all)[viewer->number];
    if (own != NULL && *own == NULL)
        *own = calloc(count, sizeof(**own));
    if (own == NULL || *own == NULL)
        errx(1, "out of memory for fast neighbor flap history");
    struct sim_flaps *flaps = &(*own)[member->number];
    if (flaps->start_count != viewer->start_count)
        *flaps = (struct sim_flaps){.start_count = viewer->start_count};
    return flaps;
}

static void start_hold_down(struct sim_world *world, const struct sim_node *viewer,
                            struct sim_flaps *flaps)
{
    const struct sl_fastprobe_config *fastprobe =
        sim_find_fastprobe_config(world->scenario, viewer->number);
    uint64_t decay_steps =
        flaps->up_ns == 0 ? 0 : (world->now_ns - flaps->up_ns) / BACKOFF_DECAY_NS;
    flaps->doublings -= decay_steps < flaps->doublings ? (uint32_t)decay_steps : flaps->doublings;
    flaps->held_ns = fastprobe->multiplier * fastprobe->interval_ns << flaps->doublings;
    flaps->held_ns = SL_MIN(flaps->held_ns, SIM_HOLD_DOWN_NS_MAX);
    flaps->doublings += flaps->held_ns < SIM_HOLD_DOWN_NS_MAX;
    flaps->down_ns = world->now_ns;
}

static void handle_neighbor_up(struct sim_world *world, const struct sim_node *viewer,
                               const struct sim_node *member)
{
    struct sim_flaps *flaps = get_flap_state(world, viewer, member);
    struct sim_timed_condition absence = {
        .at_ns = sim_world_elapsed_ns(world),
        .node = viewer->number,
        .other = member->number,
        .lasted_ns = world->now_ns - flaps->down_ns,
        .bound_ns = flaps->held_ns - flaps->held_ns / 100,
    };
    flaps->up_ns = world->now_ns;
    sim_check_flap_backoff(&world->invariants, &absence);
}

void sim_fastprobe_reset_flaps(struct sim_world *world, const struct sim_node *viewer,
                               const struct sim_node *member)
{
    if (world->fastprobe.flaps != NULL)
        *get_flap_state(world, viewer, member) =
            (struct sim_flaps){.start_count = viewer->start_count};
}

/* ---- neighbor events ---- */

static void handle_neighbor_down(struct sim_world *world, const struct sim_node *viewer,
                                 const struct sim_node *member)
{
    if (member->state == SIM_NODE_DOWN) {
        sim_times_add(&world->fastprobe.down, world->now_ns - member->down_ns);
        return;
    }
    bool pauses =
        member->state == SIM_NODE_PAUSED || world->now_ns - member->resumed_ns < RESUME_GRACE_NS;
    bool is_exempt = pauses && world->now_ns - member->paused_ns > tolerated_pause_ns(viewer);
    sim_metric_add(world, SIM_METRIC_neighbors_false_down, !is_exempt && !member->has_left);
}

void sim_fastprobe_handle_event(struct sim_world *world, const struct sim_node *viewer,
                                const struct sim_node *member, const struct sl_event *event)
{
    if (event->type == SL_EVENT_NEIGHBOR_UP) {
        handle_neighbor_up(world, viewer, member);
    } else if (event->type == SL_EVENT_NEIGHBOR_DOWN) {
        start_hold_down(world, viewer, get_flap_state(world, viewer, member));
        handle_neighbor_down(world, viewer, member);
    } else if (event->type == SL_EVENT_NEIGHBOR_DEGRADED) {
        sim_metric_add(world, SIM_METRIC_neighbors_degraded, 1);
        sim_times_add(&world->fastprobe.degraded,
                      sim_world_elapsed_ns(world) - world->watch.last_action_ns);
    }
}

static void set_percentile_metric(struct sim_world *world, enum sim_metric metric,
                                  struct sim_times *times, uint32_t percentile)
{
    world->metrics.values[metric] = sim_times_percentile(times, percentile);
}

void sim_fastprobe_set_metrics(struct sim_world *world)
{
    set_percentile_metric(world, SIM_METRIC_neighbor_down_p50, &world->fastprobe.down, 50);
    set_percentile_metric(world, SIM_METRIC_neighbor_down_p99, &world->fastprobe.down, 99);
    set_percentile_metric(world, SIM_METRIC_neighbor_down_max, &world->fastprobe.down, 100);
    set_percentile_metric(world, SIM_METRIC_neighbor_degraded_p50, &world->fastprobe.degraded, 50);
    set_percentile_metric(world, SIM_METRIC_neighbor_degraded_p99, &world->fastprobe.degraded, 99);
}

void sim_fastprobe_destroy(struct sim_fastprobe_oracle *fastprobe, uint32_t node_count)
{
    for (uint32_t i = 0; fastprobe->flaps != NULL && i < node_count; i++)
        free(fastprobe->flaps[i]);
    free(fastprobe->flaps);
    sim_times_destroy(&fastprobe->down);
    sim_times_destroy(&fastprobe->degraded);
}
