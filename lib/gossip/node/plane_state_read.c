/* SPDX-License-Identifier: BSD-3-Clause */
/* What other threads may ask about planes and paths. */
#include "lib/gossip/node/core.h"
#include "lib/wire/stand_in.h"

enum sl_path_state sl_engine_path(const struct sl_engine *e, uint64_t id, uint32_t plane)
{
    uint64_t word;
    const struct sl_paths *paths = e->fast.paths;
    const uint32_t slot = paths != NULL ? sl_view_find(e->view, id, &word) : SL_SLOT_NONE;
    const struct sl_cold *cold = slot != SL_SLOT_NONE ? sl_view_cold(e->view, slot) : NULL;
    if (cold == NULL)
        return SL_PATH_NONE;
    const struct sl_endpoint claimed =
        plane == 0 ? sl_cold_endpoint(cold, true, true) : sl_cold_second(cold);
    if (plane < SL_PLANES && sl_is_stand_in(&claimed, id))
        return SL_PATH_DOWN;
    const struct sl_endpoint at = sl_paths_address(&e->fast, cold, plane);
    if (!sl_endpoint_is_set(&at))
        return SL_PATH_NONE;
    if (!sl_word_is_live(word) || sl_paths_is_down(paths, slot, plane))
        return SL_PATH_DOWN;
    return id == e->self_id || sl_view_is_proven_in(e->view, slot, plane) ? SL_PATH_UP
                                                                          : SL_PATH_UNKNOWN;
}

struct sl_endpoint sl_engine_address(const struct sl_engine *e, uint64_t id)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    const struct sl_cold *cold = slot != SL_SLOT_NONE ? sl_view_cold(e->view, slot) : NULL;
    return cold != NULL ? sl_paths_usual(&e->fast, slot, cold) : (struct sl_endpoint){.port = 0};
}
