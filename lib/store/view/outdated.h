/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * An accusation or a LEFT can raise a member's incarnation without supplying that incarnation's
 * ALIVE record. The stored claim is then outdated: it may lack a new address, tag, or drain. The
 * claim of an ALIVE member is never outdated.
 */
#include "lib/store/view/view.h"

__BEGIN_DECLS

/* Return whether the stored claim predates `word`, the slot's state word. Thread-safe. */
bool sl_view_is_claim_outdated(const struct sl_view *view, uint32_t slot, uint64_t word);

/*
 * Record whether the claim that was just stored is outdated. Advancing a state word does this
 * automatically. Engine thread only.
 */
void sl_view_set_claim_outdated(struct sl_view *view, uint32_t slot, bool is_outdated);

__END_DECLS
