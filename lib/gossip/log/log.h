/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * State of the change logs; README.md explains the design. Engine thread only.
 *
 * Everything about a complete, idle log follows from its newest entry. A struct sl_log therefore
 * exists only while a log is *open*, which keeps the cost per member low in large clusters.
 */
#include "lib/base/macros.h"
#include "lib/base/rate_limiter.h"
#include "lib/gossip/bulk/window.h"
#include "lib/gossip/items/items_state.h"
#include "lib/gossip/log/early.h"
#include "lib/gossip/log/order.h"
#include "lib/gossip/log/queue.h"
#include "lib/host/kv_state.h"
#include "lib/wire/log_record.h"

__BEGIN_DECLS

/* Which of its writer's trees has an entry. */
enum sl_entry_place {
    SL_ENTRY_CURRENT,  /* part of the log and its digest */
    SL_ENTRY_ABSENT,   /* missing from a peer's log, but readable until that is confirmed */
    SL_ENTRY_PREVIOUS, /* a tag of an earlier run; hidden, and kept for a planned restart */
};

/* Incremental work on a log's entries. */
enum sl_log_cleanup {
    SL_CLEANUP_NONE,
    SL_CLEANUP_DROP_ABSENT,
    SL_CLEANUP_END_RUN, /* the tags become SL_ENTRY_PREVIOUS, and other entries are erased */
    SL_CLEANUP_EVICT,
};

enum sl_pull_state {
    SL_PULL_IDLE,
    SL_PULL_WAITING,   /* the timer ends a delay */
    SL_PULL_READY,     /* the timer is in sl_logs.ready_pulls */
    SL_PULL_IN_FLIGHT, /* the timer ends the wait for the reply */
};

/* How a pull came by its source. */
enum sl_source_origin {
    SL_SOURCE_OFFERED, /* the peer showed that it has the log, and so could appoint itself */
    SL_SOURCE_ROUTED,  /* it follows from the members' IDs (gateway.h) */
    SL_SOURCE_CHOSEN,  /* at random, unless it is the writer */
};

/* The transfer of one log from a peer, at this node's request (pull.h). */
struct sl_pull {
    struct sl_timer timer;
    enum sl_pull_state state;
    uint32_t source_slot; /* SL_SLOT_NONE to choose one for the next request */
    enum sl_source_origin origin;
    uint32_t failures; /* consecutive requests without progress */
    uint8_t strikes;   /* consecutive incomplete replies from this source */
    uint16_t frames, received_frames;
    uint8_t requests; /* sent to this source */
    struct sl_window window;
    uint64_t latest_ns; /* a stream can postpone the first request until then; later 0 */
    /*
     * Until these times, the tree and this zone's members count as supplying the log (gateway.h).
     */
    uint64_t tree_until_ns, zone_until_ns;
    uint64_t sent_ns;
    uint64_t requested_after;
    uint64_t reply_end; /* where the reply ends, or UINT64_MAX until its last frame arrives */
};

/* What the current pass over a log is for (replica.c). */
enum sl_pass_kind {
    SL_PASS_CATCH_UP, /* it continues from the verified version */
    SL_PASS_RESCAN,   /* it started at version 0, to find absent entries */
    SL_PASS_DISPUTE, /* a rescan because a peer's copy differs, so matching digests prove nothing */
};

/* A new node's wait for a log (catchup.h). */
struct sl_log_wait {
    uint64_t version; /* 0 if the log is not awaited */
    uint32_t duration_s;
    bool has_timed_out;
    bool is_blocking; /* counted in sl_catchup.blocking_count */
};

/* How long an incomplete log takes to reach a version that peers had. It needs no common clock. */
struct sl_log_lag {
    uint64_t version, since_ns;  /* the version that is being timed, or 0, and when it was known */
    uint64_t last_ns;            /* how long the one before it took */
    bool lacks_space;            /* an entry was rejected meanwhile */
    struct sl_rate_limiter pace; /* in debt while signed entries arrive at their writer's pace */
};

struct sl_log {
    uint32_t writer_slot; /* while the struct is free: index + 1 of the next free one, or 0 */
    struct sl_log_head head;
    uint32_t expected_digest; /* the digest in the newest entry */

    /* Versions. */
    uint64_t highest;  /* the highest ever seen, which a new run must exceed */
    uint64_t verified; /* the last at which the digests matched */
    uint64_t floor;    /* an unknown key up to here may be one whose tombstone is gone */
    uint64_t position; /* how far the current pass has read without a gap */
    uint64_t target;   /* what peers claim to have */

