/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reads of a table or of the members' keys, beyond those in lib/host/kv_state.h. */
#include "lib/host/kv_state.h"

__BEGIN_DECLS

/* Prefetch up to SL_KV_BATCH_MAX items for sl_kv_get_by_id(). Any reader thread. */
void sl_kv_prefetch(const struct sl_kv *kv, const uint64_t *ids, uint32_t count);

/*
 * List the next item IDs in ascending order, including those of deleted keys, and return how many.
 * Advance *after_id, which is UINT64_MAX at the end. Unlike sl_kv_list(), this does a bounded
 * amount of work. Any reader thread.
 */
uint32_t sl_kv_scan_ids(const struct sl_kv *kv, uint64_t *after_id, uint64_t ids[SL_KV_BATCH_MAX]);

__END_DECLS
