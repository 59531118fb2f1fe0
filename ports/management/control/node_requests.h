/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "ports/management/control/call.h"

__BEGIN_DECLS

/* The fields of a request that select members. */
#define SL_MEMBER_FILTER_FIELDS "id name status zone tags up or_unhealthy unresponsive"

/* Visit the next page of the members that match the call's filter. Return a handler status.
 * `slices` may be NULL. */
int sl_call_visit_members(struct sl_call *call, const bool *slices,
                          void (*visit)(struct sl_call *call, const struct sl_member_info *m));

__END_DECLS