    /* Passes over the log (replica.c). */
    enum sl_pass_kind pass;
    bool is_pass_unreliable; /* a source with an incomplete copy has advanced `position` */
    bool lacks_space;        /* this pass had to reject an entry */
    uint32_t disputer_slot;  /* the peer that caused SL_PASS_DISPUTE, or SL_SLOT_NONE if unproven */
    uint32_t rival_run;      /* one that may be newer, which only the writer can tell, or 0 */
    uint8_t rewinds;         /* passes since the log was last complete */
    uint64_t rewind_ns;      /* earliest start of the next pass */
    bool may_have_left;      /* a peer still repairs the log, although its writer seems dead */

    struct sl_log_wait wait;
    struct sl_log_lag lag;

    struct sl_order_tree absent, previous;
    uint64_t previous_until_ns;
    enum sl_log_cleanup cleanup;
    struct sl_timer timer;
    struct sl_pull pull;
};

/* Permanent state of a log, indexed by member slot. */
struct sl_log_writer {
    struct sl_order_tree entries;
    uint32_t open_index : 29; /* index + 1 in sl_logs.open, or 0 if the log is closed */
    uint32_t forgot_run : 1;  /* a run has begun and left no entry, so it cannot bar older ones */
    uint32_t is_evicted : 1;  /* ignore the log until its writer is live again */
    uint32_t run_seen_s;      /* Unix time at which this node stored the first entry of the run */
};

/* Streams in each direction: to and from the neighbors, and around broken links. */
#define SL_STREAMS_MAX 96

/* What a stream's peer is fit for, from best to worst. */
enum sl_stream_state {
    SL_STREAM_RELAYING,
    SL_STREAM_DECLINING, /* it relays only if no other neighbor can */
    SL_STREAM_SLOW,      /* it gets only what it needs itself */
    SL_STREAM_SILENT,    /* it gets that through another member */
};

/* The frames that this node sends to one peer (stream.h). Frame numbers wrap around. */
struct sl_stream {
    uint64_t peer_id;
    uint32_t peer_slot; /* SL_SLOT_NONE if the struct is free */
    enum sl_stream_state state;
    struct sl_queue queued, in_flight;
    struct sl_window window;
    uint64_t unacked; /* bit i stands for frame sent_number - i */
    uint64_t large;   /* the same for the frames that exceed the minimum frame size */
    uint64_t turn;    /* sl_streams.turns when it last sent */

    uint16_t nonce; /* an acknowledgment must echo it */
    uint16_t sent_number, acked_number;
    uint16_t flagged_number;  /* the last frame that asked for an acknowledgment */
    uint16_t timed_number;    /* the frame that measures the RTT, if timed_ns is not 0 */
    uint16_t gap_number;      /* the frames up to here count as lost at gap_ns, if that is not 0 */
    uint16_t recovery_number; /* the last frame before the window was last reduced */
    uint8_t timeouts;         /* since the last acknowledgment */
    uint8_t spoiled_samples;  /* RTT measurements in a row that a timeout has ended */
    uint8_t losses;    /* round trips in a row in which large frames were lost, and none arrived */
    bool was_full;     /* the window was full during this round trip */
    bool is_declining; /* as in struct sl_stream_ack */

    uint64_t sent_ns, flagged_ns, timed_ns, gap_ns;
    uint64_t timeout_ns;     /* when to poll for an acknowledgment */
    uint64_t resume_ns;      /* the end of a pause */
    uint64_t blocked_ns;     /* since when the peer has held the stream up, or 0 */
    uint64_t greeted_ns;     /* since when it has waited for the peer's address or pair key, or 0 */
    uint64_t retry_ns;       /* until then, the peer counts as declining */
    uint64_t small_until_ns; /* minimum frame size until then; 0 once a large frame has passed */
    bool ignores_pmtu;       /* the last attempt of a leaving node (departure.c) */
};

struct sl_streams {
    struct sl_stream *all;
    uint32_t count; /* high-water mark */
    uint64_t turns;
    struct sl_rate_limiter partial_limiter; /* for frames that are not full */
    uint64_t measure_ns;                    /* when to measure the delay in the queues again */
    bool is_blocked; /* a peer holds up the longest of these delays; any thread may load it */
    struct sl_queue unrouted; /* segments whose children have not been chosen yet */
    uint64_t delivered_ns;    /* when a segment was last acknowledged, or a copy advanced */

    /* Versions of this node's log. */
    uint64_t published;      /* the newest that anti-entropy knows */
    uint64_t needed;         /* the newest that is not gossiped, and so must enter the tree */
    uint64_t routed;         /* the newest that has entered it */
    uint64_t confirmed;      /* the newest that any peer has acknowledged */
    uint64_t unrouted_bytes; /* size of the entries after `routed` */

