/* SPDX-License-Identifier: BSD-3-Clause */
/* Removal of a member by an operator. A member that is revoked or in maintenance may be removed
 * while it counts as live, because no node would ever declare it dead. */
#include "lib/gossip/member/member_state.h"

#include <errno.h>

int sl_engine_remove(struct sl_engine *e, uint64_t now_ns, const char *name, uint32_t name_bytes)
{
    uint64_t id = sl_member_id(&e->cluster, name, name_bytes), held = 0;
    uint32_t slot = sl_view_find(e->view, id, &held);
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (id == e->self_id)
        return -EINVAL;
    if (slot == SL_SLOT_NONE)
        return -ENOENT;
    if (sl_word_is_live(held) && !sl_engine_is_excused(e, slot))
        return -EBUSY;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    SL_STAT(e, removals_made);
    if (sl_word_status(held) == SL_LEFT && sl_view_is_removed(e->view, slot))
        sl_gossip_spread(e, slot, SL_RECORD_REMOVED, sl_record_class(SL_RECORD_REMOVED),
                         e->self_id);
    else
        sl_merge_word(e, slot, sl_word_with_status(held, SL_LEFT), e->self_id, SL_RUMOUR);
    return 0;
}
