/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Rumors: the updates still being spread, one per item (item.h). A newer one replaces it, and its
 * number of sends starts at 0 again. Within a class, the least sent rumor goes first (memberlist's
 * queue order), and of equally sent ones the latest. If the byte budget is too small for all, new
 * rumors must not wait behind those that others have already spread. A send is charged only when
 * the record really went out. Records are written from the store at the time of sending, so a
 * rumor never carries an old word.
 *
 * A rumor that was sent often enough becomes pull-only: it is no longer pushed, but answers carry
 * it for a while. Pushing always misses a share of about e^-sends of the members, and pulling
 * reaches these cheaply (Demers et al. 1987, section 1.4; Karp et al. 2000). One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/base/slot_map.h"

__BEGIN_DECLS

#define SL_SENDS_MAX 64 /* sends per rumor at most */

/* In SL_CLASS_BULK, this number of sends marks a rumor that waits for its first
 * (gossip/items/rounds.h). */
#define SL_SENDS_HELD (SL_SENDS_MAX - 1)

struct sl_rumor {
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

struct sl_rumor_list {
    uint32_t head, tail;
};

struct sl_rumors {
    struct sl_slot_map map;
    struct sl_rumor *all;
    struct sl_rumor_list lists[SL_CLASS_COUNT][SL_SENDS_MAX];
    uint64_t used_lists[SL_CLASS_COUNT]; /* per class: a bit per number of sends whose list is not
                                            empty */
    struct sl_rumor_list pull_only;      /* latest first */
    uint32_t pushed_count;
    uint64_t version; /* grows with every addition or removal, and when pushing ends */
};

void sl_rumors_create(struct sl_rumors *rumors, struct sl_arena *arena, uint32_t capacity);

/* Adds or replaces the rumor about an item. It starts with `sends` sends, so that one that need
 * not reach all members is sent less often. If the table is full, it replaces a pull-only rumor,
 * or else the most sent one of a less urgent class. Unless it is news of members, it may also
 * replace one of its own class that was sent more often. false: it can replace none. */
bool sl_rumors_add(struct sl_rumors *rumors, uint32_t item, uint8_t record_type,
                   enum sl_class traffic, uint64_t accuser_id, uint32_t sends);
void sl_rumors_remove(struct sl_rumors *rumors, uint32_t item);
/* Removes all of this class, pull-only ones included. */
void sl_rumors_remove_class(struct sl_rumors *rumors, enum sl_class traffic);

/* Number of rumors that are still pushed. */
static inline uint32_t sl_rumors_count(const struct sl_rumors *rumors)
{
    return rumors->pushed_count;
}

/* Class in which the rumor about an item is pushed; SL_CLASS_COUNT: it is not. */
static inline enum sl_class sl_rumors_class(const struct sl_rumors *rumors, uint32_t item)
{
    uint32_t entry = sl_slot_map_find(&rumors->map, item);
    bool pushed = entry != SL_ENTRY_NONE && rumors->all[entry].pushed;
    return pushed ? (enum sl_class)rumors->all[entry].traffic : SL_CLASS_COUNT;
}

static inline uint32_t sl_rumor_item(const struct sl_rumors *rumors, uint32_t entry)
{
    return rumors->map.slots[entry];
}

/* Steps through the pushed rumors of one class, least sent first. Start with entry =
 * SL_ENTRY_NONE; returns SL_ENTRY_NONE at the end. */
uint32_t sl_rumors_walk(const struct sl_rumors *rumors, enum sl_class traffic, uint32_t entry);
/* The first pushed rumor of a class that was sent at least `sends` times. */
uint32_t sl_rumors_walk_from(const struct sl_rumors *rumors, enum sl_class traffic, uint32_t sends);
/* Steps through the pull-only rumors, latest first, like sl_rumors_walk(). */
uint32_t sl_rumors_walk_pull_only(const struct sl_rumors *rumors, uint32_t entry);

/* Adds `sends` to a rumor's number of sends. At `limit` it becomes pull-only until
 * pull_only_until_ns. */
void sl_rumors_charge(struct sl_rumors *rumors, uint32_t entry, uint32_t sends, uint32_t limit,
                      uint64_t pull_only_until_ns);
/* Makes the rumor about an item pull-only at once. */
void sl_rumors_make_pull_only(struct sl_rumors *rumors, uint32_t item, uint64_t pull_only_until_ns);
/* Removes pull-only rumors whose time is over, at most `most` of them. */
void sl_rumors_expire(struct sl_rumors *rumors, uint64_t now_ns, uint32_t most);

__END_DECLS
