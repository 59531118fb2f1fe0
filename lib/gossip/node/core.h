/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The part of the engine that all its rooms share: time, own word, view, sending of frames. One
 * thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/config.h"
#include "lib/api/engine.h"
#include "lib/api/host.h"
#include "lib/api/service.h"
#include "lib/api/slices.h"
#include "lib/api/watches.h"
#include "lib/api/word.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/meter.h"
#include "lib/base/random.h"
#include "lib/base/timers.h"
#include "lib/gossip/node/budget.h"
#include "lib/gossip/node/choice.h"
#include "lib/gossip/node/evidence.h"
#include "lib/gossip/node/health.h"
#include "lib/gossip/node/module.h"
#include "lib/gossip/node/peers.h"
#include "lib/gossip/node/pending_state.h"
#include "lib/gossip/node/plane_state.h"
#include "lib/gossip/node/pmtu.h"
#include "lib/gossip/node/silent_addresses.h"
#include "lib/gossip/node/up_events.h"
#include "lib/gossip/node/work.h"
#include "lib/gossip/node/zones.h"
#include "lib/store/view/published.h"
#include "lib/store/view/view.h"
#include "lib/wire/input.h"
#include "lib/wire/record.h"

__BEGIN_DECLS

/* An entry of the engine's `services` is an enum sl_service. It has this bit, too, while the
 * member's claim says that it does not serve, and no key says why. */
#define SL_SERVICE_BY_CLAIM 0x08

/* The head of an engine, which all rooms use. Each room's own state is in its *_state.h. */
struct sl_engine {
    struct sl_config config;
    struct sl_host host;
    struct sl_cluster cluster;
    struct sl_random random;
    uint64_t now_ns;
    uint64_t started_ns;
    struct sl_gossip_state *spread;
    struct sl_member_state *member;
    struct sl_detect_state *detect;
    struct sl_sync_state *sync;
    struct sl_leave *leave;
    struct sl_signing_change *signing_change;
    enum sl_phase phase;
    bool is_seed;      /* this node's address is among the seeds, so joiners ask it */
    bool name_is_free; /* no other node has this name, so this node's claim may be spread */
    bool has_view;     /* this node joins, and lacks only other state than the view */

    struct sl_evidence evidence;
    uint64_t self_id, self_word;
    uint32_t self_slot;
    struct sl_view *view;
    const struct sl_store
        *stores[SL_STORE_KINDS]; /* the view's store, then those of items that belong to members
                                    (lib/gossip/items/); NULL: none of this kind */
    uint32_t refused[SL_STORE_KINDS]; /* per store: records without room since the last row */
    uint32_t learned[SL_STORE_KINDS]; /* per store: changes by syncs since the start; its merge
                                         counts them */
    uint8_t *services;                /* by member slot. Other threads load relaxed */
    bool *is_expired;                 /* likewise; NULL without certificates */
    struct sl_pending pending;
    struct sl_watches watches; /* subscribers of soft state */
#define SL_MODULE_STATE(name, state) struct sl_##state *state;
    SL_MODULES(SL_MODULE_STATE)
    struct sl_planes *planes; /* NULL: this node has one plane */
    bool is_revoked;          /* this node is revoked, so it only receives, and asks for facts */
    bool is_drained;          /* it announced DRAINING because its facts were too old */
    uint64_t wall_us;         /* microseconds since 1970 when the engine's clock was 0 */
    bool has_changed;         /* `generation` is to rise */
    uint64_t generation;      /* sl_engine_generation(); others load it */
    struct sl_slices *slices; /* NULL: the host wants none */

    char failed_checks[SL_FAILED_CHECKS_SIZE]; /* of this node */
    bool is_service_key_stale;                 /* the key does not reflect failed_checks yet */

    /* Workers read it for each frame, so it shares no cache line with what each step writes. */
    struct sl_fast fast __attribute__((aligned(SL_CACHE_LINE)));

    struct sl_timers timers __attribute__((aligned(SL_CACHE_LINE)));
    struct sl_peers peers;
    struct sl_zones zones;
    struct sl_up_events up;
    struct sl_health health;
    struct sl_pmtu *pmtu; /* to each zone, by its index */
    struct sl_responders responders;
    struct sl_silent_addresses silent;
    struct sl_timer join_timer; /* asks the seeds */
    uint64_t resumed_ns,
        stood_ns; /* when this node last resumed after a stall, and how long that stall was */
    /* Until backlog_until_ns, a received frame may have been queued for up to backlog_age_ns. */
    uint64_t backlog_until_ns, backlog_age_ns;
    /* From this time on, all members have probed this node and validated its address. */
    uint64_t validated_ns;

