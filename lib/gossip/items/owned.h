/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Items that belong to a member, and that only this member, their owner, writes: soft state and
 * user events. Hard facts are such items, too, but all belong to the authority, which is no member.
 * Each kind has a store (lib/store/table/store.h); this room is what the kinds share.
 *
 * An item's id is the hash of its owner and key, so items of one owner lie anywhere in the table.
 * They are linked by their slots instead. Items leave the store only when their owner's floor
 * passes them (manifest.h) or when the owner is forgotten.
 *
 * Threads: the engine writes; any thread may read, by sl_owned_read() in item.h.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/histogram.h"
#include "lib/base/meter.h"
#include "lib/base/timers.h"
#include "lib/gossip/items/cold.h"
#include "lib/gossip/items/delays.h"
#include "lib/gossip/items/manifest.h"
#include "lib/gossip/items/pace.h"
#include "lib/gossip/items/ring.h"
#include "lib/gossip/items/wants.h"
#include "lib/gossip/rumor/rumors.h"
#include "lib/store/table/store.h"

__BEGIN_DECLS

struct sl_engine;

/* What a simulator does for a node's items. All nodes share the cold records, because an item's
 * version says what is in it. */
struct sl_owned_shared {
    void *host;
    /* Keeps a permanent copy of a record that its owner is about to write. */
    void (*keep)(void *host, enum sl_store_kind kind, uint64_t word,
                 const struct sl_owned_cold *cold);
    /* Returns NULL if no such item was ever written. The word's status may be any. Without this
     * function each node keeps records of its own, because a liar's version says nothing. */
    const struct sl_owned_cold *(*find)(void *host, uint64_t id, uint64_t word);
    /* Called when the node holds another version or status of an item. 0: it does not know the
     * item. */
    void (*held)(void *host, uint64_t id, uint64_t before, uint64_t word);
};

struct sl_owned;

enum sl_owned_change_type {
    SL_OWNED_SET,
    SL_OWNED_DELETED,
    SL_OWNED_EXPIRED,
    SL_OWNED_FORGOTTEN, /* with its owner, or because of the owner's floor */
};

struct sl_owned_change {
    enum sl_owned_change_type type;
    const struct sl_owned_cold *cold; /* SET: the new record; else the last one that had a key */
    uint64_t word;
    bool is_new;  /* SET: this node did not know the item */
    bool is_same; /* SET: only the version has changed */
};

/* Called after a change of an item that has a key, also one of this node's own. */
typedef void (*sl_owned_changed_fn)(struct sl_engine *e, struct sl_owned *o,
                                    const struct sl_owned_change *change);

/* Members that have at most SL_OWNED_LITTLE_ITEMS items and SL_OWNED_LITTLE_BYTES bytes in a full
 * store may exceed its size by 1/SL_OWNED_LITTLE_SHARE. */
#define SL_OWNED_LITTLE_ITEMS 4
#define SL_OWNED_LITTLE_BYTES 2048
#define SL_OWNED_LITTLE_SHARE 8

struct sl_owned_config {
    enum sl_store_kind kind;
    uint8_t record_type;    /* type of its records on the wire */
    uint64_t sole_owner_id; /* owns all items and signs them in any cluster; 0: members own them */
    uint32_t max_items;
    uint32_t max_items_each; /* per owner, deleted items not counted */
    uint32_t urgent_items;   /* extra room for urgent items, both per owner and in all */
    uint32_t bytes;          /* limit of all keys and values, plus 32 bytes per item */
    uint32_t bytes_each;     /* limit of one owner's keys and values */
    uint32_t spare_bytes;    /* room for what is replaced within a grace period */
    uint32_t max_rumors;
    uint32_t kept_ms; /* how long expired items are remembered; 0: until their owner's floor
                         passes them */
    sl_owned_changed_fn changed;
    /* Does a received record that has a key keep the limits of this kind's commands? NULL: the kind
     * has none beyond those of the wire. */
    bool (*keeps_limits)(const struct sl_state_record *record);
    /* What a live item adds to its owner's `digest`; 0 if it expires. NULL: nothing. */
    uint32_t (*digest_of)(const struct sl_engine *e, const struct sl_owned_cold *cold);
    /* Is the item of this key sent before others, and taken even if there is no room for others?
     * NULL: none is. */
    bool (*is_urgent)(const char *key, uint32_t key_bytes);
    /* Return whether the key is a tag; see sl_owner.tags_from. May be NULL. */
    bool (*is_tag)(const char *key, uint32_t key_bytes);
    /* Return whether the key is accepted from a member with an expired certificate. May be NULL. */
    bool (*ignores_cert_expiry)(const char *key, uint32_t key_bytes);
    const struct sl_owned_shared *shared; /* NULL: this node has cold records of its own */
};

