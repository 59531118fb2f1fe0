/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * State and helpers shared by all engine components: the clock, the view, and frame transmission.
 * Engine thread only, except where noted.
 */
#include <stdint.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/meter.h"
#include "lib/base/random.h"
#include "lib/base/timers.h"
#include "lib/gossip/node/addr_limiter.h"
#include "lib/gossip/node/budget.h"
#include "lib/gossip/node/evidence.h"
#include "lib/gossip/node/health.h"
#include "lib/gossip/node/join_state.h"
#include "lib/gossip/node/module.h"
#include "lib/gossip/node/overlay.h"
#include "lib/gossip/node/peer_select.h"
#include "lib/gossip/node/peers.h"
#include "lib/gossip/node/pending_state.h"
#include "lib/gossip/node/plane_state.h"
#include "lib/gossip/node/pmtu.h"
#include "lib/gossip/node/up_events.h"
#include "lib/gossip/node/work.h"
#include "lib/gossip/node/zones.h"
#include "lib/host/config.h"
#include "lib/host/engine.h"
#include "lib/host/host.h"
#include "lib/host/kv_state.h"
#include "lib/host/service.h"
#include "lib/host/slices.h"
#include "lib/host/watches.h"
#include "lib/host/word.h"
#include "lib/store/view/published.h"
#include "lib/store/view/view.h"
#include "lib/wire/input.h"
#include "lib/wire/record.h"

__BEGIN_DECLS

/*
 * Flag in sl_engine.services, whose entries are otherwise enum sl_service values. It is set while
 * the state comes only from the member's ALIVE record, which says not serving or unhealthy, and no
 * service key confirms it.
 */
#define SL_SERVICE_BY_CLAIM 0x08

/* Whether running peers refuse this node's signing key, or its lack of one. */
enum sl_rejection {
    SL_REJECTION_NONE,
    SL_REJECTION_SUSPECTED, /* refusals have arrived, but too few or too briefly */
    SL_REJECTION_CONFIRMED,
};

/* Shared engine state. Each component declares its private state in its *_state.h. */
struct sl_engine {
    struct sl_config config;
    struct sl_host host;
    struct sl_cluster cluster;
    struct sl_random random;
    uint64_t now_ns;
    uint64_t started_ns;
    struct sl_gossip_state *gossip;
    struct sl_member_state *member;
    struct sl_detect_state *detect;
    struct sl_sync_state *sync;
    struct sl_logs *logs;     /* NULL if key-value state is disabled */
    struct sl_tables *tables; /* NULL if this node is no candidate of a group with a table */
    struct sl_rate_limiter bulk_limiters[SL_BULK_DIRECTIONS];  /* for both (bulk/rate.h) */
    struct sl_rate_limiter table_limiters[SL_BULK_DIRECTIONS]; /* the tables' share of those */
    struct sl_rate_limiter report_limiter; /* the share of the tables' reports */
    struct sl_messages *messages;
    struct sl_leave *leave;
    struct sl_limit_stats *limits;
    struct sl_signing_change *signing_change;
    enum sl_join_state join_state; /* changed only by sl_join_transition() */
    enum sl_phase phase;           /* the summary of join_state that hosts see */
    bool is_seed;                  /* this node's address is in the seed list */
    bool had_peers;                /* an earlier run had peers, even if all have left since */
    bool has_key_mismatch;         /* see sync/key_mismatch.h */
    enum sl_rejection rejection;   /* other threads load it relaxed */

