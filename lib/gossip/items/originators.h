/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Per-originator maintenance. When an originator dies, returns, is reaped, or publishes a manifest,
 * an incremental sweep removes its items or updates their SL_ITEM_HIDDEN flag. Engine thread only.
 *
 * A dead member's keys stay readable until it is reaped, unless their space is needed.
 * Evicted keys are restored only if the member returns.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_items;

/* Count a record of this originator that could not be stored. */
void sl_originators_count_rejected(struct sl_items *items, uint32_t originator_slot);
/* Schedule a sweep of the originator's items. */
void sl_originators_schedule_sweep(struct sl_engine *e, struct sl_items *items,
                                   uint32_t originator_slot);
/* Return true if any sweep is pending, which may free space. */
bool sl_originators_any_sweep_pending(const struct sl_items *items);
/* Return true if a sweep of this originator is pending or running. */
bool sl_originators_is_sweep_pending(const struct sl_items *items, uint32_t originator_slot);
/* Liveness observer that schedules sweeps in the kv and event stores. */
void sl_originators_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/*
 * Gossip the keys of recently departed originators once more or, under load, announce only their
 * last updates. Anti-entropy for these items (orphans.h) is slow, and skips nodes that have none
 * of them. Call this every round.
 */
void sl_originators_regossip_departed(struct sl_engine *e, struct sl_items *items);
/*
 * Continue the pending sweeps, decrementing the work budget *work_left. Return true if work
 * remains.
 */
bool sl_originators_sweep(struct sl_engine *e, struct sl_items *items, uint32_t *work_left);

/* ---- Eviction of departed members' items ---- */

/*
 * Start an eviction scan because an item did not fit. This is rate-limited, and does nothing for
 * the user event store.
 */
void sl_eviction_start(struct sl_engine *e, struct sl_items *items);
/*
 * Continue the eviction scan, decrementing the work budget *work_left. Return true if work remains.
 */
bool sl_eviction_sweep(struct sl_engine *e, struct sl_items *items, uint32_t *work_left);

__END_DECLS
