/* SPDX-License-Identifier: BSD-3-Clause */
/* Callback tables through which lower layers call higher ones without including them. */
#include "lib/base/macros.h"
#include "lib/engine/engine_state.h"
#include "lib/failover/tables/table.h"
#include "lib/host/ownership.h"

sl_item_write_fn *const sl_item_writers[SL_ITEM_KIND_COUNT] = {
    [SL_ITEM_MEMBER] = sl_accusers_write_record,
    [SL_ITEM_TRANSITIVE] = sl_transitives_write,
};

const struct sl_piggyback sl_piggybacks[] = {
    {sl_zone_reports_write, sl_zone_has_new_reports},
    {NULL, NULL},
};

#define MODULE(name, state) &sl_##name##_module,
const struct sl_module *const sl_modules[] = {SL_MODULES(MODULE) NULL};

void (*const sl_items_validate_peer)(struct sl_engine *e,
                                     uint32_t slot) = sl_probe_validate_address;

static uint64_t pair_key_id(const struct sl_engine *e, uint32_t slot)
{
    return sl_reply_auth_is_paired(e, slot) ? sl_view_slot_id(e->view, slot) : 0;
}

uint64_t (*const sl_bulk_pair_key_id)(const struct sl_engine *e, uint32_t slot) = pair_key_id;

static void greet_peer(struct sl_engine *e, uint32_t slot)
{
    if (!sl_view_is_validated(e->view, slot) || sl_reply_auth_can_pair(e, slot))
        (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
}

void (*const sl_bulk_greet_peer)(struct sl_engine *e, uint32_t slot) = greet_peer;

static uint64_t zone_rtt_ns(struct sl_engine *e, uint32_t slot)
{
    return sl_probe_zone_rtt_estimator(e, slot)->smoothed_ns;
}

uint64_t (*const sl_log_zone_rtt_ns)(struct sl_engine *e, uint32_t slot) = zone_rtt_ns;

bool (*const sl_lease_is_member_up)(const struct sl_engine *e,
                                    uint64_t id) = sl_engine_member_is_up_and_live;

static void notify_modules(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    SL_MODULES_WITH (sl_modules, member_changed, m)
        m->member_changed(e, slot, word, previous);
}

const sl_member_observer_fn sl_member_observers[] = {
    sl_cert_expiry_observe,       sl_up_events_observe, sl_reply_auth_observe,
    sl_suspicion_observe,         sl_join_observe,      notify_modules,
    sl_service_observe,           sl_pending_observe,   sl_reachability_observe,
    sl_replication_observe_store, sl_tables_observe,    NULL};
const sl_member_observer_fn sl_member_liveness_observers[] = {sl_replication_observe,
                                                              sl_originators_observe, NULL};
