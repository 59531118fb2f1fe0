/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Raises the up-set-changed event when the set of up members or their tags change. Simultaneous
 * changes are coalesced. A change that is immediately reverted still raises the event, because a
 * client may have listed the members in between. So does the recovery of this node's link, because
 * the kernel deletes next hops and routes when a link goes down. Runs on the control thread.
 */
#include "ports/management/alarms/inspection.h"

__BEGIN_DECLS

/** Pass a command to the engine without waiting for it. Return 0 or a negative errno value. */
typedef int (*sl_up_set_submit_fn)(void *context, const struct sl_command *command);

/** Recount the members, and have the engine raise an up-set-changed event if one is due. */
void sl_up_set_event_poll(struct sl_inspection *inspection, sl_up_set_submit_fn submit,
                          void *context);

__END_DECLS
