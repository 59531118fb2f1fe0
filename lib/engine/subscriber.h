/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The reading end of a subscription (lib/starling/burst.h), which the libraries and the control
 * socket share. One thread at a time may use a subscriber.
 */
#include <sys/types.h>

#include "lib/gossip/feed/watch.h"

__BEGIN_DECLS

struct sl_subscriber;

/*
 * Replace a queue size of 0 with the default, and return the memory that a subscriber needs. Return
 * -EOPNOTSUPP or -ENOENT if it has no store.
 */
ssize_t sl_subscriber_choose_size(const struct sl_engine *engine, struct sl_watch_config *config);

/*
 * Begin to queue changes, in zeroed memory of that size. Return false if there are too many
 * watches. Before the first read, wait for the change that the engine may be making. `wake` is
 * signaled after each change, and may be NULL.
 */
bool sl_subscriber_open(struct sl_subscriber *subscriber, struct sl_engine *engine,
                        const struct sl_watch_config *config, struct sl_wake *wake);

/* Wait for the change that the engine may be making before you free the memory. */
void sl_subscriber_close(struct sl_subscriber *subscriber, struct sl_engine *engine);

/* Implements sl_subscription_read_burst(). Call it inside a read-side critical section. */
int sl_subscriber_read(struct sl_subscriber *subscriber, uint64_t now_ns, struct sl_change *changes,
                       unsigned capacity);

/* Return true if another read would make progress. */
bool sl_subscriber_has_work(const struct sl_subscriber *subscriber);

/* Return the number of changes that have ever been queued. Any thread. */
uint64_t sl_subscriber_count_queued(const struct sl_subscriber *subscriber);

__END_DECLS
