/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Idle policy of a packet core. In `busy` mode it keeps polling. In `adaptive` mode it spins for a
 * few empty polls and then sleeps, to save power and share the CPU. A single worker blocks on the
 * port's doorbell, if it has one: a descriptor that becomes readable when a packet arrives.
 * Otherwise, the sleep time doubles from SL_IDLE_SLEEP_MIN_NS up to SL_IDLE_SLEEP_MAX_NS.
 */
#include <stdint.h>

#include "dataplane/datapath/clock.h"
#include "lib/base/ip_address.h"
#include "lib/base/wake.h"
#include "lib/host/node_access.h"

__BEGIN_DECLS

#define SL_IDLE_PAUSE_POLLS  64      /* empty polls before the first sleep */
#define SL_IDLE_SLEEP_MIN_NS 50000   /* shorter sleeps are not worth a context switch */
#define SL_IDLE_SLEEP_MAX_NS 1000000 /* bounds the latency added to the first packet */

/*
 * Timeout range for blocking on the port's socket (doorbell_fds). A timeout is needed because
 * key agreement, BFD, and leases do not wake the worker. The timeout doubles while the worker
 * is idle, because each wakeup costs about 50 us in a VM.
 */
#define SL_IDLE_WAIT_MIN_NS 5000000
#define SL_IDLE_WAIT_MAX_NS 20000000

/*
 * Timeout when every source of work wakes the worker, so that only link monitoring needs polling.
 * It exceeds the probe interval of `lan`, which then needs no additional wakeups.
 */
#define SL_IDLE_WAIT_LONG_NS 250000000

/* An eventfd with which other threads wake a thread that is blocked waiting for work. */
struct sl_idle_wakeup {
    struct sl_wake wake;
    int fd;         /* 0 if not open */
    bool must_poll; /* some work arrives without a wake-up, so sleeps must stay short */
};

/* Create the eventfd, which the caller must close. `bell` must not move. Return 0 or -errno. */
int sl_idle_wakeup_open(struct sl_idle_wakeup *bell);

/* Per-thread idle state. Other threads may read `load` with relaxed atomics. */
struct sl_idler {
    bool busy;                   /* never sleep */
    int doorbell_fds[SL_PLANES]; /* readable when a packet arrives; 0 ends the list */
    struct sl_idle_wakeup *bell; /* eventfd that ends a sleep, or NULL; set by the worker */
    uint32_t pause_polls;        /* empty polls before the next sleep */
    uint32_t empty_polls;        /* consecutive empty polls */
    uint64_t sleep_ns;           /* length of the next sleep */
    uint64_t slept_ns;           /* time asleep since the last sl_idler_record_load() */
    struct sl_worker_load *load;
};

/*
 * Call on the thread that will sleep, because timer slack is set per thread. `doorbell_fds` become
 * readable when packets arrive.
 */
void sl_idler_init(struct sl_idler *idler, bool busy, const int doorbell_fds[SL_PLANES],
                   struct sl_worker_load *load);

/* Return how long to sleep after a poll, bounded by `deadline_ns`, or 0 to poll again at once. */
uint64_t sl_idler_next_sleep_ns(struct sl_idler *idler, bool did_work, uint64_t now_ns,
                                uint64_t deadline_ns);

/*
 * Sleep for `sleep_ns`. If doorbell_fds is set, an arriving packet or `bell` ends the sleep early.
 * The thread must be registered with RCU; it goes offline so that it does not delay grace periods.
 */
void sl_idler_sleep(struct sl_idler *idler, const struct sl_clock *clock, uint64_t sleep_ns);

/* Add one loop iteration to the load statistics. */
void sl_idler_record_load(struct sl_idler *idler, bool did_work, uint64_t loop_ns);

__END_DECLS
