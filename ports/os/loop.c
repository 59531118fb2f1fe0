/* SPDX-License-Identifier: BSD-3-Clause */
/* Event loop based on ppoll(2) and an eventfd. */
#include "ports/os/loop.h"

#include <errno.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/os/clocks.h"

uint64_t sl_loop_now_ns(void)
{
    return sl_time_ns(CLOCK_MONOTONIC);
}

/*
 * Wake the loop. The write fails only if the eventfd counter is full, in which case a wakeup is
 * already pending.
 */
static void signal_eventfd(void *context)
{
    const struct sl_loop *loop = context;
    uint64_t one = 1;
    if (write(loop->wakeup_fd, &one, sizeof(one)) < 0)
        return;
}

int sl_loop_open(struct sl_loop *loop)
{
    memset(loop, 0, sizeof(*loop));
    loop->wakeup_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    loop->rearm_ns = UINT64_MAX;
    loop->wake = (struct sl_wake){.armed = 1, .wake = signal_eventfd, .context = loop};
    return loop->wakeup_fd >= 0 ? 0 : -errno;
}

int sl_loop_add(struct sl_loop *loop, struct sl_source *source)
{
    if (loop->count == SL_LOOP_SOURCES_MAX)
        return -EMFILE;
    loop->sources[loop->count++] = source;
    return 0;
}

void sl_loop_remove(struct sl_loop *loop, struct sl_source *source)
{
    for (uint32_t i = 0; i < loop->count; i++) {
        if (loop->sources[i] == source)
            loop->sources[i] = NULL;
    }
}

/*
 * Remove NULL entries from the source list. Call this only between iterations, because a source's
 * index must match that of its poll result.
 */
static void compact_sources(struct sl_loop *loop)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < loop->count; i++) {
        if (loop->sources[i] != NULL)
            loop->sources[kept++] = loop->sources[i];
    }
    loop->count = kept;
}

static uint64_t earliest_deadline_ns(const struct sl_loop *loop, int timeout_ms)
{
    uint64_t first_ns = loop->rearm_ns;
    for (uint32_t i = 0; i < loop->count; i++) {
        first_ns = SL_MIN(first_ns, loop->sources[i]->due_ns);
    }
    uint64_t end_ns =
        timeout_ms < 0 ? UINT64_MAX : sl_loop_now_ns() + (uint64_t)timeout_ms * SL_MILLISECOND_NS;
    return SL_MIN(first_ns, end_ns);
}

static void poll_until_deadline(struct pollfd *fds, uint32_t count, uint64_t deadline_ns)
{
    uint64_t now_ns = sl_loop_now_ns(), left_ns = deadline_ns > now_ns ? deadline_ns - now_ns : 0;
    struct timespec t = {(time_t)(left_ns / SL_SECOND_NS), (long)(left_ns % SL_SECOND_NS)};
    const struct timespec *timeout = deadline_ns == UINT64_MAX ? NULL : &t;
    if (ppoll(fds, count, timeout, NULL) <= 0) {
        for (uint32_t i = 0; i < count; i++)
            fds[i].revents = 0; /* ppoll() does not update revents on failure */
    }
}

/*
 * Return true if sources that wait for wakeups must run. After a wakeup, `wake` stays disarmed for
 * SL_LOOP_COALESCE_NS. It is then rearmed, and the sources run again to catch updates from that
 * interval.
 */
static bool check_wakeup(struct sl_loop *loop, bool is_signaled, uint64_t now_ns)
{
    uint64_t signal_count;
    if (is_signaled && read(loop->wakeup_fd, &signal_count, sizeof(signal_count)) > 0) {
        loop->wakeup_ns = now_ns;
        loop->rearm_ns = now_ns + SL_LOOP_COALESCE_NS;
        return true;
    }
    if (now_ns < loop->rearm_ns)
        return false;
    loop->rearm_ns = UINT64_MAX;
    sl_wake_arm(&loop->wake);
    return true;
}

void sl_loop_run_once(struct sl_loop *loop, int timeout_ms)
{
    struct pollfd fds[SL_LOOP_SOURCES_MAX + 1];
    compact_sources(loop);
    uint32_t count = loop->count; /* sources added by callbacks wait for the next iteration */
    for (uint32_t i = 0; i < count; i++)
        fds[i] = (struct pollfd){.fd = loop->sources[i]->fd, .events = loop->sources[i]->events};
    fds[count] = (struct pollfd){.fd = loop->wakeup_fd, .events = POLLIN};
    poll_until_deadline(fds, count + 1, earliest_deadline_ns(loop, timeout_ms));
    uint64_t now_ns = sl_loop_now_ns();
    bool woken = check_wakeup(loop, fds[count].revents != 0, now_ns);
    for (uint32_t i = 0; i < count; i++) {
        struct sl_source *source = loop->sources[i];
        if (source != NULL &&
            (fds[i].revents != 0 || now_ns >= source->due_ns || (woken && source->run_on_wakeup)))
            source->run(source, fds[i].revents);
    }
}

void sl_loop_close(struct sl_loop *loop)
{
    while (loop->count > 0) {
        struct sl_source *source = loop->sources[--loop->count];
        if (source != NULL && source->close != NULL)
            source->close(source);
    }
    if (loop->wakeup_fd >= 0)
        close(loop->wakeup_fd);
    loop->wakeup_fd = -1;
}
