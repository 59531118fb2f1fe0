/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * ECMP copies of probes. A retry is sent from both the main UDP port and an extra one, so that the
 * copy may hash to a different link. The copy never replaces the original, because a firewall may
 * block replies to the extra port. Each is sealed separately to pass replay protection.
 */
#include "lib/host/host.h"
#include "lib/starling/sizes.h"
#include "lib/store/view/view.h"

#define SL_ECMP_PORTS          2 /* default count: one per probe retry */
#define SL_ECMP_COPY_BYTES_MAX SL_FRAME_BYTES_MIN

/*
 * Return true if the host should send an ECMP copy. The parameters match sl_host.send. Unvalidated
 * addresses get no copy, because they may be spoofed.
 */
static inline bool sl_ecmp_should_copy(const struct sl_view *view, const struct sl_buffer *buffer,
                                       uint32_t length_bytes, const struct sl_endpoint *to,
                                       uint64_t to_id)
{
    if (buffer->flow == 0 || length_bytes > SL_ECMP_COPY_BYTES_MAX || to_id == 0)
        return false;
    const uint32_t slot = sl_view_find(view, to_id, NULL);
    return slot != SL_SLOT_NONE && sl_view_is_validated_in_plane(view, slot, to->plane);
}
