/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Zones (failure domains), which live members name: the zone of each slot, the number of a zone's
 * live members (including this node), and a few of them as canaries. Index 0 stands for "default"
 * and for all zones that find no room. These cannot be distinguished, so no zone rule applies to
 * them. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/limits.h"

__BEGIN_DECLS

#define SL_ZONE_NONE     0u /* "default", or a zone that found no room */
#define SL_ZONE_CANARIES 8  /* members remembered of a zone: enough to probe two sets of three */

struct sl_zone {
    uint64_t id;                         /* the cluster's hash of its name */
    uint32_t live_count;                 /* members in it that are ALIVE or SUSPECT here */
    uint32_t next_canary;                /* index after that of the latest canary */
    uint32_t canaries[SL_ZONE_CANARIES]; /* slots of live members, preferably the latest that
                                              answered; SL_SLOT_NONE = none */
    uint16_t next;  /* the next zone in its hash chain; SL_ZONE_NONE ends that */
    bool is_silent; /* no member there answers (gossip/detect/zone.h) */
};

struct sl_zones {
    struct sl_zone *all;      /* 1..count-1 are in use */
    uint16_t *chains;         /* by id % capacity: the first zone of a hash chain */
    uint32_t count, capacity; /* SL_ZONE_NONE included */
    uint32_t silent_count;
    uint16_t *of_slot; /* index of each slot's zone while it is live; else 0. One thread writes,
                         others may load relaxed */
};

void sl_zones_create(struct sl_zones *zones, struct sl_arena *arena, uint32_t max_members);

/* Set-up: takes over the state of `from`, whose arrays have been copied already. */
void sl_zones_adopt(struct sl_zones *zones, const struct sl_zones *from);

/* The index of the zone with this id, which is added if it is new. id 0: "default". */
uint32_t sl_zones_enter(struct sl_zones *zones, uint64_t id);

/* The index of the zone with this id; SL_ZONE_NONE if it is not known. Any thread; while a zone is
 * being replaced, another thread may miss one. */
uint32_t sl_zones_find(const struct sl_zones *zones, uint64_t id);

/* Sets the zone of a live member, which may have been in another before. */
void sl_zones_put(struct sl_zones *zones, uint32_t slot, uint32_t zone);

/* The member is no longer live. No effect if it was not. */
void sl_zones_remove(struct sl_zones *zones, uint32_t slot);

/* The member has answered, so it replaces the oldest canary of its zone. */
void sl_zones_answered(struct sl_zones *zones, uint32_t slot);

static inline uint32_t sl_zones_of(const struct sl_zones *zones, uint32_t slot)
{
    return zones->of_slot[slot];
}

/* false: this slot's zone is silent. */
static inline bool sl_zones_is_open(const struct sl_zones *zones, uint32_t slot)
{
    return zones->silent_count == 0 || !zones->all[zones->of_slot[slot]].is_silent;
}

static inline void sl_zones_set_silent(struct sl_zones *zones, uint32_t zone, bool is_silent)
{
    zones->silent_count += (uint32_t)is_silent - zones->all[zone].is_silent;
    zones->all[zone].is_silent = is_silent;
}

__END_DECLS
