/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Path selection for nodes with two network planes. The engine publishes the state of each path
 * (lib/gossip/node/plane_state.h), and any reader of the view can use it to choose a member's
 * address.
 */
#include <stdint.h>

#include "lib/store/view/published.h"

__BEGIN_DECLS

enum sl_plane_state {
    SL_PLANE_UP,
    SL_PLANE_PARTIAL, /* reported down, but some members reply, so paths are rated individually */
    SL_PLANE_SILENT,  /* many members are unresponsive in this plane */
    SL_PLANE_NO_LINK,
};

/*
 * Layout of a member's byte in sl_paths.by_slot: a 3-bit count of failed path tests for each plane,
 * and a flag that is set if its latest reply came through plane b.
 */
#define SL_PATH_FAILURE_BITS 3
#define SL_PATHS_LAST_IS_B   0x80u

/* The engine is the only writer. Other threads must read with relaxed atomic loads. */
struct sl_paths {
    uint8_t *by_slot;
    uint8_t states[SL_PLANES]; /* enum sl_plane_state */
    uint8_t last;              /* plane of the latest reply from any member */
};

/* Return the number of consecutive failed tests of the path to a member in one network plane. */
static inline uint32_t sl_paths_fail_count(const struct sl_paths *paths, uint32_t slot,
                                           uint32_t plane)
{
    const uint32_t all = __atomic_load_n(&paths->by_slot[slot], __ATOMIC_RELAXED);
    return all >> plane * SL_PATH_FAILURE_BITS & ((1u << SL_PATH_FAILURE_BITS) - 1);
}

static inline enum sl_plane_state sl_paths_state(const struct sl_paths *paths, uint32_t plane)
{
    return (enum sl_plane_state)__atomic_load_n(&paths->states[plane], __ATOMIC_RELAXED);
}

/* Return whether the whole plane is considered down. */
static inline bool sl_paths_is_plane_down(const struct sl_paths *paths, uint32_t plane)
{
    return sl_paths_state(paths, plane) >= SL_PLANE_SILENT;
}

/* Return whether the path has failed its latest test or its whole plane is down. */
static inline bool sl_paths_is_down(const struct sl_paths *paths, uint32_t slot, uint32_t plane)
{
    return sl_paths_is_plane_down(paths, plane) || sl_paths_fail_count(paths, slot, plane) != 0;
}

/* Return the member's address in a plane. The port is 0 if there is no common address family. */
static inline struct sl_endpoint sl_paths_address(const struct sl_fast *fast,
                                                  const struct sl_cold *cold, uint32_t plane)
{
    if (__builtin_expect(plane == 0, 1))
        return sl_cold_endpoint(cold, sl_endpoint_is_set(&fast->self_v4),
                                sl_endpoint_is_set(&fast->self_v6));
    struct sl_endpoint second = sl_cold_second_endpoint(cold);
    if (plane != 1 || fast->paths == NULL ||
        sl_endpoint_is_v4(&second) != sl_endpoint_is_v4(&fast->self_second))
        memset(&second, 0, sizeof(second));
    return second;
}

/*
 * Return the member's address in the healthier plane, or in the `preferred` plane on a tie. For
 * probes, an unvalidated address ranks above a failed path. Other frames always use a validated
 * address if there is one. Requires two planes.
 */
struct sl_endpoint sl_paths_choose(const struct sl_fast *fast, uint32_t slot,
                                   const struct sl_cold *cold, uint32_t preferred,
                                   bool is_for_probe);

/* Like sl_paths_choose(), preferring the plane of the latest reply. */
struct sl_endpoint sl_paths_choose_by_last_reply(const struct sl_fast *fast, uint32_t slot,
                                                 const struct sl_cold *cold);

/* Return the destination for frames other than probes. The port is 0 if there is none. */
static inline struct sl_endpoint sl_paths_default_address(const struct sl_fast *fast, uint32_t slot,
                                                          const struct sl_cold *cold)
{
    return fast->paths == NULL ? sl_paths_address(fast, cold, 0)
                               : sl_paths_choose_by_last_reply(fast, slot, cold);
}

__END_DECLS
