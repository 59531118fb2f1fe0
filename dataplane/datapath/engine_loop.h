/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The engine's share of its core's poll loop: commands, handed-over packets and inputs, timers. A
 * turn is bounded, so that a flood never holds up the core's own RX queue. */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/clock.h"
#include "dataplane/datapath/engine_host.h"
#include "dataplane/datapath/handoff.h"
#include "dataplane/datapath/isolation_check.h"
#include "dataplane/datapath/self_watch.h"
#include "dataplane/modules/bfd/bfd_speaker.h"
#include "lib/api/engine.h"
#include "lib/api/limits.h"
#include "lib/gossip/engine/command_ring.h"

__BEGIN_DECLS

#define SL_TURN_INPUTS_MAX  32  /* inputs stepped per turn; a step takes up to 50 us */
#define SL_TURN_INPUTS_ONCE 8   /* inputs per dequeue; urgent ones come first in each */
#define SL_TURN_BFD_MAX     256 /* BFD packets per turn: some 30 us */

/* Commands in one turn share its system calls. The time limit cuts a batch of slow ones short. */
#define SL_TURN_COMMANDS_MAX 32
#define SL_TURN_COMMANDS_NS  50000

struct sl_engine_loop {
    const struct sl_clock *clock;
    struct sl_engine *engine;
    struct sl_engine_host *host;
    struct sl_handoff *handoff;
    struct sl_command_ring *commands;
    struct sl_bfd_speaker *bfd; /* NULL: this node speaks no BFD */
    bool rx_is_behind;          /* this core's RX queue may have more packets than were taken */
    const struct sl_counters *workers[SL_WORKERS_MAX]; /* their received bytes are summed */
    unsigned worker_count;
    uint64_t charged_bytes; /* sum over all workers, as last reported to the engine */
    uint64_t served_bytes;
    uint64_t traffic_due_ns; /* when to add up again */
    uint64_t neighbor_due_ns;
    uint64_t mld_due_ns[SL_PLANES];
    uint32_t
        unannounced; /* a bit for each plane on whose link our addresses are not announced yet */
    struct sl_self_watch watch;
    struct sl_isolation_check alone_checks[SL_PLANES];
    struct sl_step step; /* result of the last step */
    uint64_t generation; /* sl_engine_generation() after the last step */
};

/* Before the first turn: begins to make our own address known to the link, as soon as it is up. */
void sl_engine_loop_start(struct sl_engine_loop *loop, uint64_t now_ns);

/* Returns whether it found anything to do. */
bool sl_engine_loop_turn(struct sl_engine_loop *loop, uint64_t now_ns);

/* Parts of a turn, for the thread that owns the engine: the first runs all queued commands, the
 * second runs the given command. */
void sl_engine_loop_commands(struct sl_engine_loop *loop, uint64_t now_ns);
int sl_engine_loop_run(struct sl_engine_loop *loop, sl_command_run_fn run, const void *arguments,
                       uint32_t bytes);

/* When the next turn is due, even without input. */
uint64_t sl_engine_loop_deadline(const struct sl_engine_loop *loop);

__END_DECLS
