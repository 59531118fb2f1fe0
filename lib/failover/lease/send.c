/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends lease records. Timers bound their rate, so they are exempt from the bandwidth limit. */
#include "lib/failover/lease/lease_private.h"

bool sl_lease_find_endpoint(const struct sl_engine *e, uint64_t id, struct sl_endpoint *endpoint)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    if (slot != SL_SLOT_NONE && sl_view_cold_record(e->view, slot) != NULL)
        *endpoint = sl_engine_member_endpoint(e, slot);
    return sl_endpoint_is_set(endpoint);
}

void sl_lease_send_once(struct sl_engine *e, const uint8_t *record, uint32_t bytes, uint64_t id,
                        const struct sl_endpoint *to)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (sl_engine_id_is_revoked(e, id) ||
        !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    SL_ASSERT(length + bytes <= e->config.frame_bytes);
    memcpy(buffer.bytes + length, record, bytes);
    length += bytes;
    sl_counter_add(&e->stats.group_tx_bytes, length);
    sl_engine_send_unmetered(e, &buffer, length, SL_CLASS_MEMBERSHIP, to, id);
}

void sl_lease_send(struct sl_engine *e, const uint8_t *record, uint32_t bytes, uint64_t id,
                   const struct sl_endpoint *to)
{
    const uint32_t slot = e->planes != NULL ? sl_view_find(e->view, id, NULL) : SL_SLOT_NONE;
    sl_lease_send_once(e, record, bytes, id, to);
    if (slot == SL_SLOT_NONE)
        return;
    const struct sl_endpoint other = sl_engine_member_plane_endpoint(e, slot, to->plane ^ 1u);
    if (sl_endpoint_is_set(&other))
        sl_lease_send_once(e, record, bytes, id, &other);
}
