/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/detect/errands.h"

#include "lib/detect/detect_state.h"

void sl_errands_take(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_errands *errands = &e->detect->errands;
    const uint32_t slot = sl_view_find(e->view, input->body.probe.target_id, NULL);
    if (slot == SL_SLOT_NONE || slot == e->self_slot || sl_view_is_proven(e->view, slot))
        return;
    const struct sl_endpoint at = sl_engine_endpoint(e, slot);
    if (sl_silent_addresses_is_crowded(&e->silent, &at, e->now_ns))
        return;
    errands->all[errands->next++ % SL_ERRANDS_MAX] = (struct sl_errand){
        .body = input->body.probe,
        .until_ns = e->now_ns + SL_WAIT_STRETCH_MAX * e->config.probe_helper_wait_ns,
        /* The PING is sealed as a worker would seal it: see answers.h. */
        .number = input->header.probe | (input->is_by_group ? SL_PROBE_EITHER : 0),
    };
    (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
}

void sl_errands_run(struct sl_engine *e, uint64_t member_id, const struct sl_endpoint *at)
{
    for (uint32_t i = 0; i < SL_ERRANDS_MAX; i++) {
        struct sl_errand *errand = &e->detect->errands.all[i];
        struct sl_buffer buffer;
        uint32_t length;
        if (errand->body.target_id != member_id || e->now_ns >= errand->until_ns ||
            !sl_engine_begin(e, SL_FRAME_PING, errand->number, &buffer, &length))
            continue;
        errand->until_ns = 0;
        sl_probe_body_write(buffer.bytes, &errand->body);
        sl_count(&e->counters.relays, 1);
        sl_engine_send_for(e, &buffer, length, SL_CLASS_PROBE, at, member_id);
    }
}
