/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/monitor/up_set_event.h"

#include <stdio.h>

#define MIN_INTERVAL_NS (100 * SL_MILLISECOND_NS) /* minimum time between up-set-changed events */

struct notice {
    struct sl_engine_host *host;
    uint64_t self_id;
    uint32_t up_count;
    uint32_t reserved;
};

static int emit_up_set_event(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                             uint32_t bytes)
{
    const struct notice *notice = arguments;
    char text[SL_NAME_BYTES_MAX];
    const int text_bytes = snprintf(text, sizeof(text), "%u %s up", notice->up_count,
                                    notice->up_count == 1 ? "member is" : "members are");
    const struct sl_event event = {.type = SL_EVENT_UP_SET_CHANGED,
                                   .id = notice->self_id,
                                   .user = {.name = text, .name_bytes = (uint8_t)text_bytes}};
    (void)engine;
    (void)now_ns;
    (void)bytes;
    sl_engine_host_emit_event(notice->host, &event);
    return 0;
}

void sl_up_set_event_poll(struct sl_inspection *inspection, sl_up_set_submit_fn submit,
                          void *context)
{
    const struct sl_engine_reader reader = sl_inspection_engine_reader(inspection);
    struct sl_runtime *runtime = inspection->runtime;
    struct sl_census *census = &inspection->census;
    const struct sl_engine *engine = runtime->loop.engine;
    const uint64_t now_ns = sl_clock_now(&runtime->clock);
    const uint32_t link_ups = __atomic_load_n(&runtime->loop.watch.link_ups, __ATOMIC_RELAXED);
    sl_census_update(census, &reader);
    /*
     * Raise the event only after the join has finished, because the set of up members grows
     * continuously until then.
     */
    if (census->phase != SL_PHASE_MEMBER)
        return;
    const struct notice notice = {
        &runtime->host, sl_engine_self_id(engine),
        census->by_status[SL_STATUS_ALIVE] + census->by_status[SL_STATUS_SUSPECT], 0};
    const struct sl_command command = {
        .run = emit_up_set_event, .arguments = &notice, .bytes = sizeof(notice)};
    if ((!census->has_changed && link_ups == inspection->link_ups) ||
        now_ns < inspection->traffic_due_ns || submit(context, &command) != 0)
        return;
    census->has_changed = false;
    inspection->link_ups = link_ups;
    inspection->traffic_due_ns = now_ns + MIN_INTERVAL_NS;
}