/* One owner's items, by its slot among the members. A sole owner has slot 0. */
struct sl_owner {
    uint32_t first, last; /* its items: slot + 1; 0 = none. Any thread reads `first` */
    uint32_t item_count;  /* deleted ones included, until a floor passes them */
    uint32_t live_count;  /* live keys; the parts of a floor count neither here nor in `bytes` */
    uint32_t bytes;       /* bytes of keys and values */
    uint32_t digest;      /* the sum of the kind's digest_of() over its live items */
    uint32_t refused;     /* records that found no room; any thread reads it */
    bool is_evicted;      /* all of its items are dropped, unless it lives again (owners.h) */
    bool is_recalled;     /* it is gone, and its last changes are to be named once more */
    bool was_quiet;       /* it had no recent changes when it went */
    uint16_t second, changes; /* rumors about its items in that second */
    uint32_t latest;          /* sl_owned_moment() of its latest change */
    /* Slot + 1 of the item at which a search for tags starts, or 0. The list is ordered newest
     * first, so this skips all keys that were added after the last tag. Any thread reads it. */
    uint32_t tags_from;
};

/* Progress of the search for dead members, whose items must make room. */
struct sl_eviction {
    uint32_t next_slot; /* next owner to look at */
    uint32_t left;      /* owners to look at; 0: the search is over */
    uint32_t freed;     /* items of the owners found */
    uint64_t begun_ns;
};

/* How far the search through owners' items has come. */
struct sl_owners_walk {
    uint32_t next_word;  /* index in due_owners where the search for a due owner goes on */
    uint32_t owner_slot; /* the owner whose items are being looked through; SL_SLOT_NONE: none */
    uint32_t previous;   /* slot + 1 of the last item that was looked at and stayed; 0: none */
    bool names;          /* the owner's last changes are named (sl_owner.is_recalled) */
};

/* An owner's last changes are those within this many seconds of its latest one. */
#define SL_LAST_CHANGES_S 120

/* Owners that have died or left lately, and whose last changes were not named again yet. */
struct sl_gone_owners {
    uint64_t *bits;             /* one for each owner's slot */
    uint64_t first_ns, last_ns; /* when the first and the last of them went; 0: there are none */
};

#define SL_EXPIRY_PARTS 64 /* lists, one per second */

struct sl_owned {
    struct sl_store store; /* first, so that a pointer to it is one to this struct */
    struct sl_owned_config config;
    const struct sl_store *members; /* the store in which the owners have their slots; constant */
    bool keeps_signatures;          /* the owners' signatures are kept; constant */

    uint32_t *next_of_owner; /* by item slot: slot + 1 of the owner's next item; 0 = the last. Read
                                by any thread */
    struct sl_owner *owners;
    uint32_t owner_count; /* slots that an owner may have */
    uint64_t *due_owners; /* a bit per owner's slot: its items are to be looked through */
    uint32_t due_count;
    struct sl_owners_walk walk;
    struct sl_gone_owners gone;
    struct sl_eviction eviction;
    uint32_t forgotten; /* items of forgotten members, linked as sl_owner.first */

    /* Items that expire, by the second in which they are looked at. */
    uint32_t *next_to_expire; /* by item slot: slot + 1 of the next; UINT32_MAX: the last; 0: not in
                                 a list */
    uint32_t *previous_to_expire; /* by item slot: slot + 1 of the one before, or a list's number */
    uint32_t expiring[SL_EXPIRY_PARTS];
    uint32_t expiring_count;
    uint64_t expired_s; /* seconds before this one are done */

    /* This node's own items. */
    uint64_t version;  /* the latest version of this node's items that it wrote or received */
    uint32_t own_gone; /* deleted or expired */
    struct sl_manifest floor;

    uint64_t lamport_time; /* the greatest seen in any event */

    struct sl_rumors rumors;
    uint32_t misfit; /* slot + 1 of an item that was too long for the last round, and so begins the
                        next; 0: none */
    bool has_own_news;        /* an own change has been waiting since the last round */
    uint64_t first_copies_ns; /* when the first copies so far are paid for (rounds.c) */
    struct sl_pace pace;
    struct sl_ring ring;
    uint64_t text_bytes;         /* bytes of all keys and values */
    struct sl_histogram *age_ns; /* age of values when rumors bring them; NULL: not measured */
    struct sl_meter changes;     /* counts changes, not bytes */
    uint64_t last_round_ns;
    struct sl_timer round_timer, sweep_timer;
    struct sl_timer extra_timer; /* for extra rounds (rounds.h) */
    uint64_t next_extra_ns;      /* when the bandwidth limit allows the next one */
    uint32_t queued_bytes;       /* of the records that were queued since the last round */
    uint64_t clock_ns;           /* time of the last change, for workers that write; load relaxed */
    struct sl_delays delays;     /* only of soft state */
    struct sl_wants wants;
    uint64_t
        piggyback_ns; /* earliest time of the next frame that has only the piggyback (rounds.h) */
};

/* Creates the kind's store from the arena and makes it the engine's, unless max_items is 0. Returns
 * false if the arena is dry or too small. */
bool sl_owned_create(struct sl_engine *e, struct sl_arena *arena,
                     const struct sl_owned_config *config);

/* Hard facts have a class and a byte budget of their own. */
static inline bool sl_owned_is_policy(const struct sl_owned *o)
{
    return o->config.sole_owner_id != 0;
}
static inline enum sl_class sl_owned_class(const struct sl_owned *o)
{
    return sl_owned_is_policy(o) ? SL_CLASS_POLICY : SL_CLASS_STATE;
}

