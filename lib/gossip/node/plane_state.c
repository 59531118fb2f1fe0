/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/macros.h"
#include "lib/gossip/node/core.h"
#include "lib/wire/placeholder.h"

/*
 * A plane is down if at least DOWN_THRESHOLD of its last HISTORY_LEN results (replies and path
 * failures) are failures of paths that were working.
 */
#define DOWN_THRESHOLD         4
#define HISTORY_LEN            5
/* Consecutive new path failures that take a partially down plane fully down again. */
#define PARTIAL_DOWN_THRESHOLD 8
/*
 * With up to this many peers, is_majority_down() does not count those that have no address in the
 * plane.
 */
#define SMALL_CLUSTER_PEERS    16
/* A plane failure is assumed to be detected within DETECT_NS plus DETECT_PERIODS probe periods. */
#define DETECT_NS              (10 * SL_SECOND_NS)
#define DETECT_PERIODS         8

static_assert(SL_PATH_FAILURES_REPORTED < 1 << SL_PATH_FAILURE_BITS,
              "the failure count must fit in its bit field");

void sl_planes_create(struct sl_engine *e, struct sl_arena *arena, struct sl_arena *arrays)
{
    if (!sl_endpoint_is_set(&e->config.second))
        return;
    uint8_t *of_slot = sl_arena_alloc(arrays, e->config.max_members, sizeof(*of_slot));
    void *until_reply = sl_arena_alloc(arrays, e->config.max_members, SL_PLANES);
    struct sl_planes *planes = sl_arena_alloc(arena, 1, sizeof(*planes));
    if (planes == NULL || of_slot == NULL || until_reply == NULL)
        return; /* the arena is only being sized, or is too small */
    planes->until_reply = until_reply;
    planes->paths.by_slot = of_slot;
    e->planes = planes;
}

uint32_t sl_planes_next_probe_plane(struct sl_planes *planes)
{
    if (!planes->all[planes->probe_plane].is_failure_suspected ||
        planes->all[planes->probe_plane ^ 1].is_failure_suspected)
        planes->probe_plane ^= 1;
    return planes->probe_plane;
}

/* ---- paths ---- */

static void emit_path_event(struct sl_engine *e, enum sl_event_type type, uint32_t slot,
                            uint32_t plane)
{
    const struct sl_event event = {
        .type = type,
        .id = sl_view_slot_id(e->view, slot),
        .word = sl_view_slot_word(e->view, slot),
        .endpoint = sl_engine_member_plane_endpoint(e, slot, plane),
        .cold = sl_view_cold_record(e->view, slot),
        .user = {.name = sl_plane_name(plane), .name_bytes = 1},
    };
    e->host.event(e->host.context, &event);
}

static void adjust_path_counts(struct sl_plane *plane_info, uint32_t fail_count, uint32_t change)
{
    if (fail_count == SL_PATH_FAILURES_REPORTED)
        plane_info->reported += change;
    else if (fail_count != 0)
        plane_info->unreported += change;
}

static void set_fail_count(struct sl_engine *e, uint32_t slot, uint32_t plane, uint32_t fail_count)
{
    struct sl_plane *plane_info = &e->planes->all[plane];
    uint8_t *byte = &e->planes->paths.by_slot[slot];
    const uint32_t before = sl_paths_fail_count(&e->planes->paths, slot, plane);
    if (fail_count == before)
        return;
    adjust_path_counts(plane_info, before, UINT32_MAX);
    adjust_path_counts(plane_info, fail_count, 1);
    __atomic_store_n(byte, (uint8_t)(*byte ^ (before ^ fail_count) << plane * SL_PATH_FAILURE_BITS),
                     __ATOMIC_RELAXED);
    __atomic_store_n(plane == 0 ? &e->stats.paths_a_down : &e->stats.paths_b_down,
                     plane_info->unreported + plane_info->reported, __ATOMIC_RELAXED);
    sl_engine_mark_changed(e, sl_view_slot_id(e->view, slot));
}

bool sl_planes_is_stale(const struct sl_planes *planes, uint32_t slot, uint32_t plane)
{
    return __atomic_load_n(&planes->until_reply[slot][plane], __ATOMIC_RELAXED) != SL_PATH_NONE;
}

void sl_planes_mark_stale(struct sl_planes *planes, uint32_t slot, uint32_t plane)
{
    uint8_t *state = &planes->until_reply[slot][plane];
    const bool has_failed =
        *state == SL_PATH_DOWN || sl_paths_fail_count(&planes->paths, slot, plane) != 0;
    __atomic_store_n(state, has_failed ? SL_PATH_DOWN : SL_PATH_UNKNOWN, __ATOMIC_RELAXED);
}

void sl_planes_clear_stale(struct sl_engine *e, uint32_t slot, uint32_t plane)
{
    if (!sl_planes_is_stale(e->planes, slot, plane))
        return;
    __atomic_store_n(&e->planes->until_reply[slot][plane], SL_PATH_NONE, __ATOMIC_RELAXED);
    sl_engine_mark_changed(e, sl_view_slot_id(e->view, slot));
}

