/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Checks in advance that a series of writes will find memory. Used only by the store's writer. */
#include "lib/store/table/store.h"

__BEGIN_DECLS

/* Return true if the next `count` new items will get a slot. */
bool sl_store_has_free_slots(struct sl_store *store, uint32_t count);

/*
 * Return true if the next `count` cold records of up to `max_bytes` each can be allocated.
 * `max_bytes` must be at least 32 below the store's maximum record size.
 */
bool sl_store_has_free_records(struct sl_store *store, uint32_t count, size_t max_bytes);

__END_DECLS
