/* SPDX-License-Identifier: BSD-3-Clause */
/* Frames of leases go to the engine at once. They do not count towards the byte cap, so no other
 * traffic delays a renewal, and a witness of many candidates has as many bytes left as any member.
 * Only their sender's share limits them. */
#include "lib/fastpath/frame_ctx_private.h"

enum sl_verdict sl_frame_ctx_take_lease(struct sl_frame_ctx *pass)
{
    const uint8_t *record = pass->io->bytes + pass->records_at;
    const uint64_t cap = __atomic_load_n(&pass->fast->bandwidth_limit, __ATOMIC_RELAXED);
    if (sl_frame_ctx_sender(pass)->standing == SL_STANDING_UNVALIDATED)
        return sl_frame_ctx_drop(pass, SL_DROP_LEASE_REJECTED);
    if (sl_share_take(&pass->lane->shares, sl_share_id(&pass->frame->header), pass->now_ns,
                      pass->received_bytes, cap))
        return sl_frame_ctx_drop(pass, SL_DROP_SENDER_RATE_LIMIT);
    if (!sl_frame_ctx_keep(pass, record, sl_be16_load(record + 2)))
        return sl_frame_ctx_drop(pass, SL_DROP_LEASE_REJECTED);
    pass->urgent = true;
    pass->is_load_low = true; /* the engine has no bytes to charge for it */
    return SL_VERDICT_DONE;
}
