/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A thread that does one job on a file whenever the loop's thread asks, so that the loop never
 * waits for a disk. From sl_disk_thread_begin() until the result is taken, the job owns its data.
 */
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>

#include "lib/api/wake.h"

__BEGIN_DECLS

#define SL_DISK_PATIENCE_NS 2000000000ull

struct sl_disk_thread {
    int (*job)(void *context); /* set by the owner, like the next two fields; the others are 0 */
    void *context;
    struct sl_wake *wake; /* called after each job; or NULL */
    pthread_t thread;
    sem_t bell;
    uint64_t began_ns; /* 0: no job runs, and no result waits */
    bool is_asked;     /* set by the loop's thread, cleared by this one after writing `result` */
    int result;
};

/* 0, or -errno after logging one line. */
int sl_disk_thread_open(struct sl_disk_thread *thread);

/* Starts the job. The last result must have been taken. */
void sl_disk_thread_begin(struct sl_disk_thread *thread);

/* Returns true and the result once for a job that has ended. A job that has taken more than
 * SL_DISK_PATIENCE_NS gives -ETIMEDOUT at each call until then, and goes on. */
bool sl_disk_thread_take(struct sl_disk_thread *thread, int *result);

/* Waits for a job that has begun, and ends the thread. */
void sl_disk_thread_close(struct sl_disk_thread *thread);

__END_DECLS