    struct sl_rate_limiter signed_limiter; /* for the signed entries that enter the tree */
};

/* The frames that one peer's stream has delivered (inbound.h). */
struct sl_inbound {
    uint32_t peer_slot;
    uint32_t number;   /* the highest probe number */
    uint64_t received; /* bit i stands for the frame i before that one */
    uint64_t seen_ns;
    uint64_t declining_until_ns;        /* see sl_inbound_decline_peer() */
    struct sl_rate_limiter ack_limiter; /* for the acknowledgments that count toward the TX limit */
    uint32_t unacked_bytes;
    uint16_t acked_number;
};

struct sl_catchup {
    bool has_started; /* an anti-entropy run has ended */
    uint32_t blocking_count;
    uint64_t limited_until_ns; /* until then, a pause that the RX limit has caused is recent */
    uint64_t slowest_id;       /* the writer to report, or 0; any thread may load it */
    enum sl_lag_cause cause;   /* of its lag; any thread may load it */
};

/* A neighbor's copy of this node's log, as it has last described it. */
struct sl_remote_copy {
    uint32_t slot;
    uint32_t digest;
    uint64_t verified;
    uint64_t silent_ns; /* from then on, the neighbor is no longer awaited */
    uint32_t resends;
    bool has_answered;
};

#define SL_COPIES_PER_RING 2u

/* The last check of a leaving node (departure.h). */
struct sl_departure {
    struct sl_remote_copy copies[SL_RING_KINDS * SL_COPIES_PER_RING];
    uint32_t count;    /* 0 until the streams are empty or have stalled */
    uint64_t query_ns; /* earliest time of the next queries */
};

/* The next part of a log to audit. */
struct sl_audit_cursor {
    uint32_t writer_slot;
    uint64_t after, end;
};

enum sl_log_timer {
    SL_LOG_TIMER_STREAMS,
    SL_LOG_TIMER_PULLS,
    SL_LOG_TIMER_REPUBLISH,
    SL_LOG_TIMER_COLLECT,
    SL_LOG_TIMER_AUDIT,
    SL_LOG_TIMER_CATCHUP,
    SL_LOG_TIMERS, /* higher indexes: `timer` and `pull.timer` of each open log, in turn */
};

/*
 * Each collectible tombstone is in two circular lists, oldest first: the store's and its writer's.
 */
enum sl_tombstone_list { SL_TOMBSTONES_ALL, SL_TOMBSTONES_OF_WRITER, SL_TOMBSTONE_LISTS };

/* Links are slot + 1, or 0 if the entry is not listed. */
struct sl_tombstone_link {
    uint32_t older, newer;
};

struct sl_logs {
    /* One item per writer, with its newest version, for anti-entropy. Must be first. */
    struct sl_store heads;
    struct sl_items *items;
    struct sl_order order;
    struct sl_log_writer *writers;
    struct sl_tombstone_link (*tombstones)[SL_TOMBSTONE_LISTS]; /* indexed by slot */
    uint32_t oldest_tombstone;                                  /* slot + 1, or 0 */
    uint32_t *oldest_tombstones;                                /* the same for each writer */
    struct sl_log *open;
    uint32_t open_end, first_free; /* high-water mark of `open`; index + 1 of a free one, or 0 */
    struct sl_timer timers[SL_LOG_TIMERS];

    /* This node's log, which is always open. */
    struct sl_log *own;
    uint64_t republish_below; /* keys with lower versions must be written again */

    struct sl_streams streams;
    struct sl_segments segments;
    struct sl_inbound *inbound; /* SL_STREAMS_MAX elements */
    uint32_t inbound_count;
    uint64_t relayed_ns;    /* when a stream last delivered entries */
    uint64_t late_until_ns; /* until then, the trees from other zones have a backlog (gateway.h) */
    uint64_t declining_until_ns; /* see sl_inbound_decline() */

    struct sl_timers ready_pulls;        /* pulls that wait for bandwidth, oldest first */
    uint32_t pulled_frames;              /* frames that pulls have in flight */
    struct sl_rate_limiter pull_limiter; /* the share of pulls while RX is congested */
    uint32_t good_source_slot;           /* the last peer that served a pull, or SL_SLOT_NONE */
    struct sl_hash_key cookie_key;
    struct sl_early_ranges *early;

    struct sl_cpu_budget served;            /* the share of the TX limit that each peer may use */
    struct sl_rate_limiter dispute_limiter; /* for rescans that a peer's report causes */

