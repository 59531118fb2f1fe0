/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * This node's neighbors among the members that store key-value state, along which the change logs
 * are relayed (gossip/log/relay.h). As in Chord (Stoica et al., 2001), they are at exponentially
 * growing distances on two rings: the members of this zone by ID, and the other zones by zone ID.
 *
 * Only the nearest neighbor on each ring must be exact. The others only balance the trees, so the
 * member table is scanned again only if a neighbor changes, or after an eighth of the members has.
 * A change of membership thus costs O(log N) on average. Engine thread only.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

/* Neighbors per ring: a finger and its stand-in for each of 24 doublings of the distance. */
#define SL_RING_NEIGHBORS_MAX 48

enum sl_ring_kind { SL_RING_MEMBERS, SL_RING_ZONES, SL_RING_KINDS };

struct sl_overlay_neighbor {
    uint64_t distance; /* from this node's member ID or zone ID, modulo 2^64 */
    uint32_t slot;
    bool is_finger; /* otherwise, it only stands in for the neighbor before it */
};

struct sl_overlay_ring {
    uint32_t count;
    struct sl_overlay_neighbor all[SL_RING_NEIGHBORS_MAX]; /* nearest first */
};

enum sl_overlay_state { SL_OVERLAY_OUTDATED, SL_OVERLAY_SCANNING, SL_OVERLAY_CURRENT };

struct sl_overlay {
    enum sl_overlay_state state;
    uint32_t changes_left; /* members that may join or depart before the next scan */
    uint64_t zone_id;      /* this node's */
    uint64_t scanned;      /* distance up to which the scan has read the member table */
    uint32_t rank;         /* members of this zone that it has seen */
    uint32_t wanted;       /* how many of the next ones it makes neighbors */
    struct sl_overlay_ring rings[SL_RING_KINDS];
};

/* Return true for another member that is live, is not revoked, and stores key-value state. */
bool sl_member_is_replica(const struct sl_engine *e, uint32_t slot);

/* Return the ID of a member's zone. */
uint64_t sl_member_zone_id(const struct sl_engine *e, uint32_t slot);

/* Return true for a member in another zone than this node, even if it has departed. */
bool sl_member_is_remote(const struct sl_engine *e, uint32_t slot);

enum sl_member_change { SL_MEMBER_JOINED, SL_MEMBER_UPDATED, SL_MEMBER_DEPARTED };

void sl_overlay_observe(struct sl_engine *e, uint32_t slot, enum sl_member_change change);

/* Do a bounded part of a scan if one is needed. Return true if the rings are complete. */
bool sl_overlay_update(struct sl_engine *e);

/*
 * Return `slot` if that member stores key-value state, or else a random validated neighbor, or
 * SL_SLOT_NONE. This finds the replicas even if few members have a store.
 */
uint32_t sl_overlay_substitute_replica(struct sl_engine *e, uint32_t slot);

__END_DECLS
