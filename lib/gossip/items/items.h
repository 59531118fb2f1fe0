/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Replicated item stores: the common code for kv state, user events, and policy records.
 *
 * Each item has a single writer, its originator: a member or, for policy records, the authority. An
 * item's ID is the hash of its originator and key, so each originator's items are also kept in a
 * linked list. Items are removed after a retention time, or when their originator is reaped. The
 * change logs (lib/gossip/log/) decide which key-value items are stored and gossiped.
 *
 * The engine thread writes. Any thread may read with sl_items_find_cold_record().
 */
#include <stdint.h>

#include "lib/base/histogram.h"
#include "lib/base/meter.h"
#include "lib/base/rate_limiter.h"
#include "lib/base/timers.h"
#include "lib/gossip/items/cold.h"
#include "lib/gossip/items/delays.h"
#include "lib/gossip/items/ring.h"
#include "lib/gossip/items/wants_state.h"
#include "lib/gossip/rumor/rumors.h"
#include "lib/store/table/store.h"

__BEGIN_DECLS

struct sl_engine;

/* Simulator hooks. Simulated nodes can share cold records, keyed by item ID and version. */
struct sl_items_shared {
    void *host;
    /* Save a permanent copy of a record that its originator is about to publish. */
    void (*keep)(void *host, enum sl_store_kind kind, uint64_t word,
                 const struct sl_items_cold *cold);
    /*
     * Return the saved record, ignoring the word's status, or NULL. If this hook is NULL, each node
     * stores its own records, which is necessary when an adversary reuses versions.
     */
    const struct sl_items_cold *(*find)(void *host, uint64_t id, uint64_t word);
    /*
     * Called when the node's state word for an item changes. A word of 0 means that the node does
     * not have the item.
     */
    void (*held)(void *host, uint64_t id, uint64_t before, uint64_t word);
};

struct sl_items;

enum sl_items_change_type {
    SL_ITEMS_SET,
    SL_ITEMS_DELETE,
    SL_ITEMS_EXPIRE,
    SL_ITEMS_ERASE, /* removed without a tombstone, as when its originator restarts */
};

struct sl_items_change {
    enum sl_items_change_type type;
    const struct sl_items_cold *cold; /* the new record for SET, and otherwise the old one */
    uint64_t word;
    bool is_new;  /* for SL_ITEMS_SET: this node did not know the item */
    bool is_same; /* for SL_ITEMS_SET: only the version has changed */
};

/* Called after any local or remote item has changed. */
typedef void (*sl_items_changed_fn)(struct sl_engine *e, struct sl_items *items,
                                    const struct sl_items_change *change);

/*
 * A member that has at most this many items and bytes may exceed the store's total limits by
 * 1/SL_LIGHT_USER_SHARE, so that a few heavy writers cannot lock it out.
 */
#define SL_LIGHT_USER_ITEMS 4
#define SL_LIGHT_USER_BYTES 2048
#define SL_LIGHT_USER_SHARE 8

/* A member's tags and its reserved keys each have an allowance on top of its quota. */
enum sl_key_class { SL_KEY_TAG, SL_KEY_RESERVED, SL_KEY_ORDINARY };
#define SL_ALLOWANCES SL_KEY_ORDINARY

/* Each allowance covers the configured tags twice over, or all reserved keys that exist. */
#define SL_ALLOWANCE_ITEMS 64
#define SL_ALLOWANCE_BYTES 4096

