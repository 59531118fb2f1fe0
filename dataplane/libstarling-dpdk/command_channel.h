/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Synchronous engine commands for an embedded node. Worker 0's thread runs its commands directly.
 * Other threads queue theirs and wait for worker 0, or run them directly if no thread is worker 0.
 */
#include <pthread.h>
#include <stdint.h>
#include <sys/queue.h>

#include "dataplane/datapath/worker.h"
#include "lib/base/guard.h"

__BEGIN_DECLS

struct sl_command_channel {
    struct sl_worker *engine_worker;
    struct sl_guard *guard;
    uintptr_t thread; /* worker 0's thread, or 0; accessed atomically */
    /* Taken by threads that submit commands, and by one that becomes worker 0. */
    pthread_mutex_t lock;
    /* Guarded by `lock`. */
    uint64_t last_number; /* sequence number of the latest command */
    LIST_HEAD(, sl_pending_command) waiting;
};

void sl_command_channel_init(struct sl_command_channel *channel, struct sl_worker *engine_worker,
                             struct sl_guard *guard);

/* Register or unregister the calling thread as worker 0. */
void sl_command_channel_register_worker(struct sl_command_channel *channel);
void sl_command_channel_unregister_worker(struct sl_command_channel *channel);

/*
 * Run a command from any thread. Return its result, or:
 * - -ETIMEDOUT: Worker 0 did not respond in time. It may still run the command.
 * - -EAGAIN: The command ring is full.
 * - -EDEADLK: Called from one of the node's callbacks.
 * - -ENOTRECOVERABLE: The node is disabled.
 */
int sl_command_channel_run_sync(struct sl_command_channel *channel, sl_command_run_fn run,
                                const void *arguments, uint32_t bytes);

/*
 * Queue a command from any thread without waiting for its result. Return 0, -EAGAIN, or -EDEADLK.
 */
int sl_command_channel_post_async(struct sl_command_channel *channel,
                                  const struct sl_command *command);

__END_DECLS
