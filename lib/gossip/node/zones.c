/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/zones.h"

#include "lib/base/assert.h"
#include "lib/store/view/view.h"

static_assert(SL_ZONES_MAX <= UINT16_MAX, "an index has 16 bits");

/* Members per zone assumed when sizing the table. Zone failure detection ignores smaller zones. */
#define ZONE_MEMBERS 8
#define ZONES_MIN    64

static void clear_canaries(struct sl_zone *zone)
{
    for (uint32_t i = 0; i < SL_ZONE_CANARIES; i++)
        zone->canaries[i] = SL_SLOT_NONE;
    zone->next_canary = 0;
}

/* Return the member's index in zone->canaries, or SL_ZONE_CANARIES if it is absent. */
static uint32_t find_canary(const struct sl_zone *zone, uint32_t slot)
{
    uint32_t i = 0;
    while (i < SL_ZONE_CANARIES && zone->canaries[i] != slot)
        i++;
    return i;
}

void sl_zones_create(struct sl_zones *zones, struct sl_arena *arena, uint32_t max_members)
{
    const uint32_t wanted = max_members / ZONE_MEMBERS;
    zones->capacity = wanted < ZONES_MIN ? ZONES_MIN : SL_MIN(wanted, SL_ZONES_MAX);
    zones->count = 1;
    zones->all = sl_arena_alloc(arena, zones->capacity, sizeof(zones->all[0]));
    zones->chains = sl_arena_alloc(arena, zones->capacity, sizeof(zones->chains[0]));
    zones->of_slot = sl_arena_alloc(arena, max_members, sizeof(zones->of_slot[0]));
}

void sl_zones_finish_clone(struct sl_zones *zones, const struct sl_zones *from)
{
    zones->count = from->count;
}

/* Return the link that points to the zone, or the chain's terminating link if it is absent. */
static uint16_t *find_hash_chain_link(const struct sl_zones *zones, uint64_t id)
{
    uint16_t *link = &zones->chains[id % zones->capacity], zone;
    while ((zone = __atomic_load_n(link, __ATOMIC_ACQUIRE)) != SL_ZONE_NONE &&
           __atomic_load_n(&zones->all[zone].id, __ATOMIC_RELAXED) != id)
        link = &zones->all[zone].next;
    return link;
}

uint32_t sl_zones_find(const struct sl_zones *zones, uint64_t id)
{
    return __atomic_load_n(find_hash_chain_link(zones, id), __ATOMIC_RELAXED);
}

/* If the table is full, reuse the entry of a zone without live members. */
static uint32_t alloc_zone(struct sl_zones *zones)
{
    if (zones->count < zones->capacity)
        return zones->count++;
    for (uint32_t i = 1; i < zones->count; i++) {
        struct sl_zone *entry = &zones->all[i];
        if (entry->live_count > 0)
            continue;
        __atomic_store_n(find_hash_chain_link(zones, entry->id), entry->next, __ATOMIC_RELEASE);
        __atomic_store_n(&entry->next, SL_ZONE_NONE, __ATOMIC_RELAXED);
        return i;
    }
    return SL_ZONE_NONE;
}

uint32_t sl_zones_find_or_add(struct sl_zones *zones, uint64_t id)
{
    uint32_t zone = sl_zones_find(zones, id);
    if (id == 0 || zone != SL_ZONE_NONE || (zone = alloc_zone(zones)) == SL_ZONE_NONE)
        return zone;
    clear_canaries(&zones->all[zone]);
    __atomic_store_n(&zones->all[zone].id, id, __ATOMIC_RELAXED);
    __atomic_store_n(find_hash_chain_link(zones, id), (uint16_t)zone, __ATOMIC_RELEASE);
    return zone;
}

void sl_zones_assign_member(struct sl_zones *zones, uint32_t slot, uint32_t zone)
{
    SL_ASSERT(zone < zones->count);
    if (zones->of_slot[slot] == zone)
        return;
    sl_zones_remove_member(zones, slot);
    if (zone == SL_ZONE_NONE)
        return;
    struct sl_zone *entry = &zones->all[zone];
    __atomic_store_n(&zones->of_slot[slot], (uint16_t)zone, __ATOMIC_RELAXED);
    entry->live_count++;
    /*
     * Add the member to the zone's probe targets only if an entry is free, so that it does not
     * displace a member that has already replied.
     */
    if (find_canary(entry, SL_SLOT_NONE) != SL_ZONE_CANARIES)
        entry->canaries[find_canary(entry, SL_SLOT_NONE)] = slot;
}

void sl_zones_record_reply(struct sl_zones *zones, uint32_t slot)
{
    uint32_t zone = zones->of_slot[slot];
    if (zone == SL_ZONE_NONE)
        return;
    struct sl_zone *entry = &zones->all[zone];
    uint32_t *next = &entry->canaries[entry->next_canary++ % SL_ZONE_CANARIES];
    uint32_t index = find_canary(entry, slot);
    if (index != SL_ZONE_CANARIES)
        entry->canaries[index] = *next;
    *next = slot;
}

void sl_zones_remove_member(struct sl_zones *zones, uint32_t slot)
{
    uint32_t zone = zones->of_slot[slot];
    if (zone == SL_ZONE_NONE)
        return;
    struct sl_zone *entry = &zones->all[zone];
    __atomic_store_n(&zones->of_slot[slot], (uint16_t)SL_ZONE_NONE, __ATOMIC_RELAXED);
    SL_ASSERT(entry->live_count > 0);
    entry->live_count--;
    uint32_t index = find_canary(entry, slot);
    if (index != SL_ZONE_CANARIES)
        entry->canaries[index] = SL_SLOT_NONE;
}
