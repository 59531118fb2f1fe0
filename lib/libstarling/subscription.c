/* SPDX-License-Identifier: BSD-3-Clause */
/* The public interface to a subscriber (gossip/kv/subscriber.h). */
#include "lib/libstarling/subscription.h"

#include <errno.h>
#include <string.h>

#include "lib/engine/subscriber.h"
#include "lib/libstarling/batches.h"
#include "lib/libstarling/embedded.h"

struct sl_subscription {
    struct sl_node *node;
    struct sl_node_options allocator; /* the node's, which the subscription may outlive */
    struct sl_subscriber *subscriber; /* in `memory` */

    /* Set once it has a descriptor. The node's lock protects the last two. */
    const struct sl_descriptor_ops *ops;
    int fd;
    struct sl_wake wake;
    struct sl_subscription *next; /* in sl_node.polled_subscriptions */
    uint64_t signaled_count;      /* of queued changes */

    uint64_t memory[];
};

/* ---- Creation and destruction ---- */

static int run_nothing(struct sl_engine *engine, uint64_t now_ns, const void *none, uint32_t bytes)
{
    (void)engine;
    (void)now_ns;
    (void)none;
    (void)bytes;
    return 0;
}

/* Wait for the change that the engine may be making, which has not seen the current watches. */
static int wait_for_engine(struct sl_node *node)
{
    if (node->own == NULL)
        return sl_node_run_command(node, 0, run_nothing, NULL, 0);
    return 0; /* the caller is the engine's thread, or holds the agent's lock */
}

static bool load_config(const struct sl_subscription_options *given, struct sl_watch_config *config)
{
    struct sl_subscription_options options;
    if (!SL_SIZED_LOAD(&options, given, 0, flags) || options.prefix_bytes > SL_KEY_BYTES_MAX ||
        (options.prefix == NULL && options.prefix_bytes > 0) ||
        options.queue_bytes > SL_QUEUE_BYTES_MAX ||
        (options.flags != 0 && (options.flags != SL_SUBSCRIBE_HANDOVERS || options.table_id == 0)))
        return false;
    *config = (struct sl_watch_config){
        .query = {.originator_id = options.table_id, .prefix_bytes = (uint8_t)options.prefix_bytes},
        .queue_bytes = options.queue_bytes,
        .is_table = options.table_id != 0,
        .role = options.flags & SL_SUBSCRIBE_HANDOVERS ? SL_WATCH_PARTICIPANT : SL_WATCH_READER,
    };
    if (options.prefix_bytes > 0)
        memcpy(config->query.prefix, options.prefix, options.prefix_bytes);
    return true;
}

int sl_subscription_create(struct sl_node *node, const struct sl_subscription_options *options,
                           struct sl_subscription **out)
{
    SL_NODE_LOCK(node);
    struct sl_engine *engine = sl_node_engine(node);
    struct sl_watch_config config;
    if (out == NULL)
        return -EINVAL;
    *out = NULL;
    if (engine == NULL)
        return -EBADF;
    const ssize_t bytes =
        load_config(options, &config) ? sl_subscriber_choose_size(engine, &config) : -EINVAL;
    if (bytes < 0)
        return (int)bytes;

    struct sl_subscription *s = sl_node_alloc_memory(&node->options, sizeof(*s) + (size_t)bytes);
    if (s == NULL)
        return -ENOMEM;
    s->node = node;
    s->allocator = node->options;
    s->subscriber = (void *)s->memory;
    if (!sl_subscriber_open(s->subscriber, engine, &config, NULL)) {
        sl_node_free_memory(&node->options, s);
        return -EMFILE;
    }
    /* If this times out, the engine's last change has long been visible to the snapshot. */
    (void)wait_for_engine(node);
    *out = s;
    return 0;
}

static void unlink_from_node(const struct sl_subscription *s)
{
    struct sl_subscription **link = &s->node->polled_subscriptions;
    while (*link != NULL && *link != s)
        link = &(*link)->next;
    if (*link != NULL)
        *link = s->next;
}

int sl_subscription_destroy(struct sl_subscription *s)
{
    if (s == NULL)
        return 0;
    SL_NODE_LOCK(s->node);
    struct sl_engine *engine = sl_node_engine(s->node);
    if (engine != NULL) {
        unlink_from_node(s);
        sl_subscriber_close(s->subscriber, engine);
        const int rc = wait_for_engine(s->node);
        if (rc == -ENOTRECOVERABLE) /* worker 0 runs no commands, but may not have stopped yet */
            s->node->settle(s->node);
        else if (rc != 0)
            return rc;
    }
    if (s->ops != NULL)
        (void)s->ops->close(s->fd);
    const struct sl_node_options allocator = s->allocator;
    sl_node_free_memory(&allocator, s);
    return 0;
}

/* ---- Descriptors ---- */

static bool has_stopped(const struct sl_node *node)
{
    return __atomic_load_n(&node->has_agent_stopped, __ATOMIC_ACQUIRE);
}

static void signal_descriptor(void *context)
{
    const struct sl_subscription *s = context;
    s->ops->signal(s->fd);
}

int sl_subscription_open_descriptor(struct sl_subscription *s, const struct sl_descriptor_ops *ops)
{
    if (s == NULL || sl_node_engine(s->node) == NULL)
        return -EBADF;
    if (s->node->lock == NULL)
        return -EOPNOTSUPP;
    if (s->ops != NULL || (s->fd = ops->open()) < 0)
        return s->fd;
    SL_NODE_LOCK(s->node);
    s->ops = ops;
    s->wake = (struct sl_wake){.wake = signal_descriptor, .context = s};
    s->next = s->node->polled_subscriptions;
    s->node->polled_subscriptions = s;
    signal_descriptor(s);
    return s->fd;
}

void sl_subscriptions_wake(const struct sl_node *node)
{
    for (struct sl_subscription *s = node->polled_subscriptions; s != NULL; s = s->next) {
        const uint64_t count = sl_subscriber_count_queued(s->subscriber);
        if (count != s->signaled_count || has_stopped(node))
            sl_wake_signal(&s->wake);
        s->signaled_count = count;
    }
}

static void clear_descriptor(struct sl_subscription *s)
{
    s->ops->clear(s->fd);
    sl_wake_arm(&s->wake);
    if (sl_subscriber_has_work(s->subscriber) || has_stopped(s->node))
        sl_wake_signal(&s->wake);
}

/* ---- Reading ---- */

int sl_subscription_read_burst(struct sl_subscription *s, struct sl_change *changes,
                               unsigned capacity)
{
    if (s == NULL)
        return -EBADF;
    SL_NODE_READ(s->node);
    if (sl_node_engine(s->node) == NULL)
        return -EBADF;
    if (changes == NULL && capacity > 0)
        return -EINVAL;
    if (has_stopped(s->node) && !sl_subscriber_has_work(s->subscriber))
        return -ESHUTDOWN;
    const int count = sl_subscriber_read(s->subscriber, sl_node_now_ns(s->node), changes, capacity);
    if (s->ops != NULL && !sl_subscriber_has_work(s->subscriber))
        clear_descriptor(s);
    return count;
}
