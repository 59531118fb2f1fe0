/* SPDX-License-Identifier: BSD-3-Clause */
/* The eventfd of an agent's subscription. */
#include <errno.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "lib/libstarling/subscription.h"
#include "lib/starling/agent.h"

static int open_eventfd(void)
{
    const int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return fd >= 0 ? fd : -errno;
}

static void signal_eventfd(int fd)
{
    (void)eventfd_write(fd, 1);
}

static void clear_eventfd(int fd)
{
    eventfd_t unused;
    (void)eventfd_read(fd, &unused);
}

int sl_subscription_fd(struct sl_subscription *subscription)
{
    static const struct sl_descriptor_ops ops = {open_eventfd, signal_eventfd, clear_eventfd,
                                                 close};
    return sl_subscription_open_descriptor(subscription, &ops);
}
