/* SPDX-License-Identifier: BSD-3-Clause */
/* Proven members: those that have answered this node at their address. */
#include "lib/gossip/member/member_state.h"

void sl_proof_note(struct sl_engine *e, uint64_t id, const struct sl_endpoint *from)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    const bool is_there = slot != SL_SLOT_NONE && sl_engine_is_at(e, slot, from);
    sl_silent_addresses_heard(&e->silent, from);
    if (slot == SL_SLOT_NONE || is_there)
        sl_responders_note(&e->responders, id, from);
    if (e->planes != NULL)
        sl_planes_heard(e, is_there ? slot : SL_SLOT_NONE, from->plane);
    if (!is_there)
        return;
    sl_view_prove_in(e->view, slot, from->plane);
    (void)sl_admission_clear_secondhand(e, slot);
}
