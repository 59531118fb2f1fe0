/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member that was taken over and sends any frame with any content, besides its engine's frames.
 * It has its own keys and the cluster's, sees all frames on the link, and can use any source
 * address. Its frames are sealed and signed as well as these keys allow, so they are genuine.
 */
#include "bench/prng.h"
#include "bench/sim/language/scenario.h"
#include "bench/sim/network/packet.h"

__BEGIN_DECLS

struct sim_world;

/* How long forged words and counters may outlast their liar. A member waits a minute before it
 * rises above one at the bound, or above a third later life of its name. */
#define SIM_FORGERIES_ECHO_NS 60000000000ull

#define SIM_PLOTS_MAX      32
#define SIM_RECORDED_EACH  64 /* records that are kept for each topic */
#define SIM_RECORDED_BYTES 400

/* One line `lie ... about`. Each plot keeps to a few kinds of frames and records, because a mix of
 * all of them gets few lies past the first checks (swarm testing). */
struct sim_plot {
    uint32_t node, victim;
    enum sim_forgery_mode topic;
    uint64_t every_ns, next_ns, until_ns;
    uint32_t frame_types, record_kinds; /* a bit for each that it uses */
    uint32_t wild_percent;              /* share of its numbers that are extreme or random */
    uint32_t disguised_percent;         /* share of its frames that are in another's name */
};

struct sim_recorded {
    uint32_t length_bytes; /* 0: none yet */
    uint8_t bytes[SIM_RECORDED_BYTES];
};

struct sim_adversaries {
    struct sim_plot plots[SIM_PLOTS_MAX];
    uint32_t count;
    uint64_t next_ns; /* in the engines' time; SIM_NEVER: there is no plot */
    uint64_t counter; /* counts the frames in others' names */
    struct sim_tap tap;
    struct sim_recorded recorded[3][SIM_RECORDED_EACH]; /* by topic: members, notes, state */
};

/* Begins the plot of an action. With SIM_PLOTS_MAX plots, further ones are ignored. */
void sim_adversaries_begin(struct sim_world *world, uint32_t node, const struct sim_action *action);
/* Reads the tapped frames, and sends what is due. */
void sim_adversaries_run(struct sim_world *world);

__END_DECLS
