/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/idle.h"

#include <errno.h>
#include <poll.h>
#include <rte_pause.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <urcu/urcu-qsbr.h>

#include "lib/base/macros.h"

/*
 * Timer slack: how long the kernel may delay a wakeup in order to coalesce timers. The default of
 * 50 us would double the shortest sleep.
 */
#define TIMER_SLACK_NS 5000ul

static void signal_eventfd(void *bell)
{
    eventfd_write(((struct sl_idle_wakeup *)bell)->fd, 1);
}

int sl_idle_wakeup_open(struct sl_idle_wakeup *bell)
{
    const int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (fd < 0)
        return -errno;
    *bell = (struct sl_idle_wakeup){.wake = {.armed = 1, .wake = signal_eventfd, .context = bell},
                                    .fd = fd};
    return 0;
}

static uint64_t first_sleep_ns(const struct sl_idler *idler)
{
    return idler->doorbell_fds[0] != 0 ? SL_IDLE_WAIT_MIN_NS : SL_IDLE_SLEEP_MIN_NS;
}

void sl_idler_init(struct sl_idler *idler, bool busy, const int doorbell_fds[SL_PLANES],
                   struct sl_worker_load *load)
{
    *idler = (struct sl_idler){.busy = busy, .pause_polls = SL_IDLE_PAUSE_POLLS, .load = load};
    memcpy(idler->doorbell_fds, doorbell_fds, sizeof(idler->doorbell_fds));
    idler->sleep_ns = first_sleep_ns(idler);
    prctl(PR_SET_TIMERSLACK, TIMER_SLACK_NS, 0, 0, 0);
}

uint64_t sl_idler_next_sleep_ns(struct sl_idler *idler, bool did_work, uint64_t now_ns,
                                uint64_t deadline_ns)
{
    if (did_work) {
        idler->pause_polls += idler->pause_polls < SL_IDLE_PAUSE_POLLS;
        idler->empty_polls = 0;
        idler->sleep_ns = first_sleep_ns(idler);
        return 0;
    }
    if (idler->busy || ++idler->empty_polls <= idler->pause_polls) {
        rte_pause();
        return 0;
    }
    const bool all_sources_wake =
        idler->bell != NULL && !idler->bell->must_poll && idler->doorbell_fds[0] != 0;
    uint64_t sleep_ns = all_sources_wake ? SL_IDLE_WAIT_LONG_NS : idler->sleep_ns;
    uint64_t longest_ns = idler->doorbell_fds[0] != 0 ? SL_IDLE_WAIT_MAX_NS : SL_IDLE_SLEEP_MAX_NS;
    idler->sleep_ns = SL_MIN(2 * sleep_ns, longest_ns);
    if (deadline_ns <= now_ns)
        return 0;
    return SL_MIN(sleep_ns, deadline_ns - now_ns);
}

/*
 * Block until a packet arrives, the eventfd is signaled, or `sleep_ns` elapses. Clear the socket
 * error left by an interface that went down, or ppoll() would keep returning at once.
 */
static void wait_for_packet_or_wakeup(const struct sl_idler *idler, uint64_t sleep_ns)
{
    struct timespec t = {(time_t)(sleep_ns / SL_SECOND_NS), (long)(sleep_ns % SL_SECOND_NS)};
    struct timespec pause = {0, SL_IDLE_SLEEP_MAX_NS};
    const int fds[] = {idler->doorbell_fds[0], idler->doorbell_fds[1],
                       idler->bell != NULL ? idler->bell->fd : 0};
    struct pollfd poll_fds[SL_COUNT_OF(fds)];
    eventfd_t wakeup_count;
    bool has_frames = false;
    for (size_t i = 0; i < SL_COUNT_OF(fds); i++)
        poll_fds[i] = (struct pollfd){.fd = fds[i] != 0 ? fds[i] : -1, .events = POLLIN};
    if (ppoll(poll_fds, SL_COUNT_OF(poll_fds), &t, NULL) <= 0)
        return;
    if (poll_fds[SL_PLANES].revents != 0 && eventfd_read(fds[SL_PLANES], &wakeup_count) == 0) {
        sl_wake_arm(&idler->bell->wake);
        return;
    }
    for (size_t i = 0; i < SL_PLANES; i++) {
        int error;
        socklen_t error_bytes = sizeof(error);
        has_frames |= poll_fds[i].revents == POLLIN;
        if ((poll_fds[i].revents & ~POLLIN) != 0)
            getsockopt(poll_fds[i].fd, SOL_SOCKET, SO_ERROR, &error, &error_bytes);
    }
    if (!has_frames)
        nanosleep(&pause, NULL); /* avoid spinning if the socket error persists */
}

void sl_idler_sleep(struct sl_idler *idler, const struct sl_clock *clock, uint64_t sleep_ns)
{
    struct timespec t = {(time_t)(sleep_ns / SL_SECOND_NS), (long)(sleep_ns % SL_SECOND_NS)};
    uint64_t from_ns = sl_clock_now(clock);
    urcu_qsbr_thread_offline();
    if (idler->doorbell_fds[0] != 0)
        wait_for_packet_or_wakeup(idler, sleep_ns);
    else
        nanosleep(&t, NULL);
    urcu_qsbr_thread_online();
    idler->slept_ns += sl_clock_now(clock) - from_ns;
    /*
     * Stop spinning before sleeps once a sleep was long, because spinning pays off only when
     * packets are closely spaced. Each poll that finds work raises pause_polls by one again.
     */
    if (idler->doorbell_fds[0] != 0 && idler->slept_ns > SL_IDLE_SLEEP_MAX_NS)
        idler->pause_polls = 0;
}

void sl_idler_record_load(struct sl_idler *idler, bool did_work, uint64_t loop_ns)
{
    struct sl_worker_load *load = idler->load;
    uint64_t slept_ns = SL_MIN(idler->slept_ns, loop_ns);
    sl_counter_add(&load->polls, 1);
    sl_counter_add(&load->asleep_ns, slept_ns);
    if (did_work)
        sl_counter_add(&load->busy_ns, loop_ns - slept_ns);
    else
        sl_counter_add(&load->empty_polls, 1);
    idler->slept_ns = 0;
}
