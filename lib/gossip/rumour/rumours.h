/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Rumours: the updates still being spread, one per item (item.h). A newer one replaces it, and its
 * number of sends starts at 0 again. Within a class, the least sent rumour goes first (memberlist's
 * queue order), and of equally sent ones the latest. If the byte budget is too small for all, new
 * rumours must not wait behind those that others have already spread. A send is charged only when
 * the record really went out. Records are written from the store at the time of sending, so a
 * rumour never carries an old word.
 *
 * A rumour that was sent often enough becomes pull-only: it is no longer pushed, but answers carry
 * it for a while. Pushing always misses a share of about e^-sends of the members, and pulling
 * reaches these cheaply (Demers et al. 1987, section 1.4; Karp et al. 2000). One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/base/slot_map.h"

__BEGIN_DECLS

#define SL_SENDS_MAX 64 /* sends per rumour at most */

/* In SL_CLASS_BULK, this number of sends marks a rumour that waits for its first
 * (gossip/items/rounds.h). */
#define SL_SENDS_HELD (SL_SENDS_MAX - 1)

struct sl_rumour {
    uint64_t accuser_id;         /* SUSPECT and DEAD; else 0 */
    uint64_t pull_only_until_ns; /* end of its time as pull-only */
    uint32_t previous, next; /* in the list of its class and number of sends, or in `pull_only` */
    uint8_t record_type;     /* enum sl_record_type */
    uint8_t traffic;         /* enum sl_class */
    uint8_t sends;
    bool pushed;
    uint8_t hops; /* only of owned items: frames by which the item came; 0: this node wrote it */
    bool is_nameable; /* only of owned items: a HAVE may take the place of its record */
};

struct sl_rumour_list {
    uint32_t head, tail;
};

struct sl_rumours {
    struct sl_slot_map map;
    struct sl_rumour *all;
    struct sl_rumour_list lists[SL_CLASS_COUNT][SL_SENDS_MAX];
    uint64_t used_lists[SL_CLASS_COUNT]; /* per class: a bit per number of sends whose list is not
                                            empty */
    struct sl_rumour_list pull_only;     /* latest first */
    uint32_t pushed_count;
    uint64_t version; /* grows with every addition or removal, and when pushing ends */
};

void sl_rumours_create(struct sl_rumours *rumours, struct sl_arena *arena, uint32_t capacity);

/* Adds or replaces the rumour about an item. It starts with `sends` sends, so that one that need
 * not reach all members is sent less often. If the table is full, it replaces a pull-only rumour,
 * or else the most sent one of a less urgent class. Unless it is news of members, it may also
 * replace one of its own class that was sent more often. false: it can replace none. */
bool sl_rumours_add(struct sl_rumours *rumours, uint32_t item, uint8_t record_type,
                    enum sl_class traffic, uint64_t accuser_id, uint32_t sends);
void sl_rumours_remove(struct sl_rumours *rumours, uint32_t item);
/* Removes all of this class, pull-only ones included. */
void sl_rumours_remove_class(struct sl_rumours *rumours, enum sl_class traffic);

/* Number of rumours that are still pushed. */
static inline uint32_t sl_rumours_count(const struct sl_rumours *rumours)
{
    return rumours->pushed_count;
}

/* Class in which the rumour about an item is pushed; SL_CLASS_COUNT: it is not. */
static inline enum sl_class sl_rumours_class(const struct sl_rumours *rumours, uint32_t item)
{
    uint32_t entry = sl_slot_map_find(&rumours->map, item);
    bool pushed = entry != SL_ENTRY_NONE && rumours->all[entry].pushed;
    return pushed ? (enum sl_class)rumours->all[entry].traffic : SL_CLASS_COUNT;
}

static inline uint32_t sl_rumour_item(const struct sl_rumours *rumours, uint32_t entry)
{
    return rumours->map.slots[entry];
}

/* Steps through the pushed rumours of one class, least sent first. Start with entry =
 * SL_ENTRY_NONE; returns SL_ENTRY_NONE at the end. */
uint32_t sl_rumours_walk(const struct sl_rumours *rumours, enum sl_class traffic, uint32_t entry);
/* The first pushed rumour of a class that was sent at least `sends` times. */
uint32_t sl_rumours_walk_from(const struct sl_rumours *rumours, enum sl_class traffic,
                              uint32_t sends);
/* Steps through the pull-only rumours, latest first, like sl_rumours_walk(). */
uint32_t sl_rumours_walk_pull_only(const struct sl_rumours *rumours, uint32_t entry);

/* Adds `sends` to a rumour's number of sends. At `limit` it becomes pull-only until
 * pull_only_until_ns. */
void sl_rumours_charge(struct sl_rumours *rumours, uint32_t entry, uint32_t sends, uint32_t limit,
                       uint64_t pull_only_until_ns);
/* Makes the rumour about an item pull-only at once. */
void sl_rumours_make_pull_only(struct sl_rumours *rumours, uint32_t item,
                               uint64_t pull_only_until_ns);
/* Removes pull-only rumours whose time is over, at most `most` of them. */
void sl_rumours_expire(struct sl_rumours *rumours, uint64_t now_ns, uint32_t most);

__END_DECLS
