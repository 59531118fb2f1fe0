/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Rumor queue: the updates that are still being gossiped, at most one per item (item.h).
 *
 * Within a traffic class, rumors are ordered by send count and then newest first, as in memberlist.
 * New updates therefore do not wait behind those that are already widely known. Records are encoded
 * from the store at send time, so they are never stale.
 *
 * After its last push, a rumor becomes pull-only: replies still carry it for a while. Pushing
 * misses a fraction of about e^-sends of the members, and pulling reaches those cheaply (Demers et
 * al. 1987, section 1.4; Karp et al. 2000). Engine thread only.
 */
#include <stdint.h>

#include "lib/base/slot_map.h"
#include "lib/host/counters.h"

__BEGIN_DECLS

#define SL_SENDS_MAX 64 /* upper bound on the retransmit limit */

struct sl_rumor {
    uint64_t accuser_id;         /* for SUSPECT, DEAD, and REMOVED records; otherwise 0 */
    uint64_t pull_only_until_ns; /* when replies stop carrying a rumor that is no longer pushed */
    uint32_t previous, next;     /* links in `lists` or `pull_only` */
    uint8_t record_type;         /* enum sl_record_type */
    uint8_t traffic;             /* enum sl_class */
    uint8_t sends;
    bool pushed;
    uint8_t hops;     /* item stores only: hops from the originator, or 0 if local */
    bool allows_have; /* item stores only: may be announced by a HAVE instead of sent in full */
    bool is_orphan;   /* item stores only: a key whose writer is dead or has left */
};

struct sl_rumor_list {
    uint32_t head, tail;
};

struct sl_rumors {
    struct sl_slot_map map;
    struct sl_rumor *all;
    struct sl_rumor_list lists[SL_CLASS_COUNT][SL_SENDS_MAX];
    uint64_t used_lists[SL_CLASS_COUNT]; /* per class: bitmap of nonempty lists */
    struct sl_rumor_list pull_only;      /* rumors that only replies still carry, newest first */
    uint32_t pushed_count;
    uint64_t version; /* incremented when a rumor is added, removed, or made pull-only */
};

void sl_rumors_create(struct sl_rumors *rumors, struct sl_arena *arena, uint32_t capacity);

/*
 * Add or replace an item's rumor, with an initial send count of `sends`. A full table evicts the
 * oldest pull-only rumor or else the most-sent rumor of a lower-priority class. Non-membership
 * rumors never evict membership rumors, but may evict one of their own class that has been sent
 * more often. Return false if nothing can be evicted.
 */
bool sl_rumors_add(struct sl_rumors *rumors, uint32_t item, uint8_t record_type,
                   enum sl_class traffic, uint64_t accuser_id, uint32_t sends);
void sl_rumors_remove(struct sl_rumors *rumors, uint32_t item);
/* Remove all rumors of a class, including pull-only ones. */
void sl_rumors_remove_class(struct sl_rumors *rumors, enum sl_class traffic);

/* Number of rumors that are still pushed. */
static inline uint32_t sl_rumors_count(const struct sl_rumors *rumors)
{
    return rumors->pushed_count;
}

/* Return the class of the item's rumor, or SL_CLASS_COUNT if none is being pushed. */
static inline enum sl_class sl_rumors_item_traffic_class(const struct sl_rumors *rumors,
                                                         uint32_t item)
{
    uint32_t entry = sl_slot_map_find(&rumors->map, item);
    bool pushed = entry != SL_ENTRY_NONE && rumors->all[entry].pushed;
    return pushed ? (enum sl_class)rumors->all[entry].traffic : SL_CLASS_COUNT;
}

static inline uint32_t sl_rumor_item(const struct sl_rumors *rumors, uint32_t entry)
{
    return rumors->map.slots[entry];
}

/*
 * Iterate over the pushed rumors of a class in queue order. SL_ENTRY_NONE starts and ends the
 * iteration.
 */
uint32_t sl_rumors_next_in_class(const struct sl_rumors *rumors, enum sl_class traffic,
                                 uint32_t entry);
/* The first pushed rumor of a class that was sent at least `sends` times. */
uint32_t sl_rumors_first_with_min_sends(const struct sl_rumors *rumors, enum sl_class traffic,
                                        uint32_t sends);
/* Steps through the pull-only rumors, latest first, like sl_rumors_next_in_class(). */
uint32_t sl_rumors_next_pull_only(const struct sl_rumors *rumors, uint32_t entry);

/* Add to a rumor's send count. At `limit`, it becomes pull-only until pull_only_until_ns. */
void sl_rumors_add_sends(struct sl_rumors *rumors, uint32_t entry, uint32_t sends, uint32_t limit,
                         uint64_t pull_only_until_ns);
void sl_rumors_make_pull_only(struct sl_rumors *rumors, uint32_t item, uint64_t pull_only_until_ns);
/* Remove up to `max` expired pull-only rumors. */
void sl_rumors_expire(struct sl_rumors *rumors, uint64_t now_ns, uint32_t max);

__END_DECLS