    struct sl_meter meter;         /* all sent and received, workers' traffic included */
    struct sl_meter served_meter;  /* the workers' served_bytes; not in `meter` */
    struct sl_meter rumor_meter;   /* part of `meter`: own rumors, in rounds and in PINGs */
    struct sl_meter soft_meter;    /* part of `meter`: rounds of members' state */
    struct sl_meter policy_meter;  /* part of `meter`: rounds of hard facts */
    struct sl_meter repair_meter;  /* part of `meter`: own questions about members' state */
    struct sl_meter message_meter; /* part of `meter`: probes of message recipients */
    struct sl_meter ping_meter;    /* part of `meter`: own PINGs */
    struct sl_meter
        answer_meters[SL_CLASS_COUNT]; /* part of `meter`: answers to validated members */
    struct sl_meter unvalidated_meter; /* part of `meter`: answers to all others */
    uint64_t messages_paid_ns; /* when their bandwidth limit has paid for all sent messages */
    uint32_t answered_bytes;   /* sent in answer to the step's input */

    const struct sl_counters *lanes[SL_WORKERS_MAX]; /* written by the workers; load relaxed */
    uint32_t lane_count;

    struct sl_counters counters;
    struct sl_engine_stats stats;
    struct sl_cpu_budget work[SL_WORK_CLASSES];
};

/* A number on the wire for entry `index` of a table of `entries` (a power of two). Its low bits are
 * the index, so that an answer finds its entry. Its high bits are random, so that an answer with
 * this number validates its sender's address, because only a receiver of the request knows them. It
 * is never 0, which means "none". */
static inline uint32_t sl_next_number(struct sl_random *random, uint32_t entries, uint32_t index)
{
    uint32_t high;
    do {
        high = (uint32_t)(sl_random_next(random) >> 32) * entries;
    } while (high == 0);
    return high + index;
}

/* Adds one to a statistic, which other threads may load. */
#define SL_STAT(engine, name) sl_count(&(engine)->stats.name, 1)

/* Return the sum of one counter over all lanes. */
#define SL_LANE_TOTAL(engine, field) \
    sl_engine_lane_total(engine, offsetof(struct sl_counters, field))
uint64_t sl_engine_lane_total(const struct sl_engine *e, size_t offset);

/* Marks the slice of the member `id` as changed. id 0: all slices. */
void sl_engine_mark_slice(struct sl_engine *e, uint64_t id);

/* Notes that the member `id` has another tag, or is reached in another plane. id 0: any member. */
static inline void sl_engine_note_change(struct sl_engine *e, uint64_t id)
{
    e->has_changed = true;
    sl_engine_mark_slice(e, id);
}

/* Notes that the member may have gone up or down, or has another address. SL_SLOT_NONE: any member
 * may have. */
void sl_engine_note_member(struct sl_engine *e, uint32_t slot);

/* Lends a buffer and writes the header of a frame. *length_bytes: where its records begin. false:
 * no buffer, or this node is revoked and may not send this type. */
bool sl_engine_begin(struct sl_engine *e, enum sl_frame_type type, uint32_t probe,
                     struct sl_buffer *buffer, uint32_t *length_bytes);
/* Sends a frame of this node's own accord. An answer goes by sl_engine_answer() instead. */
void sl_engine_send(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                    enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count);
/* Sends a frame to one member. to_id: see struct sl_host. */
void sl_engine_send_for(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                        enum sl_class traffic, const struct sl_endpoint *to, uint64_t to_id);
/** Like sl_engine_send_for(), for traffic that does not count toward the byte cap. */
void sl_engine_send_unmetered(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                              enum sl_class traffic, const struct sl_endpoint *to, uint64_t to_id);
/* Did the frame come from a validated member, and from its address? */
bool sl_engine_is_from_validated(const struct sl_engine *e, const struct sl_input *input);
/* The longest frame that may answer `input` now; 0: none. Anybody can forge a source address, so an
 * unvalidated one gets no more bytes than came from it. All answers stay within the byte cap. */
