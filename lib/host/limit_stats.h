/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The limits at which a node refuses or loses what its own application does. What it refuses of
 * other members is a drop (counters.h), and each table has its own quota (tables.h). To add a
 * limit, add a line here, and a rule in ports/management/alarms/limit_watch.c.
 */
#include <stddef.h>
#include <stdint.h>

/* X(constant, name, description of its refusals). */
#define SL_LIMITS(X)                                                                               \
    X(MEMBER_KEYS, "member-keys", "writes were rejected at this node's quota of keys")             \
    X(MEMBER_BYTES, "member-bytes", "writes were rejected at this node's quota of bytes")          \
    X(STORE_KEYS, "store-keys", "writes were rejected at the store's limit of keys")               \
    X(STORE_BYTES, "store-bytes", "writes were rejected at the store's limit of bytes")            \
    X(MEMBER_EVENTS, "member-events", "user events were rejected at this node's quota")            \
    X(STORE_EVENTS, "store-events", "user events were rejected at the cluster's limit")            \
    X(PACKET_SIZE, "packet-size", "values or user events did not fit in a packet")                 \
    X(WRITE_MEMORY, "write-memory", "writes had to wait for memory to be reclaimed")               \
    X(WRITE_QUEUE, "write-queue", "a write queue was full")                                        \
    X(WRITE_TIMEOUT, "write-timeout", "queued writes were rejected after waiting for a second")    \
    X(COMMAND_QUEUE, "command-queue", "the queue of commands for worker 0 was full")               \
    X(MESSAGE_RATE, "message-rate", "messages had to wait for the bandwidth limit")                \
    X(SUBSCRIPTIONS, "subscriptions", "a subscription was rejected, because too many are open")    \
    X(SUBSCRIPTION_QUEUE, "subscription-queue", "a subscriber fell behind, and had to start over") \
    X(EVENT_QUEUE, "event-queue", "a reader of events fell behind, and lost some")

enum sl_limit {
#define SL_LIMIT_ENUM(constant, name, text) SL_LIMIT_##constant,
    SL_LIMITS(SL_LIMIT_ENUM)
#undef SL_LIMIT_ENUM
        SL_LIMIT_COUNT
};

struct sl_limit_usage {
    uint64_t used, max; /* both are 0 if the limit is not a quota */
};

/* Any thread may load a field relaxed. */
struct sl_limit_stats {
    uint64_t refusals[SL_LIMIT_COUNT];           /* any thread adds to them */
    struct sl_limit_usage usage[SL_LIMIT_COUNT]; /* written by the engine */
};

static inline const char *sl_limit_name(enum sl_limit limit)
{
    static const char *const names[] = {
#define SL_LIMIT_NAME(constant, name, text) name,
        SL_LIMITS(SL_LIMIT_NAME)
#undef SL_LIMIT_NAME
    };
    return names[limit];
}

static inline const char *sl_limit_text(enum sl_limit limit)
{
    static const char *const texts[] = {
#define SL_LIMIT_TEXT(constant, name, text) text,
        SL_LIMITS(SL_LIMIT_TEXT)
#undef SL_LIMIT_TEXT
    };
    return texts[limit];
}

/* Count one refusal, unless `stats` is NULL. Any thread. */
static inline void sl_limit_count_refusal(struct sl_limit_stats *stats, enum sl_limit limit)
{
    if (stats != NULL)
        __atomic_fetch_add(&stats->refusals[limit], 1, __ATOMIC_RELAXED);
}

static inline void sl_limit_publish_usage(struct sl_limit_stats *stats, enum sl_limit limit,
                                          uint64_t used, uint64_t max)
{
    __atomic_store_n(&stats->usage[limit].used, used, __ATOMIC_RELAXED);
    __atomic_store_n(&stats->usage[limit].max, max, __ATOMIC_RELAXED);
}
