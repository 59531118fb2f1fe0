/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * What a core does when there is nothing to do. `busy` polls on. `adaptive` pauses for some empty
 * polls, then waits, so that nodes share CPUs and an edge box saves power. A core that is the only
 * one waits for the port's doorbell, if there is one, and wakes as soon as a frame comes. Any other
 * core sleeps, at first for SL_IDLE_SLEEP_MIN_NS, then twice as long each time up to
 * SL_IDLE_SLEEP_MAX_NS: that is the most that the first frame after a silence has to wait.
 */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/clock.h"
#include "lib/api/ip_address.h"
#include "lib/api/node_access.h"
#include "lib/api/wake.h"

__BEGIN_DECLS

#define SL_IDLE_PAUSE_POLLS  64      /* empty polls before the first sleep */
#define SL_IDLE_SLEEP_MIN_NS 50000   /* a shorter one costs more in switching than it saves */
#define SL_IDLE_SLEEP_MAX_NS 1000000 /* bounds the latency added to the first packet */

/* A wait for the doorbell ends by itself, because the checker, BFD and leases do not ring it. It
 * doubles from SL_IDLE_WAIT_MIN_NS up to SL_IDLE_WAIT_MAX_NS, because in a virtual machine each
 * wake-up costs some 50 us. */
#define SL_IDLE_WAIT_MIN_NS 5000000
#define SL_IDLE_WAIT_MAX_NS 20000000

/* With a bell for commands, a wait ends by itself only so that the node watches its links. */
#define SL_IDLE_WAIT_LONG_NS 50000000

/* The control thread calls `wake` to end a worker's wait for the doorbell. */
struct sl_idle_bell {
    struct sl_wake wake;
    int fd;         /* an eventfd; 0: there is no bell */
    bool must_poll; /* some work arrives without a wake-up, so sleeps must stay short */
};

/* Returns 0 or -errno. The bell may not move, and the caller closes its descriptor. */
int sl_idle_bell_open(struct sl_idle_bell *bell);

/* Owner: one thread. `load` may be read by others, relaxed. */
struct sl_idler {
    bool busy;                   /* the idle policy: true never sleeps */
    int doorbell_fds[SL_PLANES]; /* the first 0: none; the second 0: only one */
    struct sl_idle_bell *bell;   /* the owner sets it if all work rings this or a doorbell */
    uint32_t pause_polls;        /* empty polls before the next sleep */
    uint32_t empty_polls;        /* in a row */
    uint64_t sleep_ns;           /* length of the next sleep */
    uint64_t slept_ns;           /* since the last sl_idler_account() */
    struct sl_worker_load *load;
};

/* Called by the thread that will sleep, because the kernel's timer slack is set per thread.
   doorbell_fds: one of them is readable when there is something to do. */
void sl_idler_init(struct sl_idler *idler, bool busy, const int doorbell_fds[SL_PLANES],
                   struct sl_worker_load *load);

/* How long to sleep after a poll, never past deadline_ns; 0 = poll again at once. */
uint64_t sl_idler_after_poll(struct sl_idler *idler, bool found, uint64_t now_ns,
                             uint64_t deadline_ns);

/* Sleeps for sleep_ns, or until the doorbell rings. RCU-offline, because a sleeping reader must not
 * hold up a grace period. The thread must be registered. */
void sl_idler_sleep(struct sl_idler *idler, const struct sl_clock *clock, uint64_t sleep_ns);

/* Records one loop: its length and whether it found something. */
void sl_idler_account(struct sl_idler *idler, bool found, uint64_t loop_ns);

__END_DECLS