/* Is this kind spread with fewer copies now (pace.h)? Facts never are. */
static inline bool sl_owned_is_busy(const struct sl_engine *e, struct sl_owned *o)
{
    return !sl_owned_is_policy(o) && sl_pace_is_busy(e, &o->pace);
}

/* Does the record of a fact, or of one of Starling's own keys, wait to be sent? */
static inline bool sl_owned_has_urgent(const struct sl_owned *o)
{
    return (o->rumors.used_lists[SL_CLASS_POLICY] & 1) != 0;
}

/* Bytes that the budget leaves now: for a round in all its copies, and for items that this node
 * asks for. */
uint32_t sl_owned_round_bytes(struct sl_engine *e, struct sl_owned *o);
uint32_t sl_owned_asked_bytes(struct sl_engine *e, struct sl_owned *o);
/* Charges frames of this kind's items to its budget. */
void sl_owned_charge(struct sl_engine *e, const struct sl_owned *o, uint64_t bytes);

/* Some of the items have to be looked at soon (expiry.h). */
void sl_owned_hasten_sweep(struct sl_engine *e, struct sl_owned *o);

/* NULL: this node keeps no such items. */
struct sl_owned *sl_owned_of(const struct sl_engine *e, enum sl_store_kind kind);

/* Runs sl_store_maintain() on the kind's store, after each step. */
bool sl_owned_maintain(const struct sl_engine *e, enum sl_store_kind kind);
/* Has a kind's store anything to maintain? */
static inline bool sl_owned_has_work(const struct sl_store *store)
{
    return store != NULL && store->retired.has_work;
}

/* The cold record of a known item. */
const struct sl_owned_cold *sl_owned_cold(const struct sl_owned *o, uint32_t slot, uint64_t id,
                                          uint64_t word);

/* Milliseconds of the engine's clock, as cold records have them. */
static inline uint32_t sl_owned_ms(uint64_t now_ns)
{
    return (uint32_t)(now_ns / 1000000);
}

/* Time until a cold record with a time to live expires; 0: it is over. */
static inline uint32_t sl_owned_left_ms(const struct sl_owned_cold *cold, uint64_t now_ns)
{
    int32_t left = (int32_t)(cold->expires_ms - sl_owned_ms(now_ns));
    return left > 0 ? (uint32_t)left : 0;
}

/* Did the item expire at least kept_ms ago, so that no node can still have it? */
static inline bool sl_owned_is_over(const struct sl_owned *o, const struct sl_owned_cold *cold,
                                    uint64_t word, uint64_t now_ns)
{
    return o->config.kept_ms != 0 && word & SL_ITEM_DELETED && cold->has_ttl &&
           sl_owned_ms(now_ns) - cold->expires_ms >= o->config.kept_ms;
}

/* ---- owners; any thread ---- */

/* SL_SLOT_NONE: this node does not know the owner. */
static inline uint32_t sl_owned_owner(const struct sl_owned *o, uint64_t owner_id)
{
    if (o->config.sole_owner_id == 0)
        return sl_store_find(o->members, owner_id, NULL);
    return owner_id == o->config.sole_owner_id ? 0 : SL_SLOT_NONE;
}
/* Is the owner a live member, or one that cannot die? */
static inline bool sl_owned_owner_lives(const struct sl_owned *o, uint32_t owner_slot)
{
    return o->config.sole_owner_id != 0 ||
           sl_word_is_live(sl_store_slot_word(o->members, owner_slot));
}

/* ---- items ---- */

/* The word with which this node holds an item. Items of gone owners are hidden, because each node
 * forgets them with their owner, at another time. Kinds whose items all expire soon are not
 * hidden. */
static inline uint64_t sl_owned_word_here(const struct sl_owned *o, uint64_t word,
                                          bool is_owner_live)
{
    return is_owner_live || o->config.kept_ms != 0 ? word & ~(uint64_t)SL_ITEM_HIDDEN
                                                   : word | SL_ITEM_HIDDEN;
}

/* When an item was written by its owner's clock, in units of about a second. */
static inline uint32_t sl_owned_moment(uint64_t word)
{
    return (uint32_t)(sl_item_version(word) >> 20);
}

/* Where an item is, or will be. */
struct sl_owned_place {
    uint32_t owner_slot; /* among the members */
    uint32_t slot;       /* SL_SLOT_NONE: this node does not know the item */
    uint64_t held;       /* its word; 0: not known */
};

/* Finds an item of a known owner. seen_slot: where it was seen lately, or SL_SLOT_NONE. */
static inline struct sl_owned_place sl_owned_find(const struct sl_owned *o, uint64_t id,
                                                  uint32_t owner_slot, uint32_t seen_slot)
{
    struct sl_owned_place place = {owner_slot, seen_slot, 0};
    if (seen_slot == SL_SLOT_NONE || !sl_store_slot_is_of(&o->store, seen_slot, id, &place.held))
        place.slot = sl_store_find(&o->store, id, &place.held);
    return place;
}

__END_DECLS
