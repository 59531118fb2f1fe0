/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Anti-entropy. A session reconciles one store with a peer's, using several parallel exchanges
 * (struct sl_exchange) that each cover an ID range. A sync run is a series of sessions, started by
 * a join or a persistent hash mismatch. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/base/timers.h"
#include "lib/gossip/sync/spans.h"
#include "lib/store/table/kind.h"
#include "lib/wire/digest.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_sync;

/* Bounds on the parallel exchanges per session, which scale with store size. Powers of two. */
#define SL_EXCHANGES_MIN 8
#define SL_EXCHANGES_MAX 128

#define SL_FOLLOW_BITS 4 /* a bucket that differs is compared in 2^4 parts */

enum sl_exchange_kind {
    SL_EXCHANGE_FREE = 0,
    SL_EXCHANGE_OPENING, /* compares digests of the whole view */
    SL_EXCHANGE_FOLLOW,  /* compares finer digests of the ID ranges that differ */
    SL_EXCHANGE_WALK_OPENING,
    SL_EXCHANGE_WALK, /* compares the members of one ID range individually */
    SL_EXCHANGE_SPAN, /* compares one ID range of a kv, event, or policy store */
};

/* One exchange: a request, its reply, and any follow-up round trips. */
struct sl_exchange {
    struct sl_timer timer;
    enum sl_exchange_kind kind;
    uint32_t number; /* request number; its low bits are this exchange's index */
    uint64_t first_id, last_id;
    struct sl_span span;
    struct sl_endpoint to;
    uint32_t zone;          /* the zone of `to` (pmtu.h) */
    uint32_t request_bytes; /* length of the last request's frame */
    uint32_t max_bytes;     /* frame size limit in both directions */
    uint64_t requested_ns;
    uint32_t failures;
    uint32_t round_trips;
    bool is_send_pending; /* no request is in flight: waiting for budget or a retry */
};

struct sl_walk {
    bool active; /* some ID ranges have not been requested yet */
    bool opened; /* the size of the peer's store is known */
    bool wrapped;
    uint64_t begin_id;
    uint64_t next_id, last_id; /* range left before the walk wraps or ends */
    uint32_t range_members;
};

/* Constant per-store parameters of a sync run. */
struct sl_sync_subject {
    enum sl_store_kind kind;
    enum sl_frame_type reply_type; /* frame type that expects no further reply */
    /* Called when the run ends. is_done is false if it ended for lack of a responsive peer. */
    void (*ended)(struct sl_engine *e, struct sl_sync *sync, bool is_done);
};

struct sl_mismatch {
    uint64_t peer_id;      /* last member with a different hash, or 0 */
    uint64_t last_peer_id; /* member with which the last run began, if it was chosen for its hash */
    uint64_t since_ns;
    uint64_t wait_ns; /* delay before a sync run; jittered so that nodes do not start together */
    uint64_t seen_ns;
    /* Consecutive runs without progress, each of which doubles the wait. Item stores only. */
    uint32_t runs_without_progress;
    uint64_t own_hash; /* local store hash at the end of the last run */
};

/* The peer of an exchange. */
struct sl_sync_peer {
    struct sl_endpoint endpoint; /* port 0 if unset */
    uint32_t zone;               /* index of its zone (pmtu.h) */
};

#define SL_SYNC_UNEQUAL 4 /* size of sl_sync.unequal; a power of two */

/* State of a sync run. */
struct sl_sync {
    const struct sl_sync_subject *subject;
    struct sl_mismatch mismatch; /* trigger for the next run */
    /* Item stores only: ring of peers whose hash differed during this run. */
    struct sl_sync_peer unequal[SL_SYNC_UNEQUAL];
    uint32_t unequal_count; /* total added, including overwritten entries */
    struct sl_timer timer;  /* session timeout, or start of the next session */
    bool active;
    bool joining;
    bool failed;               /* a reply was lost, or records did not fit */
    bool is_peer_established;  /* the session's peer already has a complete view */
    bool is_quiet;             /* the last session succeeded with few changes */
    bool is_validated_by_peer; /* peers appear to have validated this node */
    uint32_t window;           /* parallel exchanges; see sl_sync_fill_window() */
    uint64_t slowest_ns;       /* highest reply latency in this run */
    uint32_t sessions;         /* sessions started in this run */
    uint32_t agreed;           /* consecutive sessions with few changes */
    uint32_t learned_first;    /* sl_engine.learned at the start of this run */
    uint32_t learned_before;   /* sl_engine.learned at the start of this session */
    uint32_t records_sent;     /* records sent to peers in this session */
    uint32_t their_count;      /* live items in the peer's store */
    uint64_t salt;
    struct sl_endpoint peer;
    uint32_t peer_zone;
    uint8_t differs[(1 << SL_DIGEST_BITS_MAX) / 8]; /* bitmap of differing parts to follow up */
    /*
     * `differs` splits the ID space into 2^part_bits parts, and is unused if part_bits is 0.
     * next_part is the next part to examine.
     */
    uint32_t part_bits, next_part;
    struct sl_walk walk;
    struct sl_spans spans;
    struct sl_exchange *pulls;
    uint32_t exchange_count;
};

/* Return the maximum number of parallel exchanges for a store of this size. */
uint32_t sl_sync_max_exchanges(uint32_t items);

/** Return whether a frame of any type is the reply that a join or a sync session is waiting for. */
bool sl_sync_is_reply(const struct sl_engine *e, const struct sl_input *input);

/*
 * Return true if this SYNC replies to a join query, sl_admission_request_claim(), or a membership
 * exchange.
 */
bool sl_sync_is_solicited(const struct sl_engine *e, const struct sl_input *input);
/*
 * Return true if the reply's sender is the member to which the exchange's request went. Only that
 * member knows the nonce, so this authenticates its accusations.
 */
bool sl_sync_is_from_peer(const struct sl_engine *e, const struct sl_input *input);
/* Handle a SYNC or STATE frame. */
void sl_sync_handle_reply(struct sl_engine *e, const struct sl_input *input);
/*
 * Handle an exchange's timer. `index` is the store kind * SL_EXCHANGES_MAX + the exchange's index.
 */
void sl_sync_handle_exchange_timer(struct sl_engine *e, uint32_t index);
void sl_sync_handle_session_timer(struct sl_engine *e, uint32_t kind);
/* Start an exchange with the session's peer, or with a random member during a bulk transfer. */
void sl_sync_start_exchange(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange,
                            enum sl_exchange_kind kind, uint64_t first_id, uint64_t last_id);

__END_DECLS