    struct sl_evidence evidence;
    uint64_t self_id, self_word;
    uint32_t self_slot;
    struct sl_view *view;
    const struct sl_store *stores[SL_STORE_KINDS]; /* NULL for kinds that are disabled */
    /* Records that could not be stored since the last sync run. */
    uint32_t refused[SL_STORE_KINDS];
    uint32_t learned[SL_STORE_KINDS]; /* total changes learned through anti-entropy */
    uint8_t *services; /* enum sl_service per member slot; other threads load it relaxed */
    bool *is_expired;  /* per slot: certificate is invalid; NULL without certificates */
    struct sl_pending pending;
    struct sl_kv kv;           /* zeros if key-value state is disabled */
    struct sl_watches watches; /* kv subscriptions */
#define SL_MODULE_STATE(name, state) struct sl_##state *state;
    SL_MODULES(SL_MODULE_STATE)
    struct sl_planes *planes; /* NULL on a single-plane node */
    bool has_crash_notice;    /* the host has enabled crash notices */
    bool is_revoked;          /* a policy record has revoked this node */
    bool is_drained;          /* this node drains because its policy is stale */
    uint64_t wall_us;         /* Unix time at which now_ns was 0 */
    bool has_changed;    /* a member changed, so sl_engine_step() must increment `generation` */
    uint64_t generation; /* counts changes to members; read by other threads */
    /* change counters per member ID range; NULL unless the host uses them */
    struct sl_slices *slices;

    struct sl_check_results checks; /* this node's failed health checks */
    bool is_service_key_stale;      /* SL_SERVICE_KEY must be rewritten */
    /*
     * When the maintenance window and the drain that were announced end: 0 if there is none, and
     * UINT64_MAX for never. Other threads read them, and is_drained.
     */
    uint64_t window_end_ns, drain_end_ns;

    /* Workers read this for every frame, so it is aligned to avoid false sharing. */
    struct sl_fast fast __attribute__((aligned(SL_CACHE_LINE)));

    struct sl_timers timers __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_peers peers;
    struct sl_zones zones;
    struct sl_up_events up;
    struct sl_health health;
    struct sl_pmtu *pmtu; /* path MTU state, indexed by zone */
    struct sl_responders responders;
    struct sl_addr_limiter addr_limiter;
    struct sl_timer join_timer;             /* drives the current join state */
    uint64_t resumed_ns, stall_duration_ns; /* end and duration of the last local stall */
    /* Until backlog_until_ns, a received frame may have been queued for up to backlog_age_ns. */
    uint64_t backlog_until_ns, backlog_age_ns;
    /* Estimated time by which all members will have validated this node's address. */
    uint64_t validated_ns;

    struct sl_meter meter;         /* total RX and TX bytes, including the workers' */
    struct sl_meter served_meter;  /* unvalidated worker traffic; not in `meter` */
    struct sl_meter rumor_meter;   /* part of `meter`: gossiped and piggybacked rumors */
    struct sl_meter kv_meter;      /* part of `meter`: kv and event gossip */
    struct sl_meter log_meter;     /* part of `meter`: entries of change logs, sent and received */
    struct sl_meter policy_meter;  /* part of `meter`: policy gossip */
    struct sl_meter repair_meter;  /* part of `meter`: item store sync requests */
    struct sl_meter message_meter; /* part of `meter`: probes of message recipients */
    struct sl_meter ping_meter;    /* part of `meter`: own PINGs */
    struct sl_meter unpaced_ack_meter; /* estimate of the ACKs to PINGs that are not routine */
    struct sl_meter
        reply_meters[SL_CLASS_COUNT];  /* part of `meter`: replies to validated members */
    struct sl_meter excess_meter;      /* part of `meter`: replies beyond their members' shares */
    struct sl_cpu_budget reply_budget; /* those shares; its total is not enforced */
    struct sl_meter unvalidated_meter; /* part of `meter`: replies to unvalidated senders */
    uint32_t replied_bytes;            /* reply bytes sent for the current unvalidated frame */

    const struct sl_counters *lanes[SL_WORKERS_MAX]; /* written by the workers; load relaxed */
    uint32_t lane_count;

    struct sl_counters counters;
    struct sl_engine_stats stats;
    struct sl_cpu_budget work[SL_WORK_CLASSES];
    struct sl_overlay overlay;
};

/*
 * Generate a nonzero request number for entry `index` of a table with `entries` (a power of two)
 * entries. The low bits hold the index, for matching the reply. The high bits are a random nonce,
 * so a reply that echoes them validates its source address.
 */
static inline uint32_t sl_generate_request_number(struct sl_random *random, uint32_t entries,
                                                  uint32_t index)
{
    uint32_t high;
    do {
        high = (uint32_t)(sl_random_next(random) >> 32) * entries;
    } while (high == 0);
    return high + index;
}

