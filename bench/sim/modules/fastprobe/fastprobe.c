/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/fastprobe/fastprobe.h"

#include <err.h>
#include <stdlib.h>

#include "bench/sim/language/settings.h"
#include "bench/sim/world/world.h"

/* A node still counts as paused for this long after it resumes, while its replies are in flight. */
#define AWAKE_NS 10000000u

/* A neighbor may pause for multiplier - 1 intervals without being reported down. */
static uint64_t tolerated_pause_ns(const struct sim_node *viewer)
{
    const struct sl_fastprobe_config *fastprobe =
        sim_find_fastprobe_config(viewer->world->scenario, viewer->number);
    return (fastprobe->multiplier - 1) * fastprobe->interval_ns;
}

/* ---- back-off ---- */

/* Each flap doubles the hold-down time, up to 10 s. Each minute of uptime halves it again. */
#define CALM_NS 59000000000ull /* just under a minute, to allow for clock drift */

static struct sim_flaps *get_flap_state(struct sim_world *w, const struct sim_node *viewer,
                                        const struct sim_node *member)
{
    struct sim_flaps ***all = &w->fastprobe.flaps, **own;
    uint32_t count = w->scenario->node_count;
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

static void start_hold_down(struct sim_world *w, const struct sim_node *viewer, struct sim_flaps *f)
{
    const struct sl_fastprobe_config *fastprobe =
        sim_find_fastprobe_config(w->scenario, viewer->number);
    uint64_t calm = f->up_ns == 0 ? 0 : (w->now_ns - f->up_ns) / CALM_NS;
    f->doublings -= calm < f->doublings ? (uint32_t)calm : f->doublings;
    f->held_ns = fastprobe->multiplier * fastprobe->interval_ns << f->doublings;
    f->held_ns = f->held_ns < SIM_HOLD_DOWN_NS_MAX ? f->held_ns : SIM_HOLD_DOWN_NS_MAX;
    f->doublings += f->held_ns < SIM_HOLD_DOWN_NS_MAX;
    f->down_ns = w->now_ns;
}

static void handle_neighbor_up(struct sim_world *w, const struct sim_node *viewer,
                               const struct sim_node *member)
{
    struct sim_flaps *f = get_flap_state(w, viewer, member);
    struct sim_timed_condition absence = {
        .at_ns = sim_world_elapsed_ns(w),
        .node = viewer->number,
        .other = member->number,
        .lasted_ns = w->now_ns - f->down_ns,
        .bound_ns = f->held_ns - f->held_ns / 100,
    };
    f->up_ns = w->now_ns;
    sim_check_back_off(&w->invariants, &absence);
}

void sim_fastprobe_reset_flaps(struct sim_world *w, const struct sim_node *viewer,
                               const struct sim_node *member)
{
    if (w->fastprobe.flaps != NULL)
        *get_flap_state(w, viewer, member) = (struct sim_flaps){.start_count = viewer->start_count};
}

/* ---- reports ---- */

static void handle_neighbor_down(struct sim_world *w, const struct sim_node *viewer,
                                 const struct sim_node *member)
{
    if (member->state == SIM_NODE_DOWN) {
        sim_times_add(&w->fastprobe.down, w->now_ns - member->down_ns);
        return;
    }
    bool pauses = member->state == SIM_NODE_PAUSED || w->now_ns - member->resumed_ns < AWAKE_NS;
    bool is_exempt = pauses && w->now_ns - member->paused_ns > tolerated_pause_ns(viewer);
    sim_metric_add(w, SIM_METRIC_neighbors_false_down, !is_exempt && !member->has_left);
}

void sim_fastprobe_event(struct sim_world *w, const struct sim_node *viewer,
                         const struct sim_node *member, const struct sl_event *event)
{
    if (event->type == SL_EVENT_NEIGHBOR_UP) {
        handle_neighbor_up(w, viewer, member);
    } else if (event->type == SL_EVENT_NEIGHBOR_DOWN) {
        start_hold_down(w, viewer, get_flap_state(w, viewer, member));
        handle_neighbor_down(w, viewer, member);
    } else if (event->type == SL_EVENT_NEIGHBOR_DEGRADED) {
        sim_metric_add(w, SIM_METRIC_neighbors_degraded, 1);
        sim_times_add(&w->fastprobe.degraded, sim_world_elapsed_ns(w) - w->watch.last_action_ns);
    }
}

static void set_percentile_metric(struct sim_world *w, enum sim_metric metric,
                                  struct sim_times *times, uint32_t percentile)
{
    w->metrics.values[metric] = sim_times_percentile(times, percentile);
}

void sim_fastprobe_finish(struct sim_world *w)
{
    set_percentile_metric(w, SIM_METRIC_neighbor_down_p50, &w->fastprobe.down, 50);
    set_percentile_metric(w, SIM_METRIC_neighbor_down_p99, &w->fastprobe.down, 99);
    set_percentile_metric(w, SIM_METRIC_neighbor_down_max, &w->fastprobe.down, 100);
    set_percentile_metric(w, SIM_METRIC_neighbor_degraded_p50, &w->fastprobe.degraded, 50);
    set_percentile_metric(w, SIM_METRIC_neighbor_degraded_p99, &w->fastprobe.degraded, 99);
}

void sim_fastprobe_destroy(struct sim_fastprobe_oracle *fastprobe, uint32_t node_count)
{
    for (uint32_t i = 0; fastprobe->flaps != NULL && i < node_count; i++)
        free(fastprobe->flaps[i]);
    free(fastprobe->flaps);
    sim_times_destroy(&fastprobe->down);
    sim_times_destroy(&fastprobe->degraded);
}