struct sl_items_config {
    enum sl_store_kind kind;
    uint8_t record_type; /* type of its records on the wire */
    uint64_t
        sole_originator_id; /* originator and signer of all items, or 0 if members write them */
    uint32_t max_items;
    uint32_t bytes; /* limit of all keys and values, plus SL_ITEM_OVERHEAD_BYTES per item */
    /* One originator's quota of items other than tombstones, and of their keys and values. */
    uint32_t max_items_per_originator, bytes_per_originator;
    /* Capacity beyond the limits, for items within an allowance and for urgent policy records. */
    uint32_t reserve_items, reserve_bytes;
    uint32_t spare_bytes; /* extra space for replaced records that await an RCU grace period */
    uint32_t max_rumors;
    /* How long an expired item is kept. If this is 0, it is kept until it is replaced. */
    uint32_t kept_ms;
    const struct sl_store *index; /* see struct sl_store_config */
    /* Delete an expired item of this node. Return false to be called again later. May be NULL. */
    bool (*delete_expired)(struct sl_engine *e, uint32_t slot);
    /* Called before an item of a reaped member is erased. May be NULL. */
    void (*forget)(struct sl_engine *e, uint32_t slot);
    sl_items_changed_fn changed;
    /* Called in each gossip round, to update struct sl_limit_stats. May be NULL. */
    void (*publish_usage)(struct sl_engine *e, const struct sl_items *items);
    /* Return true if a received record meets the same limits as local writes. May be NULL. */
    bool (*is_within_limits)(const struct sl_state_record *record);
    /*
     * Return an item's contribution to its originator's `digest`, which must be 0 for an item with
     * a TTL. May be NULL.
     */
    uint32_t (*compute_digest)(const struct sl_engine *e, const struct sl_items_cold *cold);
    /* Return true if the key is gossiped first. May be NULL. */
    bool (*is_urgent)(const char *key, uint32_t key_bytes);
    /* If this is NULL, all keys are ordinary. */
    enum sl_key_class (*classify)(const char *key, uint32_t key_bytes);
    /* Return whether the key is accepted from a member with an expired certificate. May be NULL. */
    bool (*ignores_cert_expiry)(const char *key, uint32_t key_bytes);
    const struct sl_items_shared *shared; /* NULL outside the simulator */
};

struct sl_class_usage {
    uint16_t items, bytes;
};

/* Everything that is stored in an originator's name, including tombstones and hidden items. */
struct sl_account {
    uint32_t items;      /* any thread may load this, relaxed */
    uint32_t tombstones; /* items that are deletions in a log; the fields below omit them */
    uint32_t bytes;      /* of keys and values */
    struct sl_class_usage classes[SL_ALLOWANCES]; /* indexed by enum sl_key_class */
};

/* Per-originator state, indexed by member slot. A sole originator has index 0. */
struct sl_originator {
    /*
     * Head and tail of the originator's item list, as slot + 1, or 0 if the list is empty. Any
     * thread may read `first`.
     */
    uint32_t first, last;
    struct sl_account account;
    /*
     * `second` is the engine time, in seconds, at which one of this originator's items was last
     * queued for gossip. `changes` counts the items queued in that second.
     */
    uint16_t second, changes;
};

/* Per-originator state that usually stays 0, so that its pages do not become resident. */
struct sl_originator_extras {
    uint32_t digest;  /* sum of config.compute_digest() over the live items */
    uint32_t refused; /* rejected records; any thread may read this */
    /*
     * Slot + 1 of the item at which a search for tags starts, or 0. The list is ordered newest
     * first, so this skips all keys that were added after the last tag. Any thread reads it.
     */
    uint32_t tags_from;
};

#define SL_EXPIRY_BUCKETS 64 /* one-second buckets in the timer wheel */

struct sl_items {
    struct sl_store store; /* must be first, for pointer casts */
    struct sl_items_config config;
    const struct sl_store *members; /* the membership store; constant */
    bool keeps_signatures;          /* items are stored with their signatures; constant */

    /* Links of the originators' lists: slot + 1, or 0 at the end. Any thread may read them. */
    uint32_t *next_by_originator;
    uint32_t *previous_by_originator; /* engine thread only */
    struct sl_originator *originators;
    struct sl_originator_extras *extras;
    uint32_t originator_count; /* size of `originators` and `extras` */
    uint32_t detached_head;    /* reaped members' items to erase: slot + 1, or 0 */

    /* Timer wheel for TTL expiry. */
    uint32_t *next_to_expire;     /* slot + 1, UINT32_MAX at the end, or 0 if not scheduled */
    uint32_t *previous_to_expire; /* slot + 1, or a flagged bucket index at the head */
    uint32_t expiring[SL_EXPIRY_BUCKETS];
    uint32_t expiring_count;
    uint64_t expired_s; /* engine time, in seconds, of the next bucket to expire */

    /* This node's own items. */
    uint64_t version; /* the latest version of this node's items that it wrote or received */

    uint64_t lamport_time; /* Lamport clock of the user event store */

