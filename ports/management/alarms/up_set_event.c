/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/management/alarms/up_set_event.h"

#include <stdio.h>

#include "lib/gossip/node/core.h"

#define MIN_INTERVAL_NS (100 * SL_MILLISECOND_NS) /* minimum time between up-set-changed events */

static int emit_up_set_event(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                             uint32_t bytes)
{
    const uint32_t up_count = *(const uint32_t *)arguments;
    char text[SL_NAME_BYTES_MAX];
    const int text_bytes = snprintf(text, sizeof(text), "%u %s up", up_count,
                                    up_count == 1 ? "member is" : "members are");
    const struct sl_event event = {.type = SL_EVENT_UP_SET_CHANGED,
                                   .id = engine->self_id,
                                   .user = {.name = text, .name_bytes = (uint8_t)text_bytes}};
    (void)now_ns;
    (void)bytes;
    engine->host.event(engine->host.context, &event);
    return 0;
}

void sl_up_set_event_poll(struct sl_inspection *inspection, sl_up_set_submit_fn submit,
                          void *context)
{
    struct sl_census *census = &inspection->census;
    const uint64_t now_ns = inspection->read_clock(inspection);
    const uint32_t link_ups = inspection->link_up_count != NULL
                                  ? __atomic_load_n(inspection->link_up_count, __ATOMIC_RELAXED)
                                  : 0;
    sl_census_update(census, &inspection->reader);
    /*
     * Raise the event only after the join has finished, because the set of up members grows
     * continuously until then.
     */
    if (census->phase != SL_PHASE_MEMBER)
        return;
    const uint32_t up_count =
        census->by_status[SL_STATUS_ALIVE] + census->by_status[SL_STATUS_SUSPECT];
    const struct sl_command command = {
        .run = emit_up_set_event, .arguments = &up_count, .bytes = sizeof(up_count)};
    if ((!census->has_changed && link_ups == inspection->link_ups) ||
        now_ns < inspection->traffic_due_ns || submit(context, &command) != 0)
        return;
    census->has_changed = false;
    inspection->link_ups = link_ups;
    inspection->traffic_due_ns = now_ns + MIN_INTERVAL_NS;
}
