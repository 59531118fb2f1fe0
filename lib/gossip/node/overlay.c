/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/overlay.h"

#include "lib/gossip/node/core.h"

/* Members per part of a scan, which bounds its latency. Each takes about 30 ns. */
#define SCAN_STEP_MEMBERS 1024
/* The fingers are chosen again after 1/CHANGED_SHARE of the members has joined or departed. */
#define CHANGED_SHARE     8
/* A finger and its stand-in. */
#define GROUP_SIZE        2
/*
 * Zones per doubling of the distance. With two, each of three zones sends directly to the others.
 */
#define ZONES_PER_OCTAVE  2

bool sl_member_is_replica(const struct sl_engine *e, uint32_t slot)
{
    return slot != SL_SLOT_NONE && slot != e->self_slot &&
           sl_word_is_live(sl_view_slot_word(e->view, slot)) &&
           !sl_engine_slot_is_revoked(e, slot) && !sl_member_has_field(e, slot, SL_FIELD_NO_STORE);
}

uint64_t sl_member_zone_id(const struct sl_engine *e, uint32_t slot)
{
    const uint32_t zone = sl_zones_get_index(&e->zones, slot);
    const bool is_live = sl_word_is_live(sl_view_slot_word(e->view, slot));
    if (zone != SL_ZONE_NONE || (is_live && e->zones.count < e->zones.capacity))
        return e->zones.all[zone].id;
    /* The table has only live members, and the zone may not have fit in it. */
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    return sl_engine_zone_id(e, cold->text + cold->name_bytes, cold->zone_bytes);
}

bool sl_member_is_remote(const struct sl_engine *e, uint32_t slot)
{
    return slot != SL_SLOT_NONE && sl_view_slot_word(e->view, slot) != 0 &&
           sl_member_zone_id(e, slot) != sl_member_zone_id(e, e->self_slot);
}

static uint64_t id_distance(const struct sl_engine *e, uint32_t slot)
{
    return sl_view_slot_id(e->view, slot) - e->self_id;
}

/* ---- The ring of zones ---- */

/* Return true if a member at this distance may follow the first `count` neighbors. */
static bool has_vacancy(const struct sl_overlay_ring *ring, uint32_t count, uint64_t distance)
{
    uint32_t members = 0, zones = 0;
    for (uint32_t i = count; i-- > 0;) {
        const struct sl_overlay_neighbor *before = &ring->all[i];
        if (__builtin_clzll(before->distance) != __builtin_clzll(distance))
            break;
        members += before->distance == distance;
        zones += before->distance != distance && before->is_finger;
    }
    return count < SL_RING_NEIGHBORS_MAX && members < GROUP_SIZE && zones < ZONES_PER_OCTAVE;
}

/* Return the number of neighbors that come before a member of another zone. */
static uint32_t find_position(const struct sl_engine *e, const struct sl_overlay_ring *ring,
                              uint32_t slot, uint64_t distance)
{
    uint32_t i = 0;
    while (i < ring->count && ring->all[i].distance < distance)
        i++;
    while (i < ring->count && ring->all[i].distance == distance &&
           id_distance(e, ring->all[i].slot) < id_distance(e, slot))
        i++;
    return i;
}

static void append_if_vacant(struct sl_overlay_ring *ring, uint32_t slot, uint64_t distance)
{
    const bool is_first = ring->count == 0 || ring->all[ring->count - 1].distance != distance;
    if (has_vacancy(ring, ring->count, distance))
        ring->all[ring->count++] = (struct sl_overlay_neighbor){distance, slot, is_first};
}

static void offer_to_zone_ring(struct sl_engine *e, uint32_t slot, uint64_t distance)
{
    struct sl_overlay_ring *ring = &e->overlay.rings[SL_RING_ZONES];
    const uint32_t position = find_position(e, ring, slot, distance);
    if (!has_vacancy(ring, position, distance) || !sl_member_is_replica(e, slot))
        return;
    const struct sl_overlay_ring old = *ring;
    ring->count = position;
    append_if_vacant(ring, slot, distance);
    for (uint32_t i = position; i < old.count; i++)
        append_if_vacant(ring, old.all[i].slot, old.all[i].distance);
}

/* ---- The ring of members ---- */

/* The fingers are 1, 2, 4, and so on places ahead. The scan offers the members in that order. */
static void offer_to_member_ring(struct sl_engine *e, uint32_t slot)
{
    struct sl_overlay *overlay = &e->overlay;
    struct sl_overlay_ring *ring = &overlay->rings[SL_RING_MEMBERS];
    if (__builtin_popcount(++overlay->rank) == 1)
        overlay->wanted = GROUP_SIZE;
    if (overlay->wanted == 0 || ring->count == SL_RING_NEIGHBORS_MAX ||
        !sl_member_is_replica(e, slot))
        return;
    ring->all[ring->count++] =
        (struct sl_overlay_neighbor){id_distance(e, slot), slot, overlay->wanted-- == GROUP_SIZE};
}

/* ---- Scanning ---- */

