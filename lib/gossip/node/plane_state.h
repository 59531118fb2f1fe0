/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Reachability of each path and each plane on a dual-plane node. See lib/gossip/detect/PLANES.md.
 * Engine thread only.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/host/planes.h"
#include "lib/store/view/paths.h"

__BEGIN_DECLS

struct sl_engine;

/* Failed path tests before a path-down event. A path is avoided from its first failure on. */
#define SL_PATH_FAILURES_REPORTED 5

struct sl_plane {
    uint32_t unreported;      /* failed paths without a path-down event yet */
    uint32_t reported;        /* failed paths with a path-down event */
    uint32_t unreported_peak; /* peak of `unreported` since the plane went down */
    uint32_t recent; /* result history, newest in bit 0; 1 is a new path failure, 0 a reply */
    uint64_t last_reply_ns;    /* time of the last reply in this plane */
    bool is_failure_suspected; /* a member replied only in the other plane since last_reply_ns */
};

struct sl_planes {
    struct sl_paths paths;
    struct sl_plane all[SL_PLANES];
    /*
     * Per slot and plane, the enum sl_path_state to report instead of SL_PATH_UP until the next
     * reply, or SL_PATH_NONE. Other threads read it with relaxed atomic loads.
     */
    uint8_t (*until_reply)[SL_PLANES];
    uint32_t probe_plane; /* plane in which the latest probe started */
};

/* Allocate the path state. Do nothing on a single-plane node. */
void sl_planes_create(struct sl_engine *e, struct sl_arena *arena, struct sl_arena *arrays);
/*
 * Return the plane for the next probe. Planes alternate, but if exactly one has
 * is_failure_suspected set, probes stay in that one.
 */
uint32_t sl_planes_next_probe_plane(struct sl_planes *planes);
/* Record a reply in a plane. `slot` is SL_SLOT_NONE if the source is not the member's address. */
void sl_planes_record_reply(struct sl_engine *e, uint32_t slot, uint32_t plane);
/*
 * Mark an unresponsive plane as only partially down, because randomly sampled members reply in it.
 */
void sl_planes_mark_partially_up(struct sl_engine *e, uint32_t plane);
/* Prefer this plane for frames to the member, as long as that path is up. */
void sl_planes_set_member_preference(struct sl_planes *planes, uint32_t slot, uint32_t plane);
/* Record a failed test of the path to a live member. */
void sl_planes_record_failure(struct sl_engine *e, uint32_t slot, uint32_t plane);
/* Stop reporting a path as up until its next reply, which then counts as a member change. */
void sl_planes_mark_stale(struct sl_planes *planes, uint32_t slot, uint32_t plane);
/* Undo sl_planes_mark_stale(), because the path has replied or its slot is about to be freed. */
void sl_planes_clear_stale(struct sl_engine *e, uint32_t slot, uint32_t plane);
/* Return true if the path has had no reply since sl_planes_mark_stale(). Safe on any thread. */
bool sl_planes_is_stale(const struct sl_planes *planes, uint32_t slot, uint32_t plane);
/* Reset a path's failure count and mark it stale, because the member or its address is gone. */
void sl_planes_reset_path(struct sl_engine *e, uint32_t slot, uint32_t plane);
/*
 * Record a link state change. After link up, the plane stays down until replies show that it has
 * recovered.
 */
void sl_planes_set_link(struct sl_engine *e, uint32_t plane, bool has_link);

__END_DECLS
