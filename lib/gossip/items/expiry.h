/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * TTL expiry, using a timer wheel of 64 one-second buckets. Items with longer TTLs are requeued.
 * The kv read functions also check the expiry time, so they do not return a value that has expired
 * but is not yet swept. Engine thread only.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_items;
struct sl_state_record;

/* Schedule an item's expiry check. An item that is already scheduled is not moved. */
void sl_expiry_add(struct sl_engine *e, struct sl_items *items, uint32_t slot, uint32_t left_ms);
/* Remove an item from the timer wheel, if it is scheduled. */
void sl_expiry_remove(struct sl_items *items, uint32_t slot);

/* ---- Incremental sweep: eviction, originator scans, expiry, and manifests ---- */

/*
 * Do a bounded amount of store maintenance (eviction, expiry, and manifest building), and rearm the
 * sweep timer if work remains.
 */
void sl_items_sweep(struct sl_engine *e, struct sl_items *items);

/**
 * Expire a signed key that a peer reports as expired, if the wall clock agrees.
 *
 * A record that waited in the RX queue during a stall would otherwise expire late on this node.
 * Neither source suffices alone: the report is unsigned, and the clock may differ from the
 * originator's.
 *
 * @param record
 *   An unsigned record from a peer.
 * @return
 *   True if the key has been expired.
 */
bool sl_expiry_confirm(struct sl_engine *e, struct sl_items *items,
                       const struct sl_state_record *record);

__END_DECLS
