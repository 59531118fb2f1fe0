/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/bfd/holder.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define MOVED_MS 1000

/* A message with room for one descriptor. */
struct gift {
    char byte;
    struct iovec data;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    struct msghdr message;
};

static void prepare(struct gift *gift)
{
    memset(gift, 0, sizeof(*gift));
    gift->data = (struct iovec){&gift->byte, 1};
    gift->message = (struct msghdr){.msg_iov = &gift->data,
                                    .msg_iovlen = 1,
                                    .msg_control = gift->control,
                                    .msg_controllen = sizeof(gift->control)};
}

void sl_bfdd_holder_give(int holder, int link)
{
    struct gift gift;
    if (holder < 0)
        return;
    prepare(&gift);
    struct cmsghdr *header = CMSG_FIRSTHDR(&gift.message);
    *header = (struct cmsghdr){
        .cmsg_len = CMSG_LEN(sizeof(link)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(header), &link, sizeof(link));
    (void)sendmsg(holder, &gift.message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* Returns false once the node has ended. */
static bool take(int from, int *held)
{
    struct gift gift;
    prepare(&gift);
    ssize_t got = recvmsg(from, &gift.message, MSG_CMSG_CLOEXEC);
    if (got <= 0)
        return got < 0 && errno == EINTR;
    const struct cmsghdr *header = CMSG_FIRSTHDR(&gift.message);
    if (header == NULL || header->cmsg_type != SCM_RIGHTS)
        return true;
    if (*held >= 0)
        close(*held);
    memcpy(held, CMSG_DATA(header), sizeof(*held));
    return true;
}

/* Signals that end the node stay blocked here. The node's other descriptors are closed, because
 * they would otherwise seem to be in use. */
static _Noreturn void hold(int from)
{
    int held = -1;
    if (dup2(from, 0) != 0 || close_range(1, ~0u, 0) != 0)
        _exit(1);
    prctl(PR_SET_NAME, "starling-bfdd");
    while (take(0, &held))
        continue;
    struct pollfd moved = {.fd = held, .events = POLLIN}; /* bfdd hands its sessions over on it */
    if (held >= 0)
        poll(&moved, 1, MOVED_MS);
    _exit(0);
}

int sl_bfdd_holder_start(void)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return -errno;
    pid_t holder = fork();
    if (holder == 0)
        hold(ends[1]);
    int error = -errno;
    close(ends[1]);
    if (holder > 0)
        return ends[0];
    close(ends[0]);
    return error;
}
