/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Adds the event "up-set-changed" whenever the set of members that
 * may get traffic changes, or their tags do. Changes of many members at once make one event. A
 * change that is undone at once makes one, too, because a program may have listed the members in
 * between. An event also follows when this node's link is back, because the kernel forgets next
 * hops and routes over a link that is down. Control thread.
 */
#include "dataplane/monitor/inspection.h"

__BEGIN_DECLS

/** Pass a command to the engine without waiting for it. Return 0 or a negative errno value. */
typedef int (*sl_traffic_submit_fn)(void *context, const struct sl_command *command);

/** Update the census, and have the engine add the event if one is due. */
void sl_traffic_event_poll(struct sl_inspection *inspection, sl_traffic_submit_fn submit,
                           void *context);

__END_DECLS