    struct sl_rumors rumors;
    uint32_t leftover;      /* slot + 1 of a record that did not fit in the last frame, or 0 */
    bool has_local_updates; /* a local update was queued since the last round */
    struct sl_rate_limiter initial_burst_limiter; /* for the first send of local updates */
    struct sl_meter rumor_cost; /* estimated bytes to forward the last second's rumors */
    struct sl_ring ring;
    uint64_t text_bytes;         /* bytes of all keys and values */
    struct sl_histogram *age_ns; /* age of gossiped values on arrival; may be NULL */
    struct sl_meter changes;     /* rate of item writes; counts items, not bytes */
    uint64_t last_round_ns;
    struct sl_timer round_timer, sweep_timer;
    struct sl_timer extra_timer;          /* starts gossip rounds between the regular ones */
    struct sl_rate_limiter round_limiter; /* spaces the extra rounds */
    uint32_t queued_bytes;                /* size of the records queued since the last round */
    uint64_t clock_ns;                    /* time of the last write; workers use relaxed loads */
    struct sl_delays delays;              /* propagation delays; recorded only for the kv store */
    struct sl_wants wants;
};

/*
 * Allocate a store and register it with the engine, unless max_items is 0. Return false if the
 * arena is too small or is only being sized.
 */
bool sl_items_create(struct sl_engine *e, struct sl_arena *arena,
                     const struct sl_items_config *config);

/* Return the item capacity, including the reserve and the part for light users. */
uint32_t sl_items_capacity(const struct sl_items_config *config);

static inline enum sl_key_class sl_items_classify(const struct sl_items *items, const char *key,
                                                  uint32_t key_bytes)
{
    return items->config.classify != NULL ? items->config.classify(key, key_bytes)
                                          : SL_KEY_ORDINARY;
}

/* Return true if the simulator keeps the cold records. */
static inline bool sl_items_is_shared(const struct sl_items_config *config)
{
    return config->shared != NULL && config->shared->find != NULL;
}

/* Return true for the store of policy records, which has its own traffic class and budget. */
static inline bool sl_items_is_policy(const struct sl_items *items)
{
    return items->config.sole_originator_id != 0;
}
static inline enum sl_class sl_items_traffic_class(const struct sl_items *items)
{
    return sl_items_is_policy(items) ? SL_CLASS_POLICY : SL_CLASS_STATE;
}

/*
 * Return true if the update rate is so high that gossip should send fewer copies. This is never
 * true for the policy store.
 */
bool sl_items_is_busy(const struct sl_engine *e, struct sl_items *items);

/* Count an update with this many bytes of key and value toward that rate. */
void sl_items_count_rumor(const struct sl_engine *e, struct sl_items *items, uint32_t text_bytes);

/* Return true if a policy record or an urgent key is waiting for its first transmission. */
static inline bool sl_items_has_urgent_updates(const struct sl_items *items)
{
    return (items->rumors.used_lists[SL_CLASS_POLICY] & 1) != 0;
}

/* Return the bytes currently available for a gossip round or for item requests, respectively. */
uint32_t sl_items_round_budget(struct sl_engine *e, struct sl_items *items);
uint32_t sl_items_request_budget(struct sl_engine *e, struct sl_items *items);
/* Charge transmitted bytes to the store's budget. */
void sl_items_charge_budget(struct sl_engine *e, const struct sl_items *items, uint64_t bytes);

/* Run store maintenance (sl_items_sweep()) as soon as possible. */
void sl_items_schedule_sweep(struct sl_engine *e, struct sl_items *items);

/* Return the engine's store of this kind, or NULL if it is disabled. */
struct sl_items *sl_items_get_store(const struct sl_engine *e, enum sl_store_kind kind);

/* Reclaim the store's retired memory. Return true if work remains. */
bool sl_items_reclaim(const struct sl_engine *e, enum sl_store_kind kind);
static inline bool sl_items_needs_reclaim(const struct sl_store *store)
{
    return store != NULL && store->retired.has_work;
}

/* Return the record that holds the key and value of a stored item. */
const struct sl_items_cold *sl_items_cold(const struct sl_items *items, uint32_t slot, uint64_t id,
                                          uint64_t word);

/* Convert engine time to the 32-bit milliseconds used in cold records. */
static inline uint32_t sl_items_time_ms(uint64_t now_ns)
{
    return (uint32_t)(now_ns / SL_MILLISECOND_NS);
}

/* Return the remaining TTL, or 0 if it has expired. */
static inline uint32_t sl_items_ttl_left_ms(const struct sl_items_cold *cold, uint64_t now_ns)
{
    int32_t left = (int32_t)(cold->expires_ms - sl_items_time_ms(now_ns));
    return left > 0 ? (uint32_t)left : 0;
}

