/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Later tries of a probe leave twice: from the usual UDP port, and from a spare one. A network with
 * several equal paths may then choose another link for the copy. The answer to the copy goes to the
 * spare port, which a firewall may close, so the copy never replaces the frame. Each of the two is
 * sealed by itself, because receivers accept a counter only once.
 */
#include "lib/api/host.h"
#include "lib/starling/sizes.h"
#include "lib/store/view/view.h"

#define SL_ECMP_PORTS      2 /* the usual number: one for each later try */
#define SL_SPARE_BYTES_MAX SL_FRAME_BYTES_MIN

/* Should the host also send a copy of this frame? The other parameters are those of `send` in
 * struct sl_host. An address that has not answered gets none, because it may be anybody's. */
static inline bool sl_spare_is_wanted(const struct sl_view *view, const struct sl_buffer *buffer,
                                      uint32_t length_bytes, const struct sl_endpoint *to,
                                      uint64_t to_id)
{
    if (buffer->flow == 0 || length_bytes > SL_SPARE_BYTES_MAX || to_id == 0)
        return false;
    const uint32_t slot = sl_view_find(view, to_id, NULL);
    return slot != SL_SLOT_NONE && sl_view_is_validated_in(view, slot, to->plane);
}