void sl_planes_reset_path(struct sl_engine *e, uint32_t slot, uint32_t plane)
{
    sl_planes_mark_stale(e->planes, slot, plane);
    set_fail_count(e, slot, plane, 0);
}

void sl_planes_set_member_preference(struct sl_planes *planes, uint32_t slot, uint32_t plane)
{
    uint8_t *byte = &planes->paths.by_slot[slot];
    const uint8_t preferring =
        (uint8_t)((*byte & ~SL_PATHS_LAST_IS_B) | (plane != 0 ? SL_PATHS_LAST_IS_B : 0));
    if (*byte != preferring)
        __atomic_store_n(byte, preferring, __ATOMIC_RELAXED);
}

/* ---- whole planes ---- */

static void set_plane_state(struct sl_engine *e, uint32_t plane, enum sl_plane_state state)
{
    const bool was_up = sl_paths_state(&e->planes->paths, plane) == SL_PLANE_UP;
    const bool is_up = state == SL_PLANE_UP;
    const struct sl_event event = {
        .type = is_up ? SL_EVENT_PLANE_UP : SL_EVENT_PLANE_DOWN,
        .id = e->self_id,
        .user = {.name = sl_plane_name(plane), .name_bytes = 1},
    };
    __atomic_store_n(&e->planes->paths.states[plane], (uint8_t)state, __ATOMIC_RELAXED);
    e->planes->all[plane].recent = 0;
    sl_engine_mark_changed(e, 0);
    if (is_up == was_up)
        return;
    e->planes->all[plane].unreported_peak = e->planes->all[plane].unreported;
    __atomic_store_n(plane == 0 ? &e->stats.plane_a_down : &e->stats.plane_b_down, !is_up,
                     __ATOMIC_RELAXED);
    e->host.event(e->host.context, &event);
}

static bool is_majority_down(const struct sl_engine *e, uint32_t plane)
{
    const struct sl_plane *plane_info = &e->planes->all[plane];
    uint32_t peers = e->peers.count;
    for (uint32_t i = 0; e->peers.count <= SMALL_CLUSTER_PEERS && i < e->peers.count; i++) {
        const struct sl_endpoint at =
            sl_engine_member_plane_endpoint(e, sl_peers_get_slot(&e->peers, i), plane);
        peers -= !sl_endpoint_is_set(&at);
    }
    return 2 * (plane_info->unreported + plane_info->reported) > peers;
}

void sl_planes_record_reply(struct sl_engine *e, uint32_t slot, uint32_t plane)
{
    struct sl_paths *paths = &e->planes->paths;
    struct sl_plane *plane_info = &e->planes->all[plane];
    __atomic_store_n(&paths->last, (uint8_t)plane, __ATOMIC_RELAXED);
    plane_info->last_reply_ns = e->now_ns;
    plane_info->is_failure_suspected = false;
    plane_info->recent <<= 1;
    if (slot != SL_SLOT_NONE) {
        const bool was_reported =
            sl_paths_fail_count(paths, slot, plane) == SL_PATH_FAILURES_REPORTED;
        set_fail_count(e, slot, plane, 0);
        sl_planes_clear_stale(e, slot, plane);
        sl_planes_set_member_preference(e->planes, slot, plane);
        if (was_reported)
            emit_path_event(e, SL_EVENT_PATH_UP, slot, plane);
    }
    /*
     * Mark the plane up only once half of its failed paths have cleared. Replies on other paths do
     * not prove recovery, unless only one path has failed.
     */
    const enum sl_plane_state state = sl_paths_state(paths, plane);
    if ((state == SL_PLANE_SILENT || state == SL_PLANE_PARTIAL) &&
        (plane_info->unreported == 1 ||
         2 * plane_info->unreported <= plane_info->unreported_peak) &&
        !is_majority_down(e, plane))
        set_plane_state(e, plane, SL_PLANE_UP);
}

void sl_planes_mark_partially_up(struct sl_engine *e, uint32_t plane)
{
    set_plane_state(e, plane, SL_PLANE_PARTIAL);
}

/*
 * Return true if recent path failures show that the whole plane is down. One flapping path can
 * appear in the history several times, so a plane that is up also needs enough distinct failed
 * paths.
 */
static bool has_plane_failed(const struct sl_engine *e, uint32_t plane)
{
    const struct sl_plane *plane_info = &e->planes->all[plane];
    if (sl_paths_state(&e->planes->paths, plane) == SL_PLANE_PARTIAL)
        return (~plane_info->recent & ((1u << PARTIAL_DOWN_THRESHOLD) - 1)) == 0;
    /*
     * Another member has replied since the only failed path failed, so the fault is not local. That
     * remains true if departures make this path the majority.
     */
    if (plane_info->unreported + plane_info->reported == 1 && (plane_info->recent & 1) == 0)
        return false;
    return (__builtin_popcount(plane_info->recent & ((1u << HISTORY_LEN) - 1)) >= DOWN_THRESHOLD &&
            plane_info->unreported >= DOWN_THRESHOLD) ||
           is_majority_down(e, plane);
}

