/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Matching of a peer's HAVE advertisements against the local store. Call from any thread, inside an
 * RCU read-side critical section.
 */
#include "lib/store/table/store.h"
#include "lib/wire/have_record.h"

__BEGIN_DECLS

/*
 * Find the item that a HAVE entry refers to, or return false. An entry has only the upper 32 bits
 * of the ID. Collisions are rare, and anti-entropy repairs any update that they hide.
 */
bool sl_have_find_item(const struct sl_store *store, struct sl_have have,
                       struct sl_hashtable_item *out);

/* Keep only the entries for items that are missing from the store or may be outdated. */
void sl_haves_filter_missing(const struct sl_store *store, struct sl_haves *haves);

__END_DECLS
