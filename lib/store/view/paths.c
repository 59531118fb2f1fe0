/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/paths.h"

/* What speaks against a path. Each reason weighs more than all those before it. */
enum {
    UNVALIDATED = 1 << 0,
    PLANE_SILENT = 1 << 1,
    PATH_SILENT = 1 << 2,
    NO_LINK = 1 << 3,
    FORBIDDEN = 1 << 4, /* the address may be anybody's, and the frame is no bare PING */
    NO_ADDRESS = 1 << 5,
};

static uint32_t weigh(const struct sl_fast *fast, uint32_t slot, const struct sl_endpoint *at,
                      bool is_for_probe)
{
    if (!sl_endpoint_is_set(at))
        return NO_ADDRESS;
    const enum sl_plane_state state = sl_paths_state(fast->paths, at->plane);
    uint32_t weight = state == SL_PLANE_NO_LINK  ? NO_LINK
                      : state == SL_PLANE_SILENT ? PLANE_SILENT
                                                 : 0;
    if (sl_paths_fail_count(fast->paths, slot, at->plane) != 0)
        weight |= PATH_SILENT;
    if (!sl_view_is_validated_in(fast->view, slot, at->plane))
        weight |= is_for_probe ? UNVALIDATED : FORBIDDEN;
    return weight;
}

struct sl_endpoint sl_paths_choose(const struct sl_fast *fast, uint32_t slot,
                                   const struct sl_cold *cold, uint32_t wish, bool is_for_probe)
{
    const struct sl_endpoint wished = sl_paths_address(fast, cold, wish);
    const uint32_t weight = weigh(fast, slot, &wished, is_for_probe);
    if (weight == 0)
        return wished;
    const struct sl_endpoint other = sl_paths_address(fast, cold, wish ^ 1);
    return weigh(fast, slot, &other, is_for_probe) < weight ? other : wished;
}

struct sl_endpoint sl_paths_latest(const struct sl_fast *fast, uint32_t slot,
                                   const struct sl_cold *cold)
{
    const struct sl_paths *paths = fast->paths;
    const uint32_t wish =
        sl_view_is_validated(fast->view, slot)
            ? (__atomic_load_n(&paths->of_slot[slot], __ATOMIC_RELAXED) & SL_PATHS_LAST_IS_B) != 0
            : __atomic_load_n(&paths->last, __ATOMIC_RELAXED);
    return sl_paths_choose(fast, slot, cold, wish, false);
}
