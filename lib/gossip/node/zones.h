/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Table of zones (failure domains). It tracks each live member's zone, the live count per zone
 * (including this node), and a few canaries: members to probe when testing the zone.
 *
 * Index 0 is shared by the default zone and any zones that do not fit, so zone failure detection
 * does not apply to it. Engine thread only, except where noted.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

#define SL_ZONE_NONE     0u /* the default zone, or a zone that did not fit in the table */
/*
 * Members remembered per zone as targets for testing its reachability (canaries). This is enough
 * for two sets of three.
 */
#define SL_ZONE_CANARIES 8

struct sl_zone {
    uint64_t id;          /* hash of the zone name */
    uint32_t live_count;  /* ALIVE and SUSPECT members */
    uint32_t next_canary; /* next entry of `canaries` to replace, modulo its size */
    /*
     * Slots of live members to probe when testing whether the zone is reachable, preferably ones
     * that replied recently. Unused entries are SL_SLOT_NONE.
     */
    uint32_t canaries[SL_ZONE_CANARIES];
    uint16_t next;  /* hash chain link, terminated by SL_ZONE_NONE */
    bool is_silent; /* none of its members reply (gossip/detect/zone.h) */
};

struct sl_zones {
    struct sl_zone *all;      /* indexed by zone; entries 1 to count - 1 are named zones */
    uint16_t *chains;         /* hash chain heads, indexed by id % capacity */
    uint32_t count, capacity; /* both include the SL_ZONE_NONE entry */
    uint32_t silent_count;
    /* Zone index per member slot, or 0 if not live. Other threads may use relaxed loads. */
    uint16_t *of_slot;
};

void sl_zones_create(struct sl_zones *zones, struct sl_arena *arena, uint32_t max_members);

/* Finish cloning `from`. The caller must already have copied the arrays. */
void sl_zones_finish_clone(struct sl_zones *zones, const struct sl_zones *from);

/* Find or add a zone. Return SL_ZONE_NONE if `id` is 0 or the table is full. */
uint32_t sl_zones_find_or_add(struct sl_zones *zones, uint64_t id);

/*
 * Return the zone's index, or SL_ZONE_NONE if it is unknown. Other threads may call this, but must
 * check the result: a lookup that races with a change to the table may miss or return another
 * zone's index.
 */
uint32_t sl_zones_find(const struct sl_zones *zones, uint64_t id);

/* Assign a live member to a zone, removing it from its previous one. */
void sl_zones_assign_member(struct sl_zones *zones, uint32_t slot, uint32_t zone);

/* Remove a member from its zone, if it has one. */
void sl_zones_remove_member(struct sl_zones *zones, uint32_t slot);

/*
 * Remember a member that has just replied as the preferred target for testing its zone's
 * reachability.
 */
void sl_zones_record_reply(struct sl_zones *zones, uint32_t slot);

static inline uint32_t sl_zones_get_index(const struct sl_zones *zones, uint32_t slot)
{
    return zones->of_slot[slot];
}

/* Return true unless the member's whole zone has stopped replying to this node. */
static inline bool sl_zones_is_responsive(const struct sl_zones *zones, uint32_t slot)
{
    return zones->silent_count == 0 || !zones->all[zones->of_slot[slot]].is_silent;
}

static inline void sl_zones_set_silent(struct sl_zones *zones, uint32_t zone, bool is_silent)
{
    zones->silent_count += (uint32_t)is_silent - zones->all[zone].is_silent;
    zones->all[zone].is_silent = is_silent;
}

__END_DECLS
