/* SPDX-License-Identifier: BSD-3-Clause */
/* Proven members: those that have answered this node at their address. */
#include "lib/member/member_state.h"

static bool is_at(const struct sl_engine *e, uint32_t slot, const struct sl_endpoint *from)
{
    struct sl_endpoint endpoint = sl_engine_endpoint(e, slot);
    return sl_endpoint_is_set(&endpoint) && sl_ip_equal(&endpoint, from);
}

void sl_proof_note(struct sl_engine *e, uint64_t id, const struct sl_endpoint *from)
{
    uint32_t slot = sl_view_find(e->view, id, NULL);
    sl_silent_addresses_heard(&e->silent, from);
    if (slot == SL_SLOT_NONE || is_at(e, slot, from))
        sl_responders_note(&e->responders, id, from);
    if (slot == SL_SLOT_NONE || !is_at(e, slot, from))
        return;
    sl_view_prove(e->view, slot);
    (void)sl_admission_clear_secondhand(e, slot);
}

bool sl_proof_has(const struct sl_engine *e, const struct sl_input *input)
{
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    return slot != SL_SLOT_NONE && sl_view_is_proven(e->view, slot) && is_at(e, slot, &input->from);
}