/* Increment a statistic that other threads may read. */
#define SL_STAT(engine, name) sl_counter_add(&(engine)->stats.name, 1)

/* Return the sum of one fast-path counter over all workers. */
#define SL_LANE_TOTAL(engine, field) \
    sl_engine_sum_lane_counter(engine, offsetof(struct sl_counters, field))
uint64_t sl_engine_sum_lane_counter(const struct sl_engine *e, size_t offset);

/* Mark the ID range (slice) that contains member `id` as changed, or all ranges if `id` is 0. */
void sl_engine_mark_slice_changed(struct sl_engine *e, uint64_t id);

/* Flag a change to a member, such as its tags or paths. An `id` of 0 stands for all members. */
static inline void sl_engine_mark_changed(struct sl_engine *e, uint64_t id)
{
    e->has_changed = true;
    sl_engine_mark_slice_changed(e, id);
}

/*
 * Queue a member whose up/down state or address may have changed for reevaluation. SL_SLOT_NONE
 * queues all members.
 */
void sl_engine_mark_member_dirty(struct sl_engine *e, uint32_t slot);

/*
 * Allocate a buffer, write the frame header, and set *length_bytes to the offset of the first
 * record. Return false if no buffer is available or a revoked node may not send this type. GOSSIP
 * and PULL frames get a timestamp instead of `probe`.
 */
bool sl_engine_alloc_frame(struct sl_engine *e, enum sl_frame_type type, uint32_t probe,
                           struct sl_buffer *buffer, uint32_t *length_bytes);
/* Send an unsolicited frame. Use sl_engine_send_reply() for replies. */
void sl_engine_send(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                    enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count);
/* Send a frame to one member. See struct sl_host for the meaning of to_id. */
void sl_engine_send_to_member(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                              enum sl_class traffic, const struct sl_endpoint *to, uint64_t to_id);
/** Like sl_engine_send_to_member(), for traffic that is exempt from the bandwidth limit. */
void sl_engine_send_unmetered(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                              enum sl_class traffic, const struct sl_endpoint *to, uint64_t to_id);
/* Return true if the frame's source is a validated address of its sender. */
bool sl_engine_is_source_validated(const struct sl_engine *e, const struct sl_input *input);
/*
 * Return the maximum size of a reply to `input`, or 0 if the budget allows none. To prevent
 * amplification, an unvalidated source gets no more bytes than it sent.
 */
uint32_t sl_engine_max_reply_bytes(struct sl_engine *e, const struct sl_input *input,
                                   enum sl_class traffic);
/* Send a reply of at most sl_engine_max_reply_bytes() to the source of `input`. */
void sl_engine_send_reply(struct sl_engine *e, const struct sl_input *input,
                          struct sl_buffer *buffer, uint32_t length_bytes, enum sl_class traffic,
                          uint64_t to_id);
void sl_engine_count_drop(struct sl_engine *e, enum sl_drop reason);
void sl_engine_publish_phase(struct sl_engine *e);
/* Publish the number of recent view changes and the joining flag, for use in frame headers. */
void sl_engine_publish_recent_changes(struct sl_engine *e, uint32_t changes);
/*
 * Return the member's preferred address, with port 0 if none is usable. If the member is validated,
 * so is this address.
 */
struct sl_endpoint sl_engine_member_endpoint(const struct sl_engine *e, uint32_t slot);
/* Return the member's address in a plane, with port 0 if none is usable. */
struct sl_endpoint sl_engine_member_plane_endpoint(const struct sl_engine *e, uint32_t slot,
                                                   uint32_t plane);
/* Return true if the member has this IP address in the plane of `at`. The port is ignored. */
bool sl_engine_member_has_address(const struct sl_engine *e, uint32_t slot,
                                  const struct sl_endpoint *at);
/* Return true if this is the member's address and a reply has validated it. */
bool sl_engine_is_address_validated(const struct sl_engine *e, uint32_t slot,
                                    const struct sl_endpoint *at);
