/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/store/view/paths.h"

struct sl_sender sl_sender_find(const struct sl_fast *fast, uint64_t id,
                                const struct sl_endpoint *from)
{
    struct sl_sender sender = {.trust = SL_SENDER_UNVALIDATED};
    sender.slot = sl_view_find(fast->view, id, &sender.word);
    const struct sl_cold *cold =
        sender.slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(fast->view, sender.slot);
    if (cold == NULL)
        return sender;
    struct sl_endpoint known = sl_paths_address(fast, cold, from->plane);
    if (sl_endpoint_is_set(&known) && sl_ip_equal(&known, from))
        sender.trust = sl_view_is_validated_in_plane(fast->view, sender.slot, known.plane)
                           ? SL_SENDER_VALIDATED
                           : SL_SENDER_KNOWN;
    return sender;
}