    uint32_t eviction_slot, eviction_left, evicted_count; /* progress of the eviction scan */
    uint64_t eviction_ns;                                 /* earliest start of the next one */
    struct sl_audit_cursor audit;
    struct sl_catchup catchup;
    struct sl_departure departure;
};

/*
 * How long a change is repaired although its writer has left. This outlasts a brief partition, and
 * lasts enough idle rounds for a reader to notice the difference.
 */
#define SL_LOG_GRACE_US     (60 * SL_SECOND_US)
#define SL_LOG_GRACE_ROUNDS 20

/* Pause between two parts of a long task, which lets other work run. */
#define SL_LOG_PAUSE_NS     (50 * SL_MICROSECOND_NS)
/* Entries per part of such a task. Each takes up to 0.8 us. */
#define SL_LOG_STEP_ENTRIES 64u

/*
 * Allocate the logs and their item store, and set e->logs. Return false if the arena is too small
 * or is only being sized.
 */
bool sl_logs_create(struct sl_engine *e, struct sl_arena *arena, struct sl_items_config config);

static inline void sl_logs_schedule(struct sl_engine *e, enum sl_log_timer timer, uint64_t delay_ns)
{
    sl_timer_expedite(&e->timers, &e->logs->timers[timer], e->now_ns + delay_ns);
}

/* Return a hash that is equal on nodes that have the same keys of the same live members. */
uint64_t sl_logs_state_hash(const struct sl_engine *e);

/* Return the member's log if it is open, or else NULL. */
static inline struct sl_log *sl_log_find(const struct sl_logs *logs, uint32_t writer_slot)
{
    const uint32_t index = logs->writers[writer_slot].open_index;
    return index != 0 ? &logs->open[index - 1] : NULL;
}

/* Return the member's log. Call sl_log_close_if_idle() before the engine step ends. */
struct sl_log *sl_log_open(struct sl_engine *e, uint32_t writer_slot);
void sl_log_close_if_idle(struct sl_engine *e, struct sl_log *log);

/* Close the log of a member that is being reaped, and abandon its trees. Its pull must be idle. */
void sl_log_destroy(struct sl_engine *e, struct sl_log *log);

static inline struct sl_order_tree *sl_log_entries(const struct sl_logs *logs,
                                                   const struct sl_log *log)
{
    return &logs->writers[log->writer_slot].entries;
}

/* Tags and health are gossiped, so they enter the tree only along with other changes. */
static inline bool sl_logs_have_unrouted_changes(const struct sl_engine *e)
{
    return e->logs->streams.routed < e->logs->streams.needed && e->phase >= SL_PHASE_MEMBER;
}

/* Return true if this node's signed changes wait for their turn to enter the tree. */
static inline bool sl_logs_are_paced(const struct sl_engine *e)
{
    return e->evidence.keeps_signatures && sl_logs_have_unrouted_changes(e);
}

/* Return true if this node has exactly what the writer had when it wrote the newest entry. */
static inline bool sl_log_is_complete(const struct sl_log *log)
{
    return log->head.newest != 0 && log->verified == log->head.newest;
}

static inline bool sl_log_is_being_emptied(const struct sl_log *log)
{
    return log->cleanup == SL_CLEANUP_END_RUN || log->cleanup == SL_CLEANUP_EVICT;
}

/* Return true if the log must be read further before it can be closed. */
static inline bool sl_log_lacks_entries(const struct sl_logs *logs, const struct sl_log *log)
{
    if (log == logs->own || logs->writers[log->writer_slot].is_evicted)
        return false;
    const bool is_empty = log->head.newest == 0 && sl_order_is_empty(&log->absent);
    return log->head.newest < SL_MAX(log->target, log->highest) || log->rival_run != 0 ||
           !(is_empty || sl_log_is_complete(log));
}

static inline bool sl_log_is_writer_live(const struct sl_engine *e, const struct sl_log *log)
{
    return sl_items_is_originator_live(e->logs->items, log->writer_slot);
}

/*
 * Return for how much longer the log of a writer that has left is repaired, or 0. The time counts
 * from its last change, so that all nodes agree on it, whenever they learn of the leave.
 */
uint64_t sl_log_grace_ns(const struct sl_engine *e, const struct sl_log *log);

/*
 * The keys of a member end with its run, so only the last changes of a departed one are repaired.
 */
static inline bool sl_log_is_repaired(const struct sl_engine *e, const struct sl_log *log)
{
    return sl_log_is_writer_live(e, log) || sl_log_grace_ns(e, log) > 0;
}

/* Make the log's newest version visible to anti-entropy. */
void sl_log_publish_head(struct sl_engine *e, const struct sl_log *log);

__END_DECLS
