/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/checker.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <time.h>
#include <urcu/urcu-qsbr.h>

#include "ports/os/clocks.h"

static bool must_stop(const struct sl_checker *checker)
{
    return __atomic_load_n(&checker->stop, __ATOMIC_ACQUIRE);
}

/* Go RCU-offline while sleeping, so that this thread does not delay grace periods. */
static void sleep_rcu_offline(struct sl_checker *checker)
{
    const struct timespec t = {0, SL_CHECKER_SLEEP_NS};
    struct pollfd bell = {.fd = checker->bell.fd != 0 ? checker->bell.fd : -1, .events = POLLIN};
    eventfd_t wakeup_count;
    urcu_qsbr_thread_offline();
    if (ppoll(&bell, 1, &t, NULL) > 0 && eventfd_read(bell.fd, &wakeup_count) == 0)
        sl_wake_arm(&checker->bell.wake);
    urcu_qsbr_thread_online();
}

/*
 * Block while the ring to the engine is full. The backpressure fills this thread's input queue,
 * where the engine core counts the drops.
 */
static void return_input_to_engine(struct sl_checker *checker, struct sl_input *input)
{
    while (!sl_handoff_enqueue_checked_input(checker->handoff, input)) {
        if (must_stop(checker)) {
            sl_handoff_free_input(checker->handoff, input);
            return;
        }
        sleep_rcu_offline(checker);
    }
    sl_wake_signal(checker->wake_engine);
}

static int checker_loop(void *argument)
{
    struct sl_checker *checker = argument;
    while (!must_stop(checker)) {
        struct sl_input *input = sl_handoff_dequeue_for_verification(checker->handoff);
        bool has_worked = sl_pairing_derive_next(&checker->pairing, input == NULL);
        if (input == NULL && !has_worked)
            sleep_rcu_offline(checker);
        urcu_qsbr_quiescent_state();
        if (input == NULL)
            continue;
        sl_sign_check_input(&checker->check, sl_time_ns(CLOCK_REALTIME) / 1000, input);
        urcu_qsbr_quiescent_state();
        return_input_to_engine(checker, input);
    }
    return 0;
}

static void *checker_thread_main(void *argument)
{
    struct sl_checker *checker = argument;
    urcu_qsbr_register_thread();
    (void)(checker->guard != NULL ? sl_guard_run(checker->guard, checker_loop, checker)
                                  : checker_loop(checker));
    urcu_qsbr_unregister_thread();
    return NULL;
}

int sl_checker_start(struct sl_checker *checker)
{
    checker->stop = false;
    int error = pthread_create(&checker->thread, NULL, checker_thread_main, checker);
    checker->is_running = error == 0;
    return -error;
}

void sl_checker_stop(struct sl_checker *checker)
{
    if (!checker->is_running)
        return;
    __atomic_store_n(&checker->stop, true, __ATOMIC_RELEASE);
    pthread_join(checker->thread, NULL);
    checker->is_running = false;
}
