/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/idle.h"

#include <poll.h>
#include <rte_pause.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <urcu/urcu-qsbr.h>

#include "lib/api/macros.h"

/* The kernel may delay a wake-up by this time to combine several. Its default of 50 us would double
 * the shortest sleep. */
#define TIMER_SLACK_NS 5000ul

static uint64_t first_sleep_ns(const struct sl_idler *idler)
{
    return idler->doorbell_fds[0] != 0 ? SL_IDLE_WAIT_MIN_NS : SL_IDLE_SLEEP_MIN_NS;
}

void sl_idler_init(struct sl_idler *idler, bool busy, const int doorbell_fds[SL_PLANES],
                   struct sl_worker_load *load)
{
    idler->busy = busy;
    memcpy(idler->doorbell_fds, doorbell_fds, sizeof(idler->doorbell_fds));
    idler->empty_polls = 0;
    idler->sleep_ns = first_sleep_ns(idler);
    idler->slept_ns = 0;
    idler->load = load;
    prctl(PR_SET_TIMERSLACK, TIMER_SLACK_NS, 0, 0, 0);
}

uint64_t sl_idler_after_poll(struct sl_idler *idler, bool found, uint64_t now_ns,
                             uint64_t deadline_ns)
{
    if (found) {
        idler->empty_polls = 0;
        idler->sleep_ns = first_sleep_ns(idler);
        return 0;
    }
    if (idler->busy || ++idler->empty_polls <= SL_IDLE_PAUSE_POLLS) {
        rte_pause();
        return 0;
    }
    uint64_t sleep_ns = idler->sleep_ns;
    uint64_t longest_ns = idler->doorbell_fds[0] != 0 ? SL_IDLE_WAIT_MAX_NS : SL_IDLE_SLEEP_MAX_NS;
    idler->sleep_ns = 2 * sleep_ns < longest_ns ? 2 * sleep_ns : longest_ns;
    if (deadline_ns <= now_ns)
        return 0;
    return sleep_ns < deadline_ns - now_ns ? sleep_ns : deadline_ns - now_ns;
}

/* An interface that went down leaves an error on the descriptor: until that is read, ppoll()
 * returns at once. */
static void idler_wait(const struct sl_idler *idler, uint64_t sleep_ns)
{
    struct timespec t = {(time_t)(sleep_ns / SL_SECOND_NS), (long)(sleep_ns % SL_SECOND_NS)};
    struct timespec pause = {0, SL_IDLE_SLEEP_MAX_NS};
    struct pollfd bells[SL_PLANES] = {{.fd = idler->doorbell_fds[0], .events = POLLIN},
                                      {.fd = idler->doorbell_fds[1], .events = POLLIN}};
    const nfds_t count = idler->doorbell_fds[1] != 0 ? SL_PLANES : 1;
    bool has_frames = false;
    if (ppoll(bells, count, &t, NULL) <= 0)
        return;
    for (nfds_t i = 0; i < count; i++) {
        int error;
        socklen_t error_bytes = sizeof(error);
        has_frames |= bells[i].revents == POLLIN;
        if ((bells[i].revents & ~POLLIN) != 0)
            getsockopt(bells[i].fd, SOL_SOCKET, SO_ERROR, &error, &error_bytes);
    }
    if (!has_frames)
        nanosleep(&pause, NULL); /* reading the error may not help */
}

void sl_idler_sleep(struct sl_idler *idler, const struct sl_clock *clock, uint64_t sleep_ns)
{
    struct timespec t = {(time_t)(sleep_ns / SL_SECOND_NS), (long)(sleep_ns % SL_SECOND_NS)};
    uint64_t from_ns = sl_clock_now(clock);
    urcu_qsbr_thread_offline();
    if (idler->doorbell_fds[0] != 0)
        idler_wait(idler, sleep_ns);
    else
        nanosleep(&t, NULL);
    urcu_qsbr_thread_online();
    idler->slept_ns += sl_clock_now(clock) - from_ns;
}

void sl_idler_account(struct sl_idler *idler, bool found, uint64_t loop_ns)
{
    struct sl_worker_load *load = idler->load;
    uint64_t slept_ns = idler->slept_ns < loop_ns ? idler->slept_ns : loop_ns;
    sl_count(&load->polls, 1);
    sl_count(&load->asleep_ns, slept_ns);
    if (found)
        sl_count(&load->busy_ns, loop_ns - slept_ns);
    else
        sl_count(&load->empty_polls, 1);
    idler->slept_ns = 0;
}