static void start_scan(struct sl_engine *e)
{
    struct sl_overlay *overlay = &e->overlay;
    overlay->state = SL_OVERLAY_SCANNING;
    overlay->changes_left = e->peers.count / CHANGED_SHARE + 1;
    overlay->zone_id = sl_engine_zone_id(e, e->config.zone, strlen(e->config.zone));
    overlay->scanned = overlay->rank = overlay->wanted = 0;
    for (int kind = 0; kind < SL_RING_KINDS; kind++)
        overlay->rings[kind].count = 0;
}

/* Scan up to the end of the ID space or of the ring. Return how many more members may be read. */
static uint32_t scan_members(struct sl_engine *e, uint32_t left)
{
    struct sl_overlay *overlay = &e->overlay;
    const uint64_t first_id = e->self_id + overlay->scanned + 1;
    const uint64_t last_id = first_id < e->self_id ? e->self_id - 1 : UINT64_MAX;
    struct sl_store_range range;
    struct sl_item member;
    sl_store_range_begin(&range, sl_view_get_store(e->view), first_id, last_id);
    for (; left > 0 && sl_store_range_next(&range, &member); left--) {
        overlay->scanned = member.id - e->self_id;
        if (!sl_word_is_live(member.word))
            continue;
        const uint64_t distance = sl_member_zone_id(e, member.slot) - overlay->zone_id;
        if (distance == 0)
            offer_to_member_ring(e, member.slot);
        else
            offer_to_zone_ring(e, member.slot, distance);
    }
    if (left > 0)
        overlay->scanned = last_id - e->self_id;
    return left;
}

bool sl_overlay_update(struct sl_engine *e)
{
    struct sl_overlay *overlay = &e->overlay;
    if (overlay->state == SL_OVERLAY_CURRENT)
        return true;
    if (overlay->state == SL_OVERLAY_OUTDATED)
        start_scan(e);
    for (uint32_t left = SCAN_STEP_MEMBERS; overlay->scanned != UINT64_MAX;) {
        if (left == 0)
            return false;
        left = scan_members(e, left);
    }
    /* Use the result once even if members have changed meanwhile, or it might never be used. */
    overlay->state = overlay->changes_left > 0 ? SL_OVERLAY_CURRENT : SL_OVERLAY_OUTDATED;
    return true;
}

/* ---- Changes ---- */

/* Return true if a member that is no neighbor would now be one that must be exact. */
static bool displaces_neighbor(const struct sl_engine *e, uint32_t slot, uint64_t zone_distance)
{
    const struct sl_overlay_ring *members = &e->overlay.rings[SL_RING_MEMBERS];
    const struct sl_overlay_ring *zones = &e->overlay.rings[SL_RING_ZONES];
    if (zone_distance != 0)
        return has_vacancy(zones, find_position(e, zones, slot, zone_distance), zone_distance);
    return members->count < GROUP_SIZE ||
           id_distance(e, slot) < members->all[GROUP_SIZE - 1].distance;
}

static bool affects_rings(const struct sl_engine *e, uint32_t slot, bool is_replica)
{
    const uint64_t zone_distance = is_replica ? sl_member_zone_id(e, slot) - e->overlay.zone_id : 0;
    for (int kind = 0; kind < SL_RING_KINDS; kind++) {
        const struct sl_overlay_ring *ring = &e->overlay.rings[kind];
        for (const struct sl_overlay_neighbor *at = ring->all; at < ring->all + ring->count; at++) {
            if (at->slot == slot)
                return !is_replica || zone_distance != (kind == SL_RING_ZONES ? at->distance : 0);
        }
    }
    return is_replica && displaces_neighbor(e, slot, zone_distance);
}

void sl_overlay_observe(struct sl_engine *e, uint32_t slot, enum sl_member_change change)
{
    struct sl_overlay *overlay = &e->overlay;
    if (overlay->changes_left == 0)
        return;
    if (affects_rings(e, slot, change != SL_MEMBER_DEPARTED && sl_member_is_replica(e, slot)))
        overlay->changes_left = 0;
    else if (change != SL_MEMBER_UPDATED)
        overlay->changes_left--;
    if (overlay->changes_left == 0 && overlay->state == SL_OVERLAY_CURRENT)
        overlay->state = SL_OVERLAY_OUTDATED;
}

uint32_t sl_overlay_substitute_replica(struct sl_engine *e, uint32_t slot)
{
    if (slot == SL_SLOT_NONE || !sl_member_has_field(e, slot, SL_FIELD_NO_STORE))
        return slot;
    const struct sl_overlay_ring *rings = e->overlay.rings;
    (void)sl_overlay_update(e);
    const uint32_t near_count = rings[SL_RING_MEMBERS].count;
    const uint32_t count = near_count + rings[SL_RING_ZONES].count;
    if (count == 0)
        return SL_SLOT_NONE;
    const uint32_t i = sl_random_below(&e->random, count);
    slot = i < near_count ? rings[SL_RING_MEMBERS].all[i].slot
                          : rings[SL_RING_ZONES].all[i - near_count].slot;
    return sl_member_is_replica(e, slot) && sl_view_is_validated(e->view, slot) ? slot
                                                                                : SL_SLOT_NONE;
}
