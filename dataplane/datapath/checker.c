/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/checker.h"

#include <time.h>
#include <urcu/urcu-qsbr.h>

#include "ports/os/clocks.h"

static bool must_stop(const struct sl_checker *c)
{
    return __atomic_load_n(&c->stop, __ATOMIC_ACQUIRE);
}

/* Go RCU-offline while sleeping, so that this thread does not delay grace periods. */
static void sleep_rcu_offline(void)
{
    struct timespec t = {0, SL_CHECKER_SLEEP_NS};
    urcu_qsbr_thread_offline();
    nanosleep(&t, NULL);
    urcu_qsbr_thread_online();
}

/*
 * Block while the ring to the engine is full. The backpressure fills this thread's input queue,
 * where the engine core counts the drops.
 */
static void return_to_engine(struct sl_checker *c, struct sl_input *input)
{
    while (!sl_handoff_enqueue_checked(c->handoff, input)) {
        if (must_stop(c)) {
            sl_handoff_free_input(c->handoff, input);
            return;
        }
        sleep_rcu_offline();
    }
}

static int checker_loop(void *argument)
{
    struct sl_checker *c = argument;
    while (!must_stop(c)) {
        struct sl_input *input = sl_handoff_dequeue_unchecked(c->handoff);
        bool has_worked = sl_pairing_derive_next(&c->pairing, input == NULL);
        if (input == NULL && !has_worked)
            sleep_rcu_offline();
        urcu_qsbr_quiescent_state();
        if (input == NULL)
            continue;
        sl_sign_check_input(&c->check, sl_time_ns(CLOCK_REALTIME) / 1000, input);
        urcu_qsbr_quiescent_state();
        return_to_engine(c, input);
    }
    return 0;
}

static void *checker_thread_main(void *argument)
{
    struct sl_checker *c = argument;
    urcu_qsbr_register_thread();
    (void)(c->guard != NULL ? sl_guard_run(c->guard, checker_loop, c) : checker_loop(c));
    urcu_qsbr_unregister_thread();
    return NULL;
}

int sl_checker_start(struct sl_checker *c)
{
    c->stop = false;
    int error = pthread_create(&c->thread, NULL, checker_thread_main, c);
    c->is_running = error == 0;
    return -error;
}

void sl_checker_stop(struct sl_checker *c)
{
    if (!c->is_running)
        return;
    __atomic_store_n(&c->stop, true, __ATOMIC_RELEASE);
    pthread_join(c->thread, NULL);
    c->is_running = false;
}
