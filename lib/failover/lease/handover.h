/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The planned handover of one group, whether for a move, a drain, or a stop. Only handover.c
 * changes this state. The successor still acquires the lease as usual.
 */
#include "lib/base/macros.h"

/*
 *              a REQUEST, or the             a successor              the last
 *              node's guard asks             is ready                 writes are in
 *      IDLE -----------------------> PREPARING ---------> CLOSING ------------------> RELEASED
 *      ^ ^ |                            |                   ^                            |
 *      | +-|------- nobody asks --------+                   |                            |
 *      |   +--------------- a forced drain or stop ---------+                            |
 *      +------------------ another candidate serves, or this one does again -------------+
 */
enum sl_handover_phase {
    SL_HANDOVER_IDLE,
    SL_HANDOVER_PREPARING, /* it serves, until a successor confirms the barrier */
    SL_HANDOVER_CLOSING,   /* it has released the lease, but the table takes the last writes */
    SL_HANDOVER_RELEASED,
};

struct sl_group_handover {
    enum sl_handover_phase phase;
    uint64_t phase_ns;     /* when that began, on the engine's clock */
    uint32_t successor;    /* the candidate that has requested the group, if any */
    uint32_t chosen;       /* the one to which a drain or a stop has released it, if any */
    uint64_t requested_ns; /* when either was set */
    uint64_t barrier_ns;   /* when the table's barrier was raised, on the engine's clock, or 0 */
    bool has_subscribers;  /* some take part, on this node or on a standby */

    /* As the successor. */
    uint64_t expected_until_ns; /* a term that begins before then follows a planned handover */
    uint64_t
        checkpoint_ns; /* since when it waits for its subscribers, on the engine's clock, or 0 */
};

/* ---- Time limits ---- */

/* PREPARING, after a REQUEST. It must fit the CLI's timeout of 5 s. */
#define SL_HANDOVER_MOVE_NS        (4 * SL_SECOND_NS)
/* For the successor's subscribers: in PREPARING unless they take part, and before it serves. */
#define SL_HANDOVER_CHECKPOINT_NS  (2 * SL_SECOND_NS)
/* CLOSING. A successor waits for at least a second. */
#define SL_HANDOVER_LAST_WRITES_NS (750 * SL_MILLISECOND_NS)
/* The least time in CLOSING with subscribers, because another thread may be about to write. */
#define SL_HANDOVER_STRAGGLER_NS   (2 * SL_MILLISECOND_NS)
/* RELEASED, before the former owner of a moved group competes again, in units of step_ns. */
#define SL_HANDOVER_HOLDOFF_STEPS  8

/* Each of a drain's two phases. */
#define SL_DRAIN_PHASE_NS (2 * SL_SECOND_NS)
/*
 * A whole drain, if subscribers take part or a successor is still adding the address. With its
 * default timers, keepalived needs up to 4 s for that.
 */
#define SL_DRAIN_NS_MAX   (4850 * SL_MILLISECOND_NS)

/* A stop waits this long without progress, and then this long for its last changes to arrive. */
#define SL_STOP_IDLE_NS        (10 * SL_SECOND_NS)
#define SL_STOP_DELIVERY_NS    (2 * SL_SECOND_NS)
/*
 * How long it listens for a member that is just starting, besides a few round trips, and how long
 * with the only copy of any keys.
 */
#define SL_STOP_LISTEN_NS      (50 * SL_MILLISECOND_NS)
#define SL_STOP_LISTEN_KEYS_NS SL_SECOND_NS

static_assert(SL_HANDOVER_CHECKPOINT_NS <= SL_DRAIN_PHASE_NS,
              "a subscriber that does not take part must not fail a drain");
static_assert(SL_DRAIN_PHASE_NS + SL_HANDOVER_LAST_WRITES_NS + SL_HANDOVER_CHECKPOINT_NS <
                      SL_DRAIN_NS_MAX &&
                  SL_DRAIN_NS_MAX < 5 * SL_SECOND_NS,
              "a drain must outlast its three waits, and fit the CLI's timeout");