uint32_t sl_engine_answer_bytes(struct sl_engine *e, const struct sl_input *input,
                                enum sl_class traffic);
/* Sends a frame of at most sl_engine_answer_bytes() to where `input` came from. */
void sl_engine_answer(struct sl_engine *e, const struct sl_input *input, struct sl_buffer *buffer,
                      uint32_t length_bytes, enum sl_class traffic, uint64_t to_id);
void sl_engine_drop(struct sl_engine *e, enum sl_drop reason);
void sl_engine_set_phase(struct sl_engine *e, enum sl_phase phase);
/* Publishes how many changes of the view are young, and whether this node is still joining. */
void sl_engine_set_unsettled(struct sl_engine *e, uint32_t changes);
/* The address at which this node reaches a member; port 0: none. If the member is validated, it is
 * validated at this address. */
struct sl_endpoint sl_engine_endpoint(const struct sl_engine *e, uint32_t slot);
/* The member's address in one plane; port 0: none that this node can send to. */
struct sl_endpoint sl_engine_endpoint_in(const struct sl_engine *e, uint32_t slot, uint32_t plane);
/* Does the member have this IP address, in the plane of `at`? */
bool sl_engine_is_at(const struct sl_engine *e, uint32_t slot, const struct sl_endpoint *at);
/* Has the member answered from this address? */
bool sl_engine_is_validated_at(const struct sl_engine *e, uint32_t slot,
                               const struct sl_endpoint *at);
/* The id of a zone's name; 0: "default". Any thread. */
uint64_t sl_engine_zone_id(const struct sl_engine *e, const char *zone, size_t zone_bytes);
/* Notes that the member has become live, or is still live but may have changed its zone. */
void sl_engine_member_lives(struct sl_engine *e, uint32_t slot);
/* The member is no longer live. */
void sl_engine_member_gone(struct sl_engine *e, uint32_t slot);
/* Index of the zone with this name, which is added if it is new. */
uint32_t sl_engine_zone(struct sl_engine *e, const char *zone, uint8_t zone_bytes);
/* Microseconds since 1970. */
static inline uint64_t sl_engine_wall_us(const struct sl_engine *e)
{
    return e->wall_us + e->now_ns / 1000;
}
/** Return an upper bound on how long a stall has delayed the current frame, or 0 without one. */
static inline uint64_t sl_engine_max_queue_delay_ns(const struct sl_engine *e)
{
    return e->now_ns < e->backlog_until_ns ? e->backlog_age_ns : 0;
}
/* A revoked node asks only for facts. While it joins, it asks like any node: it may have missed the
 * fact that allows it again, and knows no member to ask for facts. */
static inline bool sl_engine_is_mute(const struct sl_engine *e)
{
    return e->is_revoked && e->phase != SL_PHASE_JOINING;
}

/* Is the member with this id revoked? Any thread. */
static inline bool sl_engine_denies(const struct sl_engine *e, uint64_t id)
{
    const struct sl_denied *denied = __atomic_load_n(&e->fast.denied, __ATOMIC_ACQUIRE);
    return denied != NULL && sl_denied_has(denied, id);
}
static inline bool sl_engine_denies_slot(const struct sl_engine *e, uint32_t slot)
{
    return e->fast.denied != NULL && sl_engine_denies(e, sl_view_slot_id(e->view, slot));
}
/** Return whether a member is excluded for its certificate's dates. Any thread. */
static inline bool sl_engine_slot_is_expired(const struct sl_engine *e, uint32_t slot)
{
    return e->is_expired != NULL && slot != SL_SLOT_NONE &&
           __atomic_load_n(&e->is_expired[slot], __ATOMIC_RELAXED);
}
static inline bool sl_engine_id_is_expired(const struct sl_engine *e, uint64_t id)
{
    return e->is_expired != NULL && sl_engine_slot_is_expired(e, sl_view_find(e->view, id, NULL));
}
/* Is the member excused for its silence, because it announced maintenance or is revoked? */
bool sl_engine_is_exempt(const struct sl_engine *e, uint32_t slot);
/* Returns the duration plus or minus up to 1/8, so that nodes do not act at the same time. */
uint64_t sl_engine_jitter(struct sl_engine *e, uint64_t duration_ns);

__END_DECLS
