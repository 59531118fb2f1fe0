/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Intercepts the calls of net_memif's control channel, for memif_guard.c and for two defects:
 *
 * - If memif_listener_handler() cannot send HELLO, it frees the channel but leaves its callback
 *   registered (DPDK 22.11 to at least 26.07).
 * - An aborted handshake leaks the descriptors that the client has sent (22.11 to at least 24.11).
 */
#include <dlfcn.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <rte_common.h>
#include <rte_interrupts.h>

#include "ports/packet_io/device/workarounds/memif_guard.h"

/*
 * Close leaked descriptors only up to DPDK 24.11. A later memif driver may close them itself, and a
 * double close is worse than a leak.
 */
#define DRIVER_LEAKS_FDS (RTE_VER_YEAR <= 24)

enum { MESSAGE_CONNECT = 6, MESSAGE_DISCONNECT = 8 }; /* memif message types (first byte) */

/*
 * Client descriptors that the driver would leak if the handshake ended now: those of memory regions
 * and of rejected rings. Used only on DPDK's interrupt thread.
 */
static thread_local struct {
    int connection, fd;
} pending_fds[64];
static thread_local unsigned pending_count;

static void track_handshake_message(int connection, uint8_t type)
{
    for (unsigned i = pending_count; i-- > 0;) {
        if (pending_fds[i].connection != connection)
            continue;
        if (type == MESSAGE_DISCONNECT)
            close(pending_fds[i].fd);
        if (type == MESSAGE_DISCONNECT || type == MESSAGE_CONNECT)
            pending_fds[i] = pending_fds[--pending_count];
    }
}

/* Identifies net_memif by its SOCK_SEQPACKET sockets on DPDK's interrupt thread. */
static bool is_memif_channel(int fd)
{
    int type;
    socklen_t size = sizeof(type);
    return rte_thread_is_intr() && getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0 &&
           type == SOCK_SEQPACKET;
}

/*
 * Interpose rte_intr_fd_set(). The wrapper has a different C name and an assembler label, because
 * DPDK's header forbids using that function outside drivers.
 */
#ifdef SL_STATIC_DPDK
int sl_memif_intercept_intr_fd_set(void *handle, int fd) __asm__("__wrap_rte_intr_fd_set");
int real_rte_intr_fd_set(void *handle, int fd) __asm__("__real_rte_intr_fd_set");
#else
int sl_memif_intercept_intr_fd_set(void *handle, int fd) __asm__("rte_intr_fd_set");

static int real_rte_intr_fd_set(void *handle, int fd)
{
    int (*next)(void *, int) = dlsym(RTLD_NEXT, "rte_intr_fd_set");
    return next(handle, fd);
}
#endif

int sl_memif_intercept_intr_fd_set(void *handle, int fd)
{
    /* The driver has accepted this ring's descriptor and will close it, so stop tracking it. */
    if (pending_count > 0 && pending_fds[pending_count - 1].fd == fd)
        pending_count--;
    sl_memif_guard_handle_intr_fd(handle, fd);
    return real_rte_intr_fd_set(handle, fd);
}

/*
 * Interpose sendmsg() to report success on a closed memif control socket, because the driver's
 * error path has a use-after-free. The driver sees the EOF on its next read instead.
 */
ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    if (!is_memif_channel(fd))
        return syscall(SYS_sendmsg, fd, message, flags);
    track_handshake_message(fd, *(const uint8_t *)message->msg_iov[0].iov_base);
    const ssize_t bytes = syscall(SYS_sendmsg, fd, message, flags);
    const bool is_closed = bytes < 0 && (errno == EPIPE || errno == ECONNRESET);
    return is_closed ? (ssize_t)message->msg_iov[0].iov_len : bytes;
}

#if DRIVER_LEAKS_FDS
ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
    const ssize_t bytes = syscall(SYS_recvmsg, fd, message, flags);
    if (!is_memif_channel(fd))
        return bytes;
    for (struct cmsghdr *c = CMSG_FIRSTHDR(message); bytes > 0 && c != NULL;
         c = CMSG_NXTHDR(message, c)) {
        if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_RIGHTS &&
            pending_count < RTE_DIM(pending_fds)) {
            pending_fds[pending_count].connection = fd;
            memcpy(&pending_fds[pending_count++].fd, CMSG_DATA(c), sizeof(int));
        }
    }
    track_handshake_message(fd, bytes > 0 ? *(uint8_t *)message->msg_iov[0].iov_base
                                          : MESSAGE_DISCONNECT);
    return bytes;
}
#endif
