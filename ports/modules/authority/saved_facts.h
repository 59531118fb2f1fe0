/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node's own copy of its facts, which keeps them in force after a restart while the store is
 * unreachable. The file (os/saved_file.h) has one fact per line, in the format of fact_json.h.
 * One thread. */
#include "ports/modules/authority/store.h"

__BEGIN_DECLS

/* Calls `take` for each fact that the authority signed for the store's cluster. Returns the number
 * of invalid lines, or -errno. */
int sl_saved_facts_read(int fd, const struct sl_authority_store *store,
                        void (*take)(void *context, const struct sl_fact *fact), void *context);

__END_DECLS
