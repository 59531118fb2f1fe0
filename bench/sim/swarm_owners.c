/* SPDX-License-Identifier: BSD-3-Clause */
/* Groups, and the faults that concern only them. They are drawn last, so that they change nothing
 * else of a seed's draft. */
#include <inttypes.h>
#include <string.h>

#include "bench/sim/swarm_drawing.h"

static void draw_hand(struct sim_drawing *d)
{
    sim_draw_once(d, sim_draw_moment(d, 0), "hand n%" PRIu64 "%s", sim_draw_between(d, 1, 4),
                  sim_draw_chance(d, 50) ? " by n3" : "");
    sim_draw_repeat(d, sim_draw_between(d, 100, 3000), 0);
}

static void draw_unfit(struct sim_drawing *d)
{
    sim_draw_once(d, sim_draw_moment(d, 0), "unfit owners");
    sim_draw_repeat(d, sim_draw_between(d, 200, 3000), 0);
    sim_draw_once(d, sim_draw_moment(d, 0), "fit n1-n4");
    sim_draw_repeat(d, sim_draw_between(d, 200, 3000), 0);
}

static void draw_freeze(struct sim_drawing *d)
{
    const uint64_t long_ms = sim_draw_between(d, 1, 2ull * d->terrain->pause_ms);
    const bool has_sessions =
        strncmp(d->draft->lines[0], "bfd", 3) == 0; /* their bounds need clocks that run */
    if (!d->draft->promises && !has_sessions)
        sim_draw_once(d, sim_draw_moment(d, long_ms), "freeze owners for %" PRIu64 "ms", long_ms);
}

/* The list can change 4 s after the witnesses have started. */
static void draw_relist(struct sim_drawing *d)
{
    sim_draw_line(d, "witnesses n1-n4");
    sim_draw_once(d, sim_draw_moment(d, 0), "relist n1-n4");
    sim_draw_repeat(d, sim_draw_between(d, 200, 3000), 0);
}

void sim_draw_owners(struct sim_drawing *d)
{
    static const struct sim_draw_kind kinds[] = {
        {draw_freeze, 30}, {draw_hand, 50}, {draw_unfit, 40}, {draw_relist, 25}};
    if (!sim_draw_chance(d, 40))
        return;
    sim_draw_line(d, "witnesses n1-n3");
    const bool takes_back = sim_draw_chance(d, 30);
    const uint64_t count = sim_draw_between(d, 1, 20);
    sim_draw_line(d, "group a*%" PRIu64 " n4,n1-n2%s%s", count, count % 2 ? " changing" : "",
                  takes_back ? " back 1s" : "");
    sim_draw_line(d, "group b n2-n3%s", sim_draw_chance(d, 50) ? " any" : "");
    sim_draw_some(d, kinds, sizeof(kinds) / sizeof(kinds[0]));
}
