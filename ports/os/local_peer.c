/* SPDX-License-Identifier: BSD-3-Clause */
/* UNIX socket I/O that a peer cannot block by passing a descriptor with SO_LINGER set. */
#include "ports/os/local_peer.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

#ifndef SO_PASSRIGHTS
#define SO_PASSRIGHTS 83
#endif

#ifndef sigev_notify_thread_id
#define sigev_notify_thread_id _sigev_un._tid
#endif

#define INTERRUPT_INTERVAL_NS 1000000

static unsigned pending_closes; /* number of threads in close_thread_main(); accessed atomically */

struct ucred sl_local_peer_credentials(int fd)
{
    struct ucred peer = {.uid = (uid_t)-1, .gid = (gid_t)-1};
    socklen_t bytes = sizeof(peer);
    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes);
    return peer;
}

int sl_local_peer_listen(int fd, int backlog)
{
    const int no = 0;
    (void)setsockopt(fd, SOL_SOCKET, SO_PASSRIGHTS, &no, sizeof(no));
    return listen(fd, backlog);
}

int sl_local_peer_accept(int listener, unsigned waiting_max)
{
    if (__atomic_load_n(&pending_closes, __ATOMIC_RELAXED) >= waiting_max)
        return -EBUSY;
    const int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    return fd >= 0 ? fd : -errno;
}

ssize_t sl_local_peer_receive(int fd, void *out, size_t bytes)
{
    const int yes = 1;
    struct iovec part = {out, bytes};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
    /*
     * Receive out-of-band data inline. Otherwise, the kernel discards it and releases any attached
     * descriptor on this thread.
     */
    (void)setsockopt(fd, SOL_SOCKET, SO_OOBINLINE, &yes, sizeof(yes));
    ssize_t got = recvmsg(fd, &message, MSG_PEEK | MSG_DONTWAIT);
    if (got > 0 && (message.msg_flags & MSG_CTRUNC) != 0)
        return -EPROTO;
    if (got > 0)
        got = recv(fd, out, (size_t)got, MSG_DONTWAIT);
    return got >= 0 ? got : -errno;
}

static void ignore_signal(int number)
{
    (void)number;
}

/*
 * Install an empty SIGURG handler unless the application has its own, because only a handled signal
 * interrupts a wait. SIGURG is ignored by default, so this does not disturb the application.
 */
bool sl_local_peer_start_sigurg_timer(timer_t *timer)
{
    const struct sigaction empty = {.sa_handler = ignore_signal, .sa_flags = SA_RESTART};
    const struct itimerspec period = {{0, INTERRUPT_INTERVAL_NS}, {0, INTERRUPT_INTERVAL_NS}};
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGURG};
    struct sigaction current;
    sigset_t urgent;
    sigaction(SIGURG, NULL, &current);
    if (current.sa_handler == SIG_DFL || current.sa_handler == SIG_IGN)
        sigaction(SIGURG, &empty, NULL);
    sigemptyset(&urgent);
    sigaddset(&urgent, SIGURG);
    pthread_sigmask(SIG_UNBLOCK, &urgent, NULL);
    event.sigev_notify_thread_id = gettid();
    if (timer_create(CLOCK_MONOTONIC, &event, timer) != 0)
        return false;
    timer_settime(*timer, 0, &period, NULL);
    return true;
}

/*
 * Thread that closes a connection with queued descriptors. Periodic signals interrupt their
 * SO_LINGER waits, so that the peer cannot keep this thread blocked.
 */
static void *close_thread_main(void *fd)
{
    timer_t timer;
    const bool has_timer = sl_local_peer_start_sigurg_timer(&timer);
    close((int)(intptr_t)fd);
    if (has_timer)
        timer_delete(timer);
    __atomic_fetch_sub(&pending_closes, 1, __ATOMIC_RELAXED);
    return NULL;
}

void sl_local_peer_close(int fd)
{
    char unread[16384];
    ssize_t got;
    pthread_t thread;
    shutdown(fd, SHUT_RDWR); /* stop the peer from sending more while the socket is drained */
    do
        got = sl_local_peer_receive(fd, unread, sizeof(unread));
    while (got > 0 || got == -ECONNRESET); /* ECONNRESET is reported once; data may follow */
    if (got != -EPROTO) {
        close(fd);
        return;
    }
    /*
     * Close on a new thread. If that cannot start, the socket stays open and keeps counting against
     * `waiting_max`.
     */
    __atomic_fetch_add(&pending_closes, 1, __ATOMIC_RELAXED);
    if (pthread_create(&thread, NULL, close_thread_main, (void *)(intptr_t)fd) == 0)
        pthread_detach(thread);
}