/* Return true if the item expired at least kept_ms ago, so that its tombstone can be removed. */
static inline bool sl_items_is_past_retention(const struct sl_items *items,
                                              const struct sl_items_cold *cold, uint64_t word,
                                              uint64_t now_ns)
{
    return items->config.kept_ms != 0 && word & SL_ITEM_DELETED && cold->has_ttl &&
           sl_items_time_ms(now_ns) - cold->expires_ms >= items->config.kept_ms;
}

/* ---- Originators (safe on any thread) ---- */

/* Return the originator's slot, or SL_SLOT_NONE if it is unknown. */
static inline uint32_t sl_items_find_originator(const struct sl_items *items,
                                                uint64_t originator_id)
{
    if (items->config.sole_originator_id == 0)
        return sl_store_find(items->members, originator_id, NULL);
    return originator_id == items->config.sole_originator_id ? 0 : SL_SLOT_NONE;
}
/* Return true for a live member or the authority. */
static inline bool sl_items_is_originator_live(const struct sl_items *items,
                                               uint32_t originator_slot)
{
    return items->config.sole_originator_id != 0 ||
           sl_word_is_live(sl_store_slot_word(items->members, originator_slot));
}

/* ---- items ---- */

/* Return an item's write time on its originator's clock, in units of 2^20 us. */
static inline uint32_t sl_items_coarse_timestamp(uint64_t word)
{
    return (uint32_t)(sl_item_written_us(word) >> 20);
}

/* Like sl_items_cold(), for an occupied slot. Engine thread only. */
static inline const struct sl_items_cold *sl_items_slot_cold(const struct sl_items *items,
                                                             uint32_t slot)
{
    const struct sl_store *store = &items->store;
    if (store->cold != NULL)
        return (const struct sl_items_cold *)sl_store_cold_record(store, slot);
    return sl_items_cold(items, slot, sl_store_slot_id(store, slot),
                         sl_store_slot_word(store, slot));
}

/* Result of an item lookup. */
struct sl_item_ref {
    uint32_t originator_slot;
    uint32_t slot;        /* SL_SLOT_NONE if the item is not stored */
    uint64_t stored_word; /* the stored state word, or 0 */
};

/* Look up an item. slot_hint is the result of an earlier lookup, or SL_SLOT_NONE. */
static inline struct sl_item_ref sl_items_find(const struct sl_items *items, uint64_t id,
                                               uint32_t originator_slot, uint32_t slot_hint)
{
    struct sl_item_ref ref = {originator_slot, SL_SLOT_NONE, 0};
    ref.slot = sl_store_find_near(&items->store, id, slot_hint, &ref.stored_word);
    return ref;
}

/* Return the size on the wire of an item with this many bytes of key and value, and no TTL. */
static inline uint32_t sl_items_record_bytes(const struct sl_items *items, uint32_t text_bytes)
{
    const uint32_t stamp_bytes = items->config.kind == SL_STORE_KV ? SL_STATE_STAMP_BYTES : 0;
    return sl_state_record_bytes(0, text_bytes, items->keeps_signatures) + stamp_bytes;
}

/* ---- Reading and encoding ---- */

/* Convert a stored item to a wire record, whose text points into the cold record. */
struct sl_state_record sl_items_to_record(const struct sl_items_cold *cold, uint64_t word,
                                          uint64_t now_ns);

/* Like sl_items_to_record(), for the item in a slot. */
struct sl_state_record sl_items_slot_record(const struct sl_engine *e, const struct sl_items *items,
                                            uint32_t slot);

/* Return true if the record fits in every type of frame that may have to carry it. */
bool sl_items_fits_frame(const struct sl_engine *e, const struct sl_state_record *record,
                         bool is_signed);

/*
 * Return an item's cold record and store its state word in *word. Return NULL if the item is
 * unknown or deleted; the TTL is not checked. Safe on any thread inside an RCU read-side critical
 * section.
 */
const struct sl_items_cold *sl_items_find_cold_record(const struct sl_store *store, uint64_t id,
                                                      uint64_t *word);

/* Encode the item in `slot`. Return the length, or 0 if it does not fit. */
uint32_t sl_items_encode_slot(const struct sl_engine *e, const struct sl_items *items,
                              uint32_t slot, uint8_t *out, uint32_t capacity);
/* The `write` callback of struct sl_kind, which workers also call. */
uint32_t sl_items_encode(const struct sl_store *store, const struct sl_item *item, uint64_t self_id,
                         uint64_t now_ns, uint8_t *out, uint32_t capacity);

__END_DECLS
