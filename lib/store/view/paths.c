/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/paths.h"

/*
 * Penalties for choosing between a member's two network paths; the lower total wins. Each one
 * outweighs all of the preceding ones combined.
 */
enum {
    UNVALIDATED = 1 << 0,
    PLANE_SILENT = 1 << 1,
    PATH_SILENT = 1 << 2,
    NO_LINK = 1 << 3,
    FORBIDDEN = 1 << 4, /* only probes may be sent to an unvalidated address */
    NO_ADDRESS = 1 << 5,
};

static uint32_t path_penalty(const struct sl_fast *fast, uint32_t slot,
                             const struct sl_endpoint *at, bool is_for_probe)
{
    if (!sl_endpoint_is_set(at))
        return NO_ADDRESS;
    const enum sl_plane_state state = sl_paths_state(fast->paths, at->plane);
    uint32_t penalty = state == SL_PLANE_NO_LINK  ? NO_LINK
                       : state == SL_PLANE_SILENT ? PLANE_SILENT
                                                  : 0;
    if (sl_paths_fail_count(fast->paths, slot, at->plane) != 0)
        penalty |= PATH_SILENT;
    if (!sl_view_is_validated_in_plane(fast->view, slot, at->plane))
        penalty |= is_for_probe ? UNVALIDATED : FORBIDDEN;
    return penalty;
}

struct sl_endpoint sl_paths_choose(const struct sl_fast *fast, uint32_t slot,
                                   const struct sl_cold *cold, uint32_t preferred,
                                   bool is_for_probe)
{
    const struct sl_endpoint first_choice = sl_paths_address(fast, cold, preferred);
    const uint32_t penalty = path_penalty(fast, slot, &first_choice, is_for_probe);
    if (penalty == 0)
        return first_choice;
    const struct sl_endpoint other = sl_paths_address(fast, cold, preferred ^ 1);
    return path_penalty(fast, slot, &other, is_for_probe) < penalty ? other : first_choice;
}

struct sl_endpoint sl_paths_choose_by_last_reply(const struct sl_fast *fast, uint32_t slot,
                                                 const struct sl_cold *cold)
{
    const struct sl_paths *paths = fast->paths;
    const uint32_t preferred =
        sl_view_is_validated(fast->view, slot)
            ? (__atomic_load_n(&paths->by_slot[slot], __ATOMIC_RELAXED) & SL_PATHS_LAST_IS_B) != 0
            : __atomic_load_n(&paths->last, __ATOMIC_RELAXED);
    return sl_paths_choose(fast, slot, cold, preferred, false);
}
