/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The engine's part of worker 0's poll loop: commands, packets and inputs from the workers, and
 * timers. The work per iteration is bounded, so that a flood cannot starve the core's RX queue.
 */
#include <stdint.h>

#include "dataplane/datapath/clock.h"
#include "dataplane/datapath/engine_host.h"
#include "dataplane/datapath/handoff.h"
#include "dataplane/datapath/isolation_check.h"
#include "dataplane/datapath/self_watch.h"
#include "dataplane/modules/bfd/bfd_speaker.h"
#include "lib/engine/command_ring.h"
#include "lib/host/engine.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

#define SL_POLL_INPUTS_MAX   32  /* inputs per iteration; each takes up to 50 us */
#define SL_POLL_INPUTS_BURST 8   /* inputs per dequeue, urgent ones first */
#define SL_POLL_BFD_MAX      256 /* BFD packets per iteration, about 30 us */

/* Commands are batched to amortize system calls. The time limit bounds a batch of slow ones. */
#define SL_POLL_COMMANDS_MAX 32
#define SL_POLL_COMMANDS_NS  50000

struct sl_engine_loop {
    const struct sl_clock *clock;
    struct sl_engine *engine;
    struct sl_engine_host *host;
    struct sl_handoff *handoff;
    struct sl_command_ring *commands;
    struct sl_bfd_speaker *bfd; /* NULL if BFD is disabled */
    bool rx_is_behind;          /* the last RX burst was full, so more packets may be queued */
    const struct sl_counters *workers[SL_WORKERS_MAX]; /* for bandwidth accounting */
    unsigned worker_count;
    /*
     * Sums of the workers' byte counters of the same names, as last reported to the engine for its
     * bandwidth limit.
     */
    uint64_t charged_bytes;
    uint64_t served_bytes;
    uint64_t traffic_due_ns; /* next time to sum the workers' byte counters, and to poll bonds */
    uint64_t neighbor_due_ns;
    uint64_t mld_due_ns[SL_PLANES];
    uint32_t unannounced; /* bitmask of planes with addresses not yet announced */
    struct sl_self_watch watch;
    struct sl_isolation_check isolation_checks[SL_PLANES];
    struct sl_step step; /* result of the last sl_engine_step() */
    uint64_t generation; /* sl_engine_view_version() after the last engine run */
};

/* Call before the first iteration. The node announces its addresses as each link comes up. */
void sl_engine_loop_start(struct sl_engine_loop *loop, uint64_t now_ns);

/* Run one iteration. Return true if it did any work. */
bool sl_engine_loop_poll(struct sl_engine_loop *loop, uint64_t now_ns);

/*
 * Run all queued commands, or one given command. Only the thread that owns the engine may call
 * these.
 */
void sl_engine_loop_drain_commands(struct sl_engine_loop *loop, uint64_t now_ns);
int sl_engine_loop_run_command(struct sl_engine_loop *loop, sl_command_run_fn run,
                               const void *arguments, uint32_t bytes);

/* Return the time by which the loop must run again, even if no input arrives. */
uint64_t sl_engine_loop_deadline(const struct sl_engine_loop *loop);

__END_DECLS
