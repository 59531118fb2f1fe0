/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Runs a file I/O job on a background thread, so that the event loop never blocks on a disk. The
 * job has exclusive access to its data from submission until its result is collected.
 */
#include <pthread.h>
#include <semaphore.h>

#include "lib/base/macros.h"
#include "lib/base/wake.h"

__BEGIN_DECLS

#define SL_DISK_TIMEOUT_NS (2 * SL_SECOND_NS)

struct sl_disk_thread {
    int (*job)(void *context); /* the caller sets job, context, and wake, and zeroes the rest */
    void *context;
    struct sl_wake *wake; /* signaled after each job; may be NULL */
    pthread_t thread;
    sem_t doorbell;
    uint64_t began_ns; /* submission time; 0 if no job is running and no result is pending */
    bool is_busy;      /* set by the submitter; cleared by the thread after it writes `result` */
    int result;
};

/* Start the thread. Return 0, or log an error and return -errno. */
int sl_disk_thread_open(struct sl_disk_thread *thread);

/* Run the job once. The previous result must have been collected. */
void sl_disk_thread_submit(struct sl_disk_thread *thread);

/*
 * Store a finished job's result in *result and return true. Return false if no result is available.
 * A job that exceeds SL_DISK_TIMEOUT_NS keeps running; until it finishes, each call returns true
 * with -ETIMEDOUT.
 */
bool sl_disk_thread_poll_result(struct sl_disk_thread *thread, int *result);

/* Wait for any running job, and stop the thread. */
void sl_disk_thread_close(struct sl_disk_thread *thread);

__END_DECLS