/*
 * Return true if no plane-down event is expected: either the latest result in the plane was a
 * reply, or the time to detect a plane failure has passed.
 */
static bool is_plane_failure_ruled_out(const struct sl_engine *e, const struct sl_plane *plane_info)
{
    return (plane_info->recent & 1) == 0 ||
           e->now_ns - plane_info->last_reply_ns >=
               DETECT_NS + DETECT_PERIODS * e->config.probe_period_ns;
}

/* Suppress the path-down event while the whole plane or the member itself may be down. */
static void record_repeated_failure(struct sl_engine *e, uint32_t slot, uint32_t plane,
                                    uint32_t fail_count)
{
    const bool is_path_specific = is_plane_failure_ruled_out(e, &e->planes->all[plane]);
    if (fail_count + 1 < SL_PATH_FAILURES_REPORTED) {
        set_fail_count(e, slot, plane, fail_count + 1);
    } else if (fail_count < SL_PATH_FAILURES_REPORTED && is_path_specific &&
               sl_word_status(sl_view_slot_word(e->view, slot)) == SL_ALIVE) {
        set_fail_count(e, slot, plane, SL_PATH_FAILURES_REPORTED);
        emit_path_event(e, SL_EVENT_PATH_DOWN, slot, plane);
    }
}

void sl_planes_record_failure(struct sl_engine *e, uint32_t slot, uint32_t plane)
{
    struct sl_plane *plane_info = &e->planes->all[plane];
    const uint32_t fail_count = sl_paths_fail_count(&e->planes->paths, slot, plane);
    if (fail_count == 0) {
        set_fail_count(e, slot, plane, 1);
        plane_info->recent = plane_info->recent << 1 | 1;
        plane_info->unreported_peak = SL_MAX(plane_info->unreported, plane_info->unreported_peak);
    }
    if (sl_paths_is_plane_down(&e->planes->paths, plane))
        return;
    /* If the latest result is a reply, a departure tipped the majority and some paths work. */
    if (has_plane_failed(e, plane))
        set_plane_state(e, plane,
                        (plane_info->recent & 1) != 0 ? SL_PLANE_SILENT : SL_PLANE_PARTIAL);
    else if (fail_count != 0)
        record_repeated_failure(e, slot, plane, fail_count);
}

void sl_planes_set_link(struct sl_engine *e, uint32_t plane, bool has_link)
{
    if (has_link == (sl_paths_state(&e->planes->paths, plane) == SL_PLANE_NO_LINK))
        set_plane_state(e, plane, has_link ? SL_PLANE_SILENT : SL_PLANE_NO_LINK);
}

/* ---- Queries, safe on any thread ---- */

enum sl_path_state sl_engine_member_path_state(const struct sl_engine *e, uint64_t id,
                                               uint32_t plane)
{
    uint64_t word;
    const struct sl_paths *paths = e->fast.paths;
    const uint32_t slot = paths != NULL ? sl_view_find(e->view, id, &word) : SL_SLOT_NONE;
    const struct sl_cold *cold = slot != SL_SLOT_NONE ? sl_view_cold_record(e->view, slot) : NULL;
    if (cold == NULL)
        return SL_PATH_NONE;
    const struct sl_endpoint claimed =
        plane == 0 ? sl_cold_endpoint(cold, true, true) : sl_cold_second_endpoint(cold);
    if (plane < SL_PLANES && sl_is_placeholder_address(&claimed, id))
        return SL_PATH_DOWN;
    const struct sl_endpoint at = sl_paths_address(&e->fast, cold, plane);
    if (!sl_endpoint_is_set(&at))
        return SL_PATH_NONE;
    if (!sl_word_is_live(word) || sl_paths_is_down(paths, slot, plane))
        return SL_PATH_DOWN;
    if (id == e->self_id)
        return SL_PATH_UP;
    const uint8_t stale = __atomic_load_n(&e->planes->until_reply[slot][plane], __ATOMIC_RELAXED);
    if (stale != SL_PATH_NONE)
        return (enum sl_path_state)stale;
    return sl_view_is_validated_in_plane(e->view, slot, plane) ? SL_PATH_UP : SL_PATH_UNKNOWN;
}

bool sl_engine_has_usable_path(const struct sl_engine *e, uint64_t id, uint32_t plane)
{
    const enum sl_path_state state = sl_engine_member_path_state(e, id, plane);
    /* If neither plane has path state, as on a single-plane node, report only plane a as usable. */
    if (state == SL_PATH_NONE)
        return plane == 0 && sl_engine_member_path_state(e, id, 1) == SL_PATH_NONE;
    return state != SL_PATH_DOWN;
}

struct sl_endpoint sl_engine_member_endpoint_by_id(const struct sl_engine *e, uint64_t id)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    const struct sl_cold *cold = slot != SL_SLOT_NONE ? sl_view_cold_record(e->view, slot) : NULL;
    return cold != NULL ? sl_paths_default_address(&e->fast, slot, cold)
                        : (struct sl_endpoint){.port = 0};
}
