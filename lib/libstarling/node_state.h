/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * State of an embedded node. Its engine runs inside the node.h calls or on another thread
 * (dataplane/libstarling-dpdk/).
 */
#include <stddef.h>

#include "lib/base/guard.h"
#include "lib/engine/command_ring.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/feed/feed.h"
#include "lib/gossip/rumor/gossip.h"
#include "lib/host/engine.h"
#include "lib/host/group_change.h"
#include "lib/libstarling/node_options.h"
#include "lib/libstarling/readers.h"
#include "lib/libstarling/sealing.h"
#include "lib/libstarling/sized.h"
#include "lib/libstarling/trust.h"
#include "lib/starling/node.h"
#include "lib/starling/table.h"
#include "lib/wire/input.h"

__BEGIN_DECLS

/* Size of the event feed, as log2 of its 8-byte words: 256 KB, or at least 256 events. */
#define SL_EMBED_FEED_BITS 15

/* Maximum RCU grace periods that an engine tracks: one per store, four per slot of a table, one for
 * the heads of the change logs, and one per rumor block. */
#define SL_EMBED_TICKETS (SL_STORE_KINDS + 4 * SL_TABLE_SLOTS + 1 + SL_RUMOR_BLOCKS)

/* State that a node has only if its engine runs in the caller's thread. */
struct sl_node_local {
    void *memory;        /* allocation containing this struct and the engine */
    struct sl_step step; /* result of the last sl_engine_step() */
    uint64_t now_ns;     /* monotonic engine time; other threads use relaxed loads */
    uint64_t zero_ns;    /* CLOCK_REALTIME when the node's clock was 0 */
    uint32_t frame_bytes;
    /* Bytes sent from the extra ECMP ports and not yet charged to the bandwidth limit. */
    uint32_t spare_bytes;
    bool is_working;             /* guards against reentry from callbacks */
    bool is_reporting;           /* the event callback is running */
    bool must_end;               /* destruction was requested, possibly by the event callback */
    bool defers_verification;    /* signed records stay queued until sl_node_verify_next() */
    struct sl_input *input;      /* handoff buffer from the fast path to the engine */
    uint8_t *frame;              /* TX buffer, or NULL if the application allocates frames */
    struct sl_node_trust *trust; /* NULL without credentials */
    struct sl_counters counters;
    struct sl_lane lane;
    /* RCU tickets that the engine has used. None may be pending when the node is destroyed. */
    const struct sl_retire_ticket *tickets[SL_EMBED_TICKETS];
};

struct sl_node_monitor;
struct sl_pool;
struct sl_subscription;

/* Allocated by sl_handle_create(), so it reads as zeros once destroyed. */
struct sl_node {
    struct sl_node_options options; /* its strings are not valid after creation */
    struct sl_engine *engine;       /* NULL once destroyed; read by any thread */
    struct sl_guard guard;
    struct sl_cluster cluster;
    struct sl_feed *feed;
    struct sl_feed_reader cursor;
    struct sl_node_event event;   /* passed to the event callback */
    struct sl_key_store *sealing; /* NULL if encryption is off */
    struct sl_node_local *own;    /* NULL if the engine runs on another thread */
    /* An agent's recursive lock, called with options.context. NULL for other nodes. */
    void (*lock)(void *context, bool acquire);
    struct sl_readers *readers; /* tracks the reads of an agent; NULL for other nodes */
    /* An agent's clock for lookups. It lags by milliseconds, but is much cheaper to read. */
    uint64_t (*read_coarse_clock)(void);
    /*
     * The following callbacks are set if the engine runs on another thread. An agent also sets
     * read_clock, run, and settle.
     */
    uint64_t (*read_clock)(const struct sl_node *node);
    void (*add_counters)(const struct sl_node *node,
                         struct sl_counters *sum); /* adds the workers' counters */
    int (*run)(struct sl_node *node, sl_command_run_fn run, const void *arguments, uint32_t bytes);
    /* Copies the active alarms. Returns their number, or -errno. */
    int (*copy_alarms)(struct sl_node *node, struct sl_alarm *out);
    void (*settle)(struct sl_node *node); /* waits for all pending grace periods */
    /* Optional. Sets up the groups that a change has reset. Runs on the engine thread. */
    void (*complete_groups)(struct sl_node *node, const struct sl_group_change *change);
    /* Optional. Returns whether a BFD peer that is not a cluster member is up. Thread-safe. */
    bool (*is_peer_up)(const struct sl_node *node, uint64_t id);
    /* Counts changes in the results of is_peer_up. Written by the engine thread; any may read. */
    uint64_t peer_changes;
    struct sl_fastprobe_config fastprobe;
    struct sl_ownership_copy failover;
    struct sl_node_monitor *monitor; /* set by ports/bindings/c/node_monitor.h, or NULL */
    /*
     * Number of load-balancing pools that have too many members for their Maglev table. Threads
     * that refresh or destroy a pool update it atomically, and any thread may read it.
     */
    uint32_t outgrown_pools;
    /*
     * Registers a new load-balancing pool with the agent, which then refreshes it. NULL for other
     * nodes. The agent's lock protects `pools`.
     */
    void (*adopt_pool)(void *context, struct sl_pool *pool);
    struct sl_pool *pools;
    bool are_pools_closed;  /* the agent has stopped, so its pools read as empty; atomic */
    bool has_agent_stopped; /* its thread has made its last change; atomic */
    struct sl_subscription *polled_subscriptions; /* those with a descriptor; under the lock */
};

/* Return the engine, or NULL if `node` is NULL or destroyed. */
static inline struct sl_engine *sl_node_engine(const struct sl_node *node)
{
    return node != NULL ? __atomic_load_n(&node->engine, __ATOMIC_RELAXED) : NULL;
}

static inline const struct sl_node *sl_node_lock(const struct sl_node *node)
{
    if (node == NULL || __builtin_expect(node->lock == NULL, 1))
        return NULL;
    node->lock(node->options.context, true);
    return node;
}

static inline void sl_node_unlock(const struct sl_node *const *locked)
{
    if (*locked != NULL)
        (*locked)->lock((*locked)->options.context, false);
}

/* Holds the node's lock, if it has one, until the end of the block. */
#define SL_NODE_LOCK(node)                                                           \
    const struct sl_node *locked_ __attribute__((cleanup(sl_node_unlock), unused)) = \
        sl_node_lock(node)

static inline uint64_t *sl_node_begin_read(const struct sl_node *node)
{
    struct sl_readers *readers = node != NULL ? node->readers : NULL;
    return readers != NULL ? sl_readers_enter(readers) : NULL;
}

/*
 * Makes the rest of the block an RCU read, if the node belongs to an agent. The block must not take
 * the node's lock. For other nodes, the application tracks its readers.
 */
#define SL_NODE_READ(node) \
    uint64_t *reader_ __attribute__((cleanup(sl_readers_exit), unused)) = sl_node_begin_read(node)

/*
 * Return the Unix time in microseconds at which the node's clock was 0. The result wraps if that
 * was before 1970.
 */
static inline uint64_t sl_node_wall_offset_us(uint64_t now_ns, uint64_t unix_time_ns)
{
    return unix_time_ns / 1000 - now_ns / 1000;
}

static inline uint32_t sl_word_liveness(uint64_t word)
{
    return word != 0 ? (uint32_t)SL_MEMBER_ALIVE + sl_word_status(word)
                     : (uint32_t)SL_MEMBER_UNKNOWN;
}

__END_DECLS
