/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Changes that a program makes to its node: commands for the engine, whose results the program gets
 * at once. The thread of worker 0 runs its own commands. Other threads wait until worker 0 has run
 * theirs; while there is no worker 0, they run them themselves.
 */
#include <pthread.h>
#include <stdint.h>
#include <sys/queue.h>

#include "dataplane/datapath/worker.h"
#include "lib/base/guard.h"

__BEGIN_DECLS

struct sl_changes {
    struct sl_worker *first;
    struct sl_guard *guard;
    uintptr_t thread; /* worker 0's thread, which stores it; others load it. 0: there is none */
    /* Taken by threads that submit commands, and by one that becomes worker 0. */
    pthread_mutex_t lock;
    /* Guarded by `lock`. */
    uint64_t asked; /* number of the latest command */
    LIST_HEAD(, sl_change) waiting;
};

void sl_changes_init(struct sl_changes *c, struct sl_worker *first, struct sl_guard *guard);

/* The calling thread becomes worker 0, or stops being it. Only one thread at a time is worker 0. */
void sl_changes_begin(struct sl_changes *c);
void sl_changes_end(struct sl_changes *c);

/* Any thread. What the command returns; -ETIMEDOUT: worker 0 has not answered, and may run it
 * later; -EAGAIN: too many such commands wait for it; -EDEADLK: the node has called the program,
 * which calls this; -ENOTRECOVERABLE: the node is off. */
int sl_changes_run(struct sl_changes *c, sl_command_run_fn run, const void *arguments,
                   uint32_t bytes);

/* Any thread. Queues a command that needs no result, and does not wait for worker 0. 0; -EAGAIN or
 * -EDEADLK: as above. */
int sl_changes_post(struct sl_changes *c, const struct sl_command *command);

__END_DECLS
