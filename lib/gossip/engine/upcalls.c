/* SPDX-License-Identifier: BSD-3-Clause */
/* Functions of higher rooms that lower ones call, against the direction of includes, in calling
 * order. */
#include "lib/gossip/engine/engine_state.h"

sl_item_write_fn *const sl_item_writers[SL_ITEM_KIND_COUNT] = {
    [SL_ITEM_MEMBER] = sl_witnesses_write,
    [SL_ITEM_PARCEL] = sl_parcels_write,
};

const struct sl_rider sl_riders[] = {
    {sl_zone_reports_write, sl_zone_reports_are_news},
    {NULL, NULL},
};

const struct sl_owned_rider sl_soft_rider = {sl_aggregates_write, sl_aggregates_are_asked};

void (*const sl_owned_prove)(struct sl_engine *e, uint32_t slot) = sl_probe_prove;

const sl_tag_observer_fn sl_tag_observer = sl_near_observe_tag;

static void observe_change(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)slot;
    (void)word;
    (void)previous;
    sl_engine_note_change(e);
}

const sl_member_observer_fn sl_member_observers[] = {
    observe_change,  sl_answers_observe,       sl_suspicion_observe, sl_join_observe,
    sl_near_observe, sl_service_observe_claim, sl_pending_observe,   NULL};
const sl_member_observer_fn sl_member_life_observers[] = {sl_owners_observe, sl_service_observe,
                                                          sl_aggregates_observe, NULL};
