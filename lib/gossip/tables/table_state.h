/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State of the tables; README.md explains the design. Engine thread only, except where noted. */
#include "lib/gossip/log/stream.h"
#include "lib/gossip/tables/contents.h"
#include "lib/host/kv_state.h"
#include "lib/host/tables.h"
#include "lib/wire/table_record.h"

__BEGIN_DECLS

/* What happens to this node's copy. */
enum sl_table_role {
    SL_TABLE_DETACHED,  /* it has no source, but still accepts ranges from the last one */
    SL_TABLE_FOLLOWING, /* it requests the log of pass.source_id */
    SL_TABLE_SEALING,   /* it appends its absent entries, in order to become a source */
    SL_TABLE_SOURCE,    /* its log only grows, so others can follow it */
};

enum sl_term_state {
    SL_TERM_CLOSED,
    SL_TERM_OPEN,
    SL_TERM_CLOSING, /* the lease has ended, but writes may still be on their way to the engine */
};

/* Measures how long a copy lacks changes, by timing one version at a time. */
struct sl_lag {
    uint64_t version; /* 0 if the copy lacks nothing */
    uint64_t since_ns;
};

/* A source's view of another candidate (source.h). */
struct sl_follower {
    uint64_t id;
    uint32_t pass;   /* 0 if it does not follow this node */
    uint8_t flags;   /* enum sl_follow_flag */
    uint64_t queued; /* the version up to which its stream has the log */
    uint64_t acknowledged;
    uint64_t heard_ns;
    struct sl_lag lag;
};

/* One reading of a source's log (standby.h). */
struct sl_pass {
    uint64_t source_id;
    uint32_t number; /* 0 while the entries after `position` are being marked as absent */
    uint32_t run;    /* the source's, or 0 until its first range arrives */
    uint64_t position;
    struct sl_rank rank; /* the source's latest, and its digest at that version */
    uint64_t digest;
    struct sl_early_ranges early;
    bool has_matched, lacks_space;
    uint32_t stalls;      /* requests since `position` last advanced */
    uint64_t request_ns;  /* when to ask the source to send again */
    uint64_t progress_ns; /* when `position` last advanced */
};

struct sl_table {
    struct sl_contents contents; /* must be first */
    uint32_t index;              /* in sl_tables.all */
    uint32_t self, candidate_count;
    const struct sl_owner_group *group;
    const struct sl_owner_report *report; /* the group's, which the lease module maintains */
    uint64_t silence_ns; /* a peer that says nothing for this long counts as absent */
    struct sl_timer timer;

    enum sl_table_role role;
    /* That of the source when the digests last matched, or of this node's own log. */
    struct sl_rank rank;
    uint64_t base; /* the log is known to be intact up to this version */

    /* As the owner. */
    enum sl_term_state term_state;
    uint32_t term;
    uint64_t term_ns;       /* when the term entered its state */
    uint64_t pending_epoch; /* of its takeover; 0 once the copy has matched another source */
    uint64_t written_ns;
    uint32_t sweep_slot; /* progress of the search for expired keys */
    uint64_t sweep_ns;

    /* As a source. */
    uint32_t run;
    uint64_t unqueued_bytes;
    struct sl_follower followers[SL_OWNER_CANDIDATES_MAX]; /* by candidate */

    /* As a standby. */
    struct sl_pass pass;
    enum sl_copy_state state;
    uint32_t verified_run; /* the run that the copy last matched */
    uint32_t mismatches;   /* passes in a row that ended with another digest */
    uint64_t rescan_ns;    /* the earliest time for the next of those */
    uint64_t heard_ns;     /* when the copy's state was last known */
    struct sl_lag lag;
    uint64_t acknowledged_ns, acknowledge_ns; /* the last FOLLOW, and the next one or 0 */
    bool was_verified;                        /* at any time since this node started */

    struct sl_table_status status; /* any thread may load its fields */
};

struct sl_tables {
    uint32_t count;
    struct sl_table *all;
    /* Called when a copy's state changes. It must only arm a timer. */
    void (*copy_changed)(struct sl_engine *e);
    sl_flush_writes_fn flush_writes; /* may be NULL */
    void *flush_context;
    uint64_t stats_ns; /* when to update the engine's metrics again */
};

/* Entries per part of a long task, which pauses for SL_LOG_PAUSE_NS between parts. */
#define SL_TABLE_STEP_ENTRIES 128u

/* A copy that has lacked a change for this long is behind. */
#define SL_TABLE_BEHIND_NS SL_SECOND_NS

/* How often a standby and its source exchange a record if nothing changes. */
#define SL_TABLE_IDLE_NS (500 * SL_MILLISECOND_NS)

/* A version far beyond any clock would leave no higher ones for later owners. */
static inline bool sl_table_is_plausible_version(const struct sl_engine *e, uint64_t version)
{
    return version <= sl_engine_wall_us(e) + 4 * SL_ITEM_AHEAD_US;
}

/* Return true if another node may have changed the table unnoticed. */
static inline bool sl_table_is_out_of_touch(const struct sl_engine *e, const struct sl_table *table)
{
    return e->now_ns - table->heard_ns >= table->silence_ns;
}

static inline void sl_table_schedule(struct sl_engine *e, struct sl_table *table, uint64_t delay_ns)
{
    sl_logs_expedite(e, &table->timer, e->now_ns + delay_ns);
}

static inline void sl_table_publish(uint64_t *status_field, uint64_t value)
{
    __atomic_store_n(status_field, value, __ATOMIC_RELEASE);
}

static inline void sl_table_publish_copy(struct sl_table_copy *copy, enum sl_copy_state state,
                                         uint64_t acknowledged, uint64_t lag_ns)
{
    sl_table_publish(&copy->state, state);
    sl_table_publish(&copy->acknowledged, acknowledged);
    sl_table_publish(&copy->lag_ns, lag_ns);
}

/* Record that a copy has the log up to one version, and that the log has reached another. */
static inline void sl_lag_update(struct sl_lag *lag, uint64_t now_ns, uint64_t acknowledged,
                                 uint64_t newest)
{
    if (acknowledged >= lag->version)
        *lag = (struct sl_lag){acknowledged < newest ? newest : 0, now_ns};
}

static inline uint64_t sl_lag_ns(const struct sl_lag *lag, uint64_t now_ns)
{
    return lag->version != 0 ? now_ns - lag->since_ns : 0;
}

/* Return the state of a copy about which something recent is known. */
static inline enum sl_copy_state sl_copy_classify(uint8_t follow_flags, uint64_t lag_ns)
{
    if (follow_flags & SL_FOLLOW_NO_SPACE)
        return SL_COPY_NO_SPACE;
    if (follow_flags & SL_FOLLOW_INCOMPLETE)
        return SL_COPY_INCOMPLETE;
    return lag_ns > SL_TABLE_BEHIND_NS ? SL_COPY_BEHIND : SL_COPY_VERIFIED;
}

__END_DECLS
