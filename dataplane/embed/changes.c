/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/embed/changes.h"

#include <errno.h>
#include <time.h>

#include "lib/api/macros.h"

#define WAIT_NS          SL_SECOND_NS /* longest wait for worker 0 */
#define POLL_INTERVAL_NS 20000        /* polling interval for the result */

static uintptr_t this_thread(void)
{
    static __thread char mark;
    return (uintptr_t)&mark;
}

/* Use an error-checking mutex to detect reentry from the application's `resolve` callback. */
void sl_changes_init(struct sl_changes *c, struct sl_worker *first, struct sl_guard *guard)
{
    *c = (struct sl_changes){
        .first = first, .guard = guard, .lock = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP};
}

void sl_changes_register_worker(struct sl_changes *c)
{
    pthread_mutex_lock(&c->lock);
    __atomic_store_n(&c->thread, this_thread(), __ATOMIC_RELAXED);
    pthread_mutex_unlock(&c->lock);
}

void sl_changes_unregister_worker(struct sl_changes *c)
{
    __atomic_store_n(&c->thread, 0, __ATOMIC_RELEASE);
}

/* ---- threads that are not worker 0 ---- */

struct sl_change {
    LIST_ENTRY(sl_change) others;
    uint64_t number;
    bool is_done;
    int result;
};

static void record_result(void *context, uint64_t number, int result)
{
    struct sl_changes *c = context;
    struct sl_change *change;
    LIST_FOREACH(change, &c->waiting, others)
    {
        if (change->number != number)
            continue;
        change->result = result;
        change->is_done = true;
    }
}

/*
 * This thread does not own a TX queue, so discard any frames that the commands generate. The
 * protocol treats them as lost.
 */
static int run_without_worker(void *argument)
{
    struct sl_engine_loop *l = argument;
    sl_engine_loop_drain_commands(l, sl_clock_now(l->clock));
    for (uint32_t plane = 0; plane < l->host->port_count; plane++) {
        struct sl_transmitter *t = l->host->ports[plane].transmitter;
        rte_pktmbuf_free_bulk(t->packets, t->count);
        t->count = 0;
    }
    return 0;
}

static void collect_results(struct sl_changes *c)
{
    struct sl_engine_loop *loop = c->first->loop;
    if (__atomic_load_n(&c->thread, __ATOMIC_ACQUIRE) == 0)
        (void)sl_guard_run(c->guard, run_without_worker, loop);
    sl_command_deliver_results(loop->commands);
}

/*
 * Wait up to WAIT_NS for the command's result. Call with c->lock held; it is released while
 * sleeping.
 */
static void await_result(struct sl_changes *c, const struct sl_change *change)
{
    const struct timespec interval = {0, POLL_INTERVAL_NS};
    const struct sl_clock *clock = c->first->loop->clock;
    const uint64_t until_ns = sl_clock_now(clock) + WAIT_NS;
    collect_results(c);
    while (!change->is_done && !sl_guard_is_tripped(c->guard) && sl_clock_now(clock) < until_ns) {
        pthread_mutex_unlock(&c->lock);
        nanosleep(&interval, NULL);
        pthread_mutex_lock(&c->lock);
        collect_results(c);
    }
}

static int submit_and_wait(struct sl_changes *c, struct sl_command *command)
{
    struct sl_change change = {.result = -ETIMEDOUT};
    if (pthread_mutex_lock(&c->lock) != 0)
        return -EDEADLK;
    collect_results(c); /* free the ring slots of commands that timed out */
    change.number = command->token = ++c->last_number;
    int rc = sl_command_submit(c->first->loop->commands, command);
    if (rc == 0) {
        LIST_INSERT_HEAD(&c->waiting, &change, others);
        await_result(c, &change);
        LIST_REMOVE(&change, others);
        rc = !change.is_done && sl_guard_is_tripped(c->guard) ? -ENOTRECOVERABLE : change.result;
    }
    pthread_mutex_unlock(&c->lock);
    return rc;
}

/* ---- any thread ---- */

static int run_on_worker0(void *argument)
{
    const struct sl_command *command = argument;
    const struct sl_changes *c = command->context;
    return sl_engine_loop_run_command(c->first->loop, command->run, command->arguments,
                                      command->bytes);
}

int sl_changes_run_command(struct sl_changes *c, sl_command_run_fn run, const void *arguments,
                           uint32_t bytes)
{
    struct sl_command command = {
        .run = run, .arguments = arguments, .bytes = bytes, .done = record_result, .context = c};
    if (sl_guard_is_tripped(c->guard))
        return -ENOTRECOVERABLE;
    if (__atomic_load_n(&c->thread, __ATOMIC_RELAXED) != this_thread())
        return submit_and_wait(c, &command);
    /* Reject commands from inside the application's `transmit` and `resolve` callbacks. */
    if (c->first->is_inside)
        return -EDEADLK;
    c->first->is_inside = true;
    const int rc = sl_guard_run(c->guard, run_on_worker0, &command);
    c->first->is_inside = false;
    return rc;
}

int sl_changes_post_command(struct sl_changes *c, const struct sl_command *command)
{
    struct sl_command_ring *commands = c->first->loop->commands;
    if (pthread_mutex_lock(&c->lock) != 0)
        return -EDEADLK;
    sl_command_deliver_results(commands); /* free the ring slots of completed commands */
    const int rc = sl_command_submit(commands, command);
    pthread_mutex_unlock(&c->lock);
    return rc;
}
