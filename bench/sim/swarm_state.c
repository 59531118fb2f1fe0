/* SPDX-License-Identifier: BSD-3-Clause */
/* What nodes' users do meanwhile: soft state and events. */
#include <inttypes.h>

#include "bench/sim/swarm_drawing.h"

static const char *const whose[] = {"1 nodes", "5 nodes", "n4", "all"};

static void draw_writes(struct sim_drawing *d)
{
    uint64_t keys = sim_draw_between(d, 1, 30);
    sim_draw_once(d, sim_draw_moment(d, 0), "set %s load*%" PRIu64 " of %" PRIu64 " bytes",
                  whose[sim_draw_between(d, 0, 3)], keys, sim_draw_between(d, 0, 100));
    sim_draw_repeat(d, sim_draw_between(d, 20, 2000), 0);
}

static void draw_expiry(struct sim_drawing *d)
{
    sim_draw_once(d, sim_draw_moment(d, 0), "set %s lease*3 for %" PRIu64 "ms 3 times",
                  whose[sim_draw_between(d, 0, 3)], sim_draw_between(d, 1, 5000));
    sim_draw_repeat(d, sim_draw_between(d, 500, 5000), 0);
}

/* Enough deletions for a floor. */
static void draw_deletions(struct sim_drawing *d)
{
    uint64_t at_ms = sim_draw_moment(d, 2000);
    const char *who = whose[sim_draw_between(d, 2, 3)];
    sim_draw_once(d, at_ms, "set %s queue*40 40 times", who);
    sim_draw_once(d, at_ms + sim_draw_between(d, 1, 1900), "delete %s queue*40 %" PRIu64 " times",
                  who, sim_draw_between(d, 1, 40));
}

/* Keys that nobody touches, beside short-lived ones that cause one floor after the other. */
static void draw_short_lived(struct sim_drawing *d)
{
    const uint64_t at_ms = sim_draw_moment(d, 2000);
    sim_draw_once(d, at_ms, "set n4 route*100 %" PRIu64 " times", sim_draw_between(d, 1, 100));
    sim_draw_once(d, at_ms, "set n4 session*400 for %" PRIu64 "ms", sim_draw_between(d, 100, 2000));
    sim_draw_repeat(d, sim_draw_between(d, 30, 200), 0);
}

static void draw_events(struct sim_drawing *d)
{
    sim_draw_once(d, sim_draw_moment(d, 0), "event %s deploy", whose[sim_draw_between(d, 0, 3)]);
    if (sim_draw_chance(d, 50))
        sim_draw_repeat(d, sim_draw_between(d, 100, 5000), 0);
}

static void draw_aggregates(struct sim_drawing *d)
{
    uint64_t at_ms = sim_draw_moment(d, 2000);
    sim_draw_once(d, at_ms, "set all load to skewed 1000");
    sim_draw_once(d, at_ms + sim_draw_between(d, 0, 1000), "ask 1 nodes load");
    sim_draw_once(d, at_ms + sim_draw_between(d, 1000, 1900), "read all load");
}

static const struct sim_draw_kind of_state[] = {
    {draw_writes, 70}, {draw_expiry, 30},     {draw_deletions, 40},
    {draw_events, 40}, {draw_aggregates, 30}, {draw_short_lived, 30},
};

void sim_draw_state(struct sim_drawing *d)
{
    if (sim_draw_chance(d, 50))
        sim_draw_some(d, of_state, sizeof(of_state) / sizeof(of_state[0]));
    if (sim_draw_chance(d, 40))
        sim_draw_line(d, "tags %" PRIu64, sim_draw_between(d, 1, 4));
}
