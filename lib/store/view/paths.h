/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Which of a member's two addresses a node with two planes sends to. The engine writes what it
 * knows of each path (lib/gossip/node/plane_state.h); any thread that may read the view can choose
 * by that. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/store/view/published.h"

__BEGIN_DECLS

enum sl_plane_state {
    SL_PLANE_UP,
    SL_PLANE_PATCHY, /* it is reported down, but members answer there: each path counts by itself */
    SL_PLANE_SILENT, /* many members do not answer there */
    SL_PLANE_NO_LINK,
};

/* A member's byte has the strikes of each path, and the plane in which it answered last. */
#define SL_PATH_FAILURE_BITS 3
#define SL_PATHS_LAST_IS_B   0x80u

/* The engine stores each field relaxed, and others load it so. */
struct sl_paths {
    uint8_t *of_slot;
    uint8_t states[SL_PLANES]; /* enum sl_plane_state */
    uint8_t last;              /* the plane of the latest answer of any member */
};

/* Tests in a row that a path has failed; 0: it is not known to be silent. */
static inline uint32_t sl_paths_fail_count(const struct sl_paths *paths, uint32_t slot,
                                           uint32_t plane)
{
    const uint32_t all = __atomic_load_n(&paths->of_slot[slot], __ATOMIC_RELAXED);
    return all >> plane * SL_PATH_FAILURE_BITS & ((1u << SL_PATH_FAILURE_BITS) - 1);
}

static inline enum sl_plane_state sl_paths_state(const struct sl_paths *paths, uint32_t plane)
{
    return (enum sl_plane_state)__atomic_load_n(&paths->states[plane], __ATOMIC_RELAXED);
}

/* Do all paths in this plane count as down? */
static inline bool sl_paths_are_all_down(const struct sl_paths *paths, uint32_t plane)
{
    return sl_paths_state(paths, plane) >= SL_PLANE_SILENT;
}

/* Is the path silent, or its whole plane down? */
static inline bool sl_paths_is_down(const struct sl_paths *paths, uint32_t slot, uint32_t plane)
{
    return sl_paths_are_all_down(paths, plane) || sl_paths_fail_count(paths, slot, plane) != 0;
}

/* The member's address in a plane; port 0: it and this node have none of one family there. */
static inline struct sl_endpoint sl_paths_address(const struct sl_fast *fast,
                                                  const struct sl_cold *cold, uint32_t plane)
{
    if (__builtin_expect(plane == 0, 1))
        return sl_cold_endpoint(cold, sl_endpoint_is_set(&fast->self_v4),
                                sl_endpoint_is_set(&fast->self_v6));
    struct sl_endpoint second = sl_cold_second(cold);
    if (plane != 1 || fast->paths == NULL ||
        sl_endpoint_is_v4(&second) != sl_endpoint_is_v4(&fast->self_second))
        memset(&second, 0, sizeof(second));
    return second;
}

/* The address of the better path, or that in the plane `wish` if neither is better. is_for_probe:
 * a path that may live is better than a silent one, even if the member is not validated there. Else
 * a validated member always gets an address at which it is validated. Only with two planes. */
struct sl_endpoint sl_paths_choose(const struct sl_fast *fast, uint32_t slot,
                                   const struct sl_cold *cold, uint32_t wish, bool is_for_probe);

/* Like sl_paths_choose(), with the plane that answered last as the wish. */
struct sl_endpoint sl_paths_latest(const struct sl_fast *fast, uint32_t slot,
                                   const struct sl_cold *cold);

/* The address for all frames but probes, with one plane or two; port 0: none. */
static inline struct sl_endpoint sl_paths_usual(const struct sl_fast *fast, uint32_t slot,
                                                const struct sl_cold *cold)
{
    return fast->paths == NULL ? sl_paths_address(fast, cold, 0)
                               : sl_paths_latest(fast, slot, cold);
}

__END_DECLS