/* Return true if the member's ALIVE record has an extension field of this type. */
bool sl_member_has_field(const struct sl_engine *e, uint32_t slot, uint8_t type);
/* Hash a zone name to its ID. The default zone has ID 0. Safe on any thread. */
uint64_t sl_engine_zone_id(const struct sl_engine *e, const char *zone, size_t zone_bytes);
/* Add a live member to the peer list and its zone, or update its zone. Ignore revoked members. */
void sl_engine_add_peer(struct sl_engine *e, uint32_t slot);
/* Remove a member from the peer list and its zone, and reset its path state. */
void sl_engine_remove_peer(struct sl_engine *e, uint32_t slot);
/* Return the index of the named zone, adding the zone if necessary. */
uint32_t sl_engine_intern_zone(struct sl_engine *e, const char *zone, uint8_t zone_bytes);
/* Return the Unix time in microseconds. */
static inline uint64_t sl_engine_wall_us(const struct sl_engine *e)
{
    return e->wall_us + e->now_ns / 1000;
}

/* Return the timestamp for outgoing frames: Unix time modulo 2^32. */
static inline uint32_t sl_engine_timestamp_s(const struct sl_engine *e)
{
    return (uint32_t)(sl_engine_wall_us(e) / SL_SECOND_US);
}
/** Return an upper bound on how long a stall has delayed the current frame, or 0 without one. */
static inline uint64_t sl_engine_max_queue_delay_ns(const struct sl_engine *e)
{
    return e->now_ns < e->backlog_until_ns ? e->backlog_age_ns : 0;
}
/*
 * Return true just after a stall, when the RX queue holds old requests for items and their retries.
 * Serving them all would exceed the requesters' bandwidth limits, so wait for fresh retries.
 */
static inline bool sl_engine_is_draining_backlog(const struct sl_engine *e)
{
    const uint64_t round_ns = e->config.gossip_interval_ns;
    return e->stall_duration_ns > round_ns && e->now_ns - e->resumed_ns < round_ns / 2;
}

/*
 * Return true if revocation restricts this node to fetching policy records. A joining node is not
 * restricted: it may have been reinstated, and needs peers to find out.
 */
static inline bool sl_engine_is_restricted_by_revocation(const struct sl_engine *e)
{
    return e->is_revoked && e->phase != SL_PHASE_JOINING;
}

/* Return true if the member is revoked. Safe on any thread. */
static inline bool sl_engine_id_is_revoked(const struct sl_engine *e, uint64_t id)
{
    const struct sl_denied *denied = __atomic_load_n(&e->fast.denied, __ATOMIC_ACQUIRE);
    return denied != NULL && sl_denied_contains_id(denied, id);
}
static inline bool sl_engine_slot_is_revoked(const struct sl_engine *e, uint32_t slot)
{
    return e->fast.denied != NULL && sl_engine_id_is_revoked(e, sl_view_slot_id(e->view, slot));
}
/**
 * Return true if a member is excluded because its certificate has expired or is not valid yet. Safe
 * on any thread.
 */
static inline bool sl_engine_slot_is_cert_expired(const struct sl_engine *e, uint32_t slot)
{
    return e->is_expired != NULL && slot != SL_SLOT_NONE &&
           __atomic_load_n(&e->is_expired[slot], __ATOMIC_RELAXED);
}
static inline bool sl_engine_id_is_cert_expired(const struct sl_engine *e, uint64_t id)
{
    return e->is_expired != NULL &&
           sl_engine_slot_is_cert_expired(e, sl_view_find(e->view, id, NULL));
}
/* Return true if the member is revoked or expired. Safe on any thread. */
static inline bool sl_engine_id_is_excluded(const struct sl_engine *e, uint64_t id)
{
    return sl_engine_id_is_revoked(e, id) || sl_engine_id_is_cert_expired(e, id);
}
/*
 * Return true if the member is exempt from failure detection. That applies if it is revoked or in
 * maintenance, or if it is not serving and the service key that would give the reason is still
 * awaited.
 */
bool sl_engine_is_exempt_from_suspicion(const struct sl_engine *e, uint32_t slot);
/* Returns the duration plus or minus up to 1/8, so that nodes do not act at the same time. */
uint64_t sl_engine_jitter(struct sl_engine *e, uint64_t duration_ns);

__END_DECLS
