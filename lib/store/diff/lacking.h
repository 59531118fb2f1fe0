/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Which of the items that another node names does a store lack? Any thread inside a read-side
 * critical section. */
#include "lib/store/table/store.h"
#include "lib/wire/have_record.h"

__BEGIN_DECLS

/* Finds the item that a HAVE names; false: there is none. Two items whose ids have the same upper
 * half are rare, and a comparison finds what is missed. */
bool sl_lacking_find(const struct sl_store *store, struct sl_have have, struct sl_table_item *out);

/* Keeps only the HAVEs of items that the store lacks, or holds in an earlier version. */
void sl_lacking_filter(const struct sl_store *store, struct sl_haves *haves);

__END_DECLS
