/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State of the tables; README.md explains the design. Engine thread only, except where noted. */
#include "lib/failover/tables/backlog.h"
#include "lib/failover/tables/contents.h"
#include "lib/failover/tables/history.h"
#include "lib/failover/tables/send_buffer.h"
#include "lib/gossip/bulk/rate.h"
#include "lib/gossip/feed/watch.h"
#include "lib/gossip/items/items_state.h"
#include "lib/host/table_memory.h"
#include "lib/host/tables.h"

__BEGIN_DECLS

enum sl_term_state {
    SL_TERM_CLOSED,
    SL_TERM_OPEN,
    SL_TERM_ENDED,   /* the lease has ended, but the application may make its last writes */
    SL_TERM_CLOSING, /* writes may still be on their way to the engine */
};

/* What a transfer carries at present. */
enum sl_transfer_kind {
    SL_TRANSFER_NONE,
    SL_TRANSFER_REPLAY, /* the source's changes, from exactly the receiver's position */
    SL_TRANSFER_SWEEP,  /* its entries in ID order, and its changes behind them; then a replay */
    SL_TRANSFER_MERGE,  /* the entries that an owner has not seen, in ID order */
};

/* The transfer from this node to one candidate (sender.h). */
struct sl_sender {
    enum sl_transfer_kind kind;
    uint32_t id; /* chosen by the receiver; it is kept after the end, and never accepted again */
    struct sl_send_buffer buffer;
    uint64_t first_version; /* of the copy when the transfer began */
    uint64_t cursor;        /* the backlog offset of the next change */
    uint64_t swept_id;      /* the entries up to this ID have been sent */
    struct sl_note omitted; /* from a merge, because an earlier transfer has delivered it */
    uint32_t sweep_frames;  /* the frames that the sweep took, or 0 once all of them are applied */
    uint32_t misses;   /* times in a row that the first unapplied frame was lost, but no report */
    uint64_t audited;  /* the cursor at the last audit */
    uint64_t audit_ns; /* the earliest time for the next one */
    uint64_t write_limit; /* the backlog offset up to which the receiver can keep up */
    uint64_t progress_ns; /* when the receiver last applied a frame, or had none to apply */
    uint64_t pause_ns;    /* its longest recent time without progress; it outlasts a transfer */
    uint64_t turn;        /* virtual finish time of its last frame, in sl_tables.turn's unit */
    struct sl_rate_limiter partial_limiter; /* for frames that are not full */
};

/* Another candidate (peers.h). */
struct sl_table_peer {
    uint64_t id;
    struct sl_table_report report; /* its latest, or zeros */
    uint64_t generation;           /* that of its member when the report arrived */
    uint64_t met_ns;               /* when the first report of its run arrived */
    uint64_t received_ns;          /* when its latest report arrived */
    uint64_t heard_ns;             /* when its latest report or data arrived */
    uint64_t confirmed_ns;         /* it has this node's report of this time, or 0 */
    uint64_t rtt_ns;               /* the latest sample, or 0 */
    uint64_t news_ns;              /* when this node last had something that it must learn */
    uint64_t reported_ns;          /* when this node sent its last report */
    uint64_t report_due_ns;
    enum sl_copy_state reported_state; /* of its copy, in that report */
    uint64_t shared_sets; /* sl_table.set_count when it last reported that it was no owner */
    struct sl_sender sender;
};

/* The frames of a transfer that wait for their turn, by number modulo the ring's size. */
struct sl_received_frames {
    uint16_t ops_bytes[SL_TRANSFER_FRAMES_MAX]; /* 0 if the frame has not arrived */
    uint8_t ops[SL_TRANSFER_FRAMES_MAX][SL_TABLE_DATA_BYTES_MAX];
};

