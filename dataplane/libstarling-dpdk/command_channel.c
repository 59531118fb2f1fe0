/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/libstarling-dpdk/command_channel.h"

#include <errno.h>
#include <time.h>

#include "lib/base/macros.h"

#define WAIT_NS          SL_SECOND_NS /* longest wait for worker 0 */
#define POLL_INTERVAL_NS 20000        /* polling interval for the result */

static uintptr_t current_thread_id(void)
{
    static thread_local char mark;
    return (uintptr_t)&mark;
}

/* Use an error-checking mutex to detect reentry from the application's `resolve` callback. */
void sl_command_channel_init(struct sl_command_channel *channel, struct sl_worker *engine_worker,
                             struct sl_guard *guard)
{
    *channel = (struct sl_command_channel){.engine_worker = engine_worker,
                                           .guard = guard,
                                           .lock = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP};
}

void sl_command_channel_register_worker(struct sl_command_channel *channel)
{
    pthread_mutex_lock(&channel->lock);
    __atomic_store_n(&channel->thread, current_thread_id(), __ATOMIC_RELAXED);
    pthread_mutex_unlock(&channel->lock);
}

void sl_command_channel_unregister_worker(struct sl_command_channel *channel)
{
    __atomic_store_n(&channel->thread, 0, __ATOMIC_RELEASE);
}

/* ---- threads that are not worker 0 ---- */

struct sl_pending_command {
    LIST_ENTRY(sl_pending_command) list_entry;
    uint64_t number;
    bool is_done;
    int result;
};

static void record_result(void *context, uint64_t number, int result)
{
    struct sl_command_channel *channel = context;
    struct sl_pending_command *pending;
    LIST_FOREACH(pending, &channel->waiting, list_entry)
    {
        if (pending->number != number)
            continue;
        pending->result = result;
        pending->is_done = true;
    }
}

/*
 * Run the queued commands on the calling thread, because no thread is worker 0. This thread has no
 * TX queue, so discard any frames that the commands generate; the protocol treats that as packet
 * loss.
 */
static int run_commands_without_worker(void *argument)
{
    struct sl_engine_loop *loop = argument;
    sl_engine_loop_drain_commands(loop, sl_clock_now(loop->clock));
    for (uint32_t plane = 0; plane < loop->host->port_count; plane++) {
        struct sl_transmitter *t = loop->host->ports[plane].transmitter;
        rte_pktmbuf_free_bulk(t->packets, t->count);
        t->count = 0;
    }
    return 0;
}

static void collect_results(struct sl_command_channel *channel)
{
    struct sl_engine_loop *loop = channel->engine_worker->loop;
    if (__atomic_load_n(&channel->thread, __ATOMIC_ACQUIRE) == 0)
        (void)sl_guard_run(channel->guard, run_commands_without_worker, loop);
    sl_command_deliver_results(loop->commands);
}

/*
 * Wait up to WAIT_NS for the command's result. Call with channel->lock held; it is released while
 * sleeping.
 */
static void await_result(struct sl_command_channel *channel,
                         const struct sl_pending_command *pending)
{
    const struct timespec interval = {0, POLL_INTERVAL_NS};
    const struct sl_clock *clock = channel->engine_worker->loop->clock;
    const uint64_t until_ns = sl_clock_now(clock) + WAIT_NS;
    collect_results(channel);
    while (!pending->is_done && !sl_guard_is_tripped(channel->guard) &&
           sl_clock_now(clock) < until_ns) {
        pthread_mutex_unlock(&channel->lock);
        nanosleep(&interval, NULL);
        pthread_mutex_lock(&channel->lock);
        collect_results(channel);
    }
}

static int submit_and_wait(struct sl_command_channel *channel, struct sl_command *command)
{
    struct sl_pending_command pending = {.result = -ETIMEDOUT};
    if (pthread_mutex_lock(&channel->lock) != 0)
        return -EDEADLK;
    collect_results(channel); /* free the ring slots of commands that timed out */
    pending.number = command->token = ++channel->last_number;
    int rc = sl_command_submit(channel->engine_worker->loop->commands, command);
    if (rc == 0) {
        LIST_INSERT_HEAD(&channel->waiting, &pending, list_entry);
        await_result(channel, &pending);
        LIST_REMOVE(&pending, list_entry);
        rc = !pending.is_done && sl_guard_is_tripped(channel->guard) ? -ENOTRECOVERABLE
                                                                     : pending.result;
    }
    pthread_mutex_unlock(&channel->lock);
    return rc;
}

/* ---- any thread ---- */

static int run_on_worker0(void *argument)
{
    const struct sl_command *command = argument;
    const struct sl_command_channel *channel = command->context;
    return sl_engine_loop_run_command(channel->engine_worker->loop, command->run,
                                      command->arguments, command->bytes);
}

int sl_command_channel_run_sync(struct sl_command_channel *channel, sl_command_run_fn run,
                                const void *arguments, uint32_t bytes)
{
    struct sl_command command = {.run = run,
                                 .arguments = arguments,
                                 .bytes = bytes,
                                 .done = record_result,
                                 .context = channel};
    if (sl_guard_is_tripped(channel->guard))
        return -ENOTRECOVERABLE;
    if (__atomic_load_n(&channel->thread, __ATOMIC_RELAXED) != current_thread_id())
        return submit_and_wait(channel, &command);
    /* Reject commands from inside the application's `transmit` and `resolve` callbacks. */
    if (channel->engine_worker->is_inside)
        return -EDEADLK;
    channel->engine_worker->is_inside = true;
    const int rc = sl_guard_run(channel->guard, run_on_worker0, &command);
    channel->engine_worker->is_inside = false;
    return rc;
}

int sl_command_channel_post_async(struct sl_command_channel *channel,
                                  const struct sl_command *command)
{
    struct sl_command_ring *commands = channel->engine_worker->loop->commands;
    if (pthread_mutex_lock(&channel->lock) != 0)
        return -EDEADLK;
    sl_command_deliver_results(commands); /* free the ring slots of completed commands */
    const int rc = sl_command_submit(commands, command);
    pthread_mutex_unlock(&channel->lock);
    return rc;
}
