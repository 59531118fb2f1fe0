/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Removal of a reaped member's items. Its slot may be reused soon, so the items move to a separate
 * list at once, and are then erased incrementally. Engine thread only.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_items;

/* Liveness observer that detaches the keys and events of a reaped member. */
void sl_originators_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/*
 * Return true if the member may have been reaped and added again while its old items still await
 * removal. Its records must not be stored until then.
 */
bool sl_originators_may_have_detached_items(const struct sl_items *items, uint32_t originator_slot);

__END_DECLS