/* The transfer to this node (receiver.h). A copy reads one source at a time. */
struct sl_receiver {
    enum sl_transfer_kind kind;
    struct sl_table_peer *source; /* NULL if the kind is SL_TRANSFER_NONE */
    uint32_t id;
    struct sl_received_frames *ring;
    uint32_t next, end;   /* the first frame that is not applied, and after the last buffered */
    uint32_t applied_ops; /* of the first */
    uint32_t unreported_count; /* frames that have arrived or been applied since the last report */
    struct sl_note delivered;  /* by the sweep or the merge */
    uint64_t evicted_id;       /* up to here, unswept entries have made way for the sweep */
    uint64_t progress_ns;      /* when the transfer began, or last applied something */
    uint64_t resume_ns;        /* after a lack of space, when to begin again, or else 0 */
    /* The owner's latest barrier, and its position in the first report that had that. */
    uint32_t barrier;
    struct sl_dot barrier_position;
    uint64_t reached_ns; /* when this copy had that position, or 0 */
    bool has_checkpoint; /* the subscribers have been asked since then */
};

/* What the subscribers have been told and asked (subscribers.h). */
struct sl_table_subscribers {
    struct sl_table_notice notice; /* any thread may load its fields */
    uint64_t checkpoint_count;
    struct sl_dot checkpoint_position; /* of the copy, at the latest checkpoint */
    uint32_t barrier, barrier_count; /* as the owner: the one that is raised, or 0, and the last */
    enum sl_readiness readiness;     /* as a standby */
};

/* Unfinished transfers that a copy remembers. Forgetting one can only revive deleted keys. */
#define SL_TABLE_NOTES_MAX 4

enum sl_slot_state {
    SL_SLOT_VACANT,
    SL_SLOT_ATTACHED,
    SL_SLOT_DETACHED, /* other threads may still read its entries */
};

enum sl_growth_state {
    SL_GROWTH_NONE,
    SL_GROWTH_COPYING,  /* the spare store is being filled */
    SL_GROWTH_SWITCHED, /* it has become the contents, but other threads may still read the old */
};

/* The memory for one set of entries. */
struct sl_entry_store {
    struct sl_contents contents;
    struct sl_table_block *block; /* NULL if it is unused */
};

/* A table has one of these slots (slots.h), which last as long as the engine. */
struct sl_table {
    enum sl_slot_state slot_state;
    struct sl_contents *contents; /* that of one of the stores */
    struct sl_kv kv;
    struct sl_entry_store stores[2];
    enum sl_growth_state growth;    /* see growth.h */
    uint64_t grown_id;              /* the spare store has the entries up to this ID */
    struct sl_retire_ticket ticket; /* for SL_SLOT_DETACHED */
    struct sl_retire_ticket growth_ticket;
    struct sl_table_block *blocks; /* of its backlog and rings */
    struct sl_sent_frames *rings[SL_GROUP_CANDIDATES_MAX - 1];
    uint32_t ring_count;

    const struct sl_group_report *group_report; /* which the lease module maintains */
    uint32_t self, candidate_count;
    uint64_t lease_duration_ns;
    uint64_t due_ns; /* when it next has work */

    /* This node's copy (copy.h). */
    uint32_t run;            /* in its reports */
    uint32_t dot_run;        /* in its dots; the same until it forgets its history */
    uint64_t newest_version; /* of all dots that it has come across */
    uint64_t clock_offset;   /* see clock.h */
    struct sl_history history;
    struct sl_backlog backlog;
    struct sl_note notes[SL_TABLE_NOTES_MAX]; /* the newest is first */
    bool lacks_space;                         /* its source's table has not fit */
    uint64_t leaving_ns;            /* since when it has announced that it will be freed, or 0 */
    struct sl_history acknowledged; /* its history at that time */

    struct sl_table_peer peers[SL_GROUP_CANDIDATES_MAX]; /* by candidate; this node's is unused */
    struct sl_receiver receiver;
    struct sl_table_subscribers subscribers;

    /* As the owner (owner.h). */
    enum sl_term_state term_state;
    uint64_t term;
    uint64_t term_ns;         /* when the term entered its state */
    uint64_t set_count;       /* by this node's application, in all terms */
    uint64_t write_limit;     /* writes wait while the backlog's head is at or beyond this offset */
    uint64_t throttled_head;  /* the head when they last had to */
    int64_t background_bytes; /* what merges and expiry may add beyond that limit */
    uint32_t expiry_chain;    /* progress of the search for expired keys */
    uint64_t expiry_ns;
    uint64_t refilled_ns;  /* when a copy that lacked much of another last gained on it */
    uint64_t completed_ns; /* when sl_owner_complete_version() last made a change */

