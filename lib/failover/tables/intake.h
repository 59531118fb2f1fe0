/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Applies the operations of the transfer to this node, in their order. Engine thread only. */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/*
 * Apply one operation, whose ID must be set. Return 0 or:
 * - -EINPROGRESS: It is partly done. Call again in a later step.
 * - -EAGAIN: It must wait for memory or for the standbys.
 * - -ENOSPC: The copy is full.
 * - -EBADMSG: It is not valid here.
 * - -EILSEQ: It is an audit, and the copy differs from its source.
 */
int sl_intake_apply(struct sl_engine *e, struct sl_table *table, const struct sl_table_op *op);

__END_DECLS
