/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What an agent needs to give subscriptions a descriptor. */
#include <sys/cdefs.h>

#include "lib/starling/burst.h"

__BEGIN_DECLS

/* The system calls for a descriptor that is readable while a subscription has work. */
struct sl_descriptor_ops {
    int (*open)(void); /* returns it, or -errno */
    void (*signal)(int fd);
    void (*clear)(int fd);
    int (*close)(int fd);
};

/* Implements sl_subscription_fd(). */
int sl_subscription_open_descriptor(struct sl_subscription *subscription,
                                    const struct sl_descriptor_ops *ops);

/* Signal the descriptors whose readers wait for new changes. Hold the node's lock. */
void sl_subscriptions_wake(const struct sl_node *node);

__END_DECLS