    /* Evidence for the status (status.h). */
    struct sl_dot missed; /* an owner's position while this copy was not verified */
    uint64_t verified_ns; /* when it was last known to lack nothing, or 0 */
    uint64_t unfed_by;    /* an owner that has had a term without feeding it, or 0 */
    bool is_best_whole;   /* it is not verified, but should take over before a partial one */

    /* Any thread may load these. */
    bool can_acknowledge; /* see sl_table_can_acknowledge() */
    struct sl_table_status status;
    struct sl_table_quota quotas[SL_GROUP_CANDIDATES_MAX];
};

struct sl_tables {
    /* Any thread may load these three, which share no cache line with what the engine writes. */
    uint32_t count;               /* later slots have never been used */
    uint64_t ids[SL_TABLE_SLOTS]; /* of the tables that are attached, and otherwise 0 */
    struct sl_table *all;

    uint32_t attached_count __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_table_block *released; /* see sl_engine_collect_table_memory() */
    struct sl_table_paths paths;
    struct sl_timer timer;
    /* Called when the state of a copy changes. It must only arm a timer. */
    void (*copy_changed)(struct sl_engine *e);
    sl_flush_writes_fn flush_writes; /* may be NULL */
    void *flush_context;
    struct sl_wake *waiter; /* set by any thread, and cleared by the engine; may be NULL */

    uint32_t first_index; /* the table that runs first, which rotates */
    uint64_t turn;        /* the virtual time of the senders' weighted fair queuing */
    bool is_stopping;     /* this node's copies are about to end */
};

#define SL_FOR_EACH_TABLE(table, e)                                                                \
    for (struct sl_table *table = (e)->tables->all; table < (e)->tables->all + (e)->tables->count; \
         table++)                                                                                  \
        if (table->slot_state == SL_SLOT_ATTACHED)

static inline bool sl_engine_has_tables(const struct sl_engine *e)
{
    return e->tables != NULL && e->tables->attached_count > 0;
}

#define SL_FOR_EACH_PEER(peer, table)                                                              \
    for (auto peer = (table)->peers + 0; peer < (table)->peers + (table)->candidate_count; peer++) \
        if (peer != &(table)->peers[(table)->self])

/*
 * The most that the backlog may hold for the best standby before writes wait: about 0.1 s at the
 * default rate limit. A higher one absorbs longer bursts, but a crash then loses more.
 */
#define SL_TABLE_LAG_BYTES_MAX (2u << 20)

/* Run the table no later than this. */
static inline void sl_table_schedule(struct sl_engine *e, struct sl_table *table, uint64_t due_ns)
{
    if (due_ns >= table->due_ns)
        return;
    table->due_ns = due_ns;
    sl_timer_expedite(&e->timers, &e->tables->timer, due_ns);
}

/* Continue a long task in a later step, so that the host can receive frames first. */
static inline void sl_table_yield(struct sl_engine *e, struct sl_table *table)
{
    sl_table_schedule(e, table, e->now_ns + 1);
}

static inline uint32_t sl_table_now_ms(const struct sl_engine *e)
{
    return sl_items_time_ms(e->now_ns);
}

/* Store a field that other threads may load. */
static inline void sl_table_publish(uint64_t *field, uint64_t value)
{
    __atomic_store_n(field, value, __ATOMIC_RELEASE);
}

static inline void sl_table_publish_size(struct sl_table *table)
{
    sl_table_publish(&table->status.keys, table->contents->key_count);
    sl_table_publish(&table->status.bytes, table->contents->bytes);
}

/*
 * Increment a counter of the table's status, and the engine's metric that sums it over all tables.
 */
#define SL_TABLE_COUNT(e, table, name) \
    (sl_counter_add(&(table)->status.name, 1), SL_STAT(e, table_##name))

__END_DECLS
