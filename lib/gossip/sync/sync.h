/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sync sessions make two nodes' stores of one kind equal. A node starts them to join, or because
 * its hash and another's stayed unequal. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/base/timers.h"
#include "lib/gossip/sync/spans.h"
#include "lib/store/table/kind.h"
#include "lib/wire/digest.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_sync;

/* Exchanges at once in one session, by the size of the store; powers of two. */
#define SL_PULLS_MIN 8
#define SL_PULLS_MAX 128

#define SL_FOLLOW_BITS 4 /* a bucket that differs is compared in 2^4 parts */

enum sl_pull_kind {
    SL_PULL_FREE = 0,
    SL_PULL_OPENING, /* digests of the whole view */
    SL_PULL_FOLLOW,  /* digests of parts that differ */
    SL_PULL_WALK_OPENING,
    SL_PULL_WALK, /* the members of a range */
    SL_PULL_SPAN, /* other state: all that differs in a span of ids */
};

/* One exchange of a session: a request, its answer, and the turns that follow. */
struct sl_pull {
    struct sl_timer timer;
    enum sl_pull_kind kind;
    uint32_t number; /* on the wire; its low bits are this pull's index */
    uint64_t first_id, last_id;
    struct sl_span span;
    struct sl_endpoint to;
    uint32_t zone;        /* the zone of `to` (pmtu.h) */
    uint32_t asked_bytes; /* length of the last request's frame */
    uint32_t most_bytes;  /* longest frame of this exchange, either way */
    uint64_t asked_ns;
    uint32_t failures;
    uint32_t turns;
    bool waits_to_ask; /* it waits for the byte cap, or after a missing answer; nothing is under way
                        */
};

struct sl_walk {
    bool active; /* ranges are left to request */
    bool opened; /* the first answer has come */
    bool wrapped;
    uint64_t begin_id;
    uint64_t next_id, last_id; /* the rest of this lap */
    uint32_t range_members;
};

/* What a row of sessions is about. Constant. */
struct sl_sync_subject {
    enum sl_store_kind kind;
    enum sl_frame_type answer; /* the type of a frame that asks for nothing more */
    /* The row is over. is_done: the stores agree, apart from churn; false: nobody answered. */
    void (*ended)(struct sl_engine *e, struct sl_sync *sync, bool is_done);
};

struct sl_mismatch {
    uint64_t peer_id; /* the last member with another hash; 0 = none */
    uint64_t since_ns;
    uint64_t wait_ns; /* jittered, so that nodes do not all repair at once */
    uint64_t seen_ns;
    /* Number of latest rows that brought nothing; each doubles the wait. Always 0 for members. */
    uint32_t futile;
    uint64_t own_hash; /* of this store, when the latest row ended */
};

/* The peer of an exchange. */
struct sl_sync_peer {
    struct sl_endpoint endpoint; /* port 0: none */
    uint32_t zone;               /* index of its zone (pmtu.h) */
};

#define SL_SYNC_UNEQUAL 4 /* a power of two */

/* Sessions in a row, each with one other member. */
struct sl_sync {
    const struct sl_sync_subject *subject;
    struct sl_mismatch mismatch; /* the difference that starts the next row */
    /* Only for other state than members: the latest peers in this row whose hash differed. They
     * have items that this node lacks, or the reverse. */
    struct sl_sync_peer unequal[SL_SYNC_UNEQUAL];
    uint32_t unequal_count; /* all that were noted, also overwritten ones */
    struct sl_timer timer;  /* ends a session that lasts too long, or begins the next */
    bool active;
    bool joining;
    bool failed;             /* an answer is missing, or records did not fit */
    bool has_settled;        /* this session's member has its view */
    bool is_quiet;           /* the last session brought little */
    bool is_known;           /* the last answer showed that this node is validated to its sender */
    uint32_t window;         /* exchanges at once; see sl_sync_fill_window() */
    uint64_t slowest_ns;     /* time of the slowest answer so far */
    uint32_t sessions;       /* sessions in this row so far */
    uint32_t agreed;         /* number of the latest sessions in a row that brought few changes */
    uint32_t learned_first;  /* changes of the store by syncs, before this row */
    uint32_t learned_before; /* changes of the store by syncs, before this session */
    uint32_t records_sent;   /* in this session */
    uint32_t their_count;    /* live items in the other store */
    uint64_t salt;
    struct sl_endpoint peer; /* the other side of this session */
    uint32_t peer_zone;
    uint8_t differs[(1 << SL_DIGEST_BITS_MAX) / 8]; /* parts that no exchange compares yet */
    uint32_t part_bits, next_part;                  /* there are 2^part_bits parts; 0: none */
    struct sl_walk walk;
    struct sl_spans spans;
    struct sl_pull *pulls;
    uint32_t pull_count;
};

/* The most exchanges at once for a store of this many items. */
uint32_t sl_sync_pulls_for(uint32_t items);

/** Return whether a frame of any type is the reply that a join or a sync session is waiting for. */
bool sl_sync_is_reply(const struct sl_engine *e, const struct sl_input *input);

/* Does this SYNC (of members) answer an open request of this node? */
bool sl_sync_is_asked(const struct sl_engine *e, const struct sl_input *input);
/* Does it come from the very member that was asked? No other node can forge it, because only that
 * member knows the request. A member that lies from its own address is only one accuser. */
bool sl_sync_is_by_asked(const struct sl_engine *e, const struct sl_input *input);
/* Handles a SYNC or a STATE. */
void sl_sync_answer(struct sl_engine *e, const struct sl_input *input);
/* index: the kind of store, times SL_PULLS_MAX, plus the exchange. */
void sl_sync_fire(struct sl_engine *e, uint32_t index);
void sl_sync_session_fire(struct sl_engine *e, uint32_t kind);
/* Begins an exchange with the session's other side; a joiner's range walk uses any member. */
void sl_sync_open(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull,
                  enum sl_pull_kind kind, uint64_t first_id, uint64_t last_id);

__END_DECLS
