/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * TTL expiry, using a timer wheel of 64 one-second buckets. Items with longer TTLs are requeued.
 * The kv read functions also check the expiry time, so they do not return a value that has expired
 * but is not yet swept. Engine thread only.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_items;

/* Schedule an item's expiry check. An item that is already scheduled is not moved. */
void sl_expiry_add(struct sl_engine *e, struct sl_items *items, uint32_t slot, uint32_t left_ms);
/* Remove an item from the timer wheel, if it is scheduled. */
void sl_expiry_remove(struct sl_items *items, uint32_t slot);
/* Arm the sweep timer for the next bucket, unless it will fire earlier. */
void sl_expiry_arm_timer(struct sl_engine *e, struct sl_items *items);

__END_DECLS
