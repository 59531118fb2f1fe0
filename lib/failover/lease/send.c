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

/* ---- HANDOVER records ---- */

static_assert(SL_GROUP_CANDIDATES_MAX <= 8, "handover_to has a bit for each candidate");

void sl_handover_queue(struct sl_lease *lease, struct sl_group *group, enum sl_handover_step step,
                       uint32_t to)
{
    const uint32_t others = ((1u << group->config->candidate_count) - 1) & ~(1u << group->self);
    group->handover_step = (uint8_t)step;
    group->handover_to = (uint8_t)(to == SL_LEASE_NO_CANDIDATE ? others : 1u << to);
    group->handover_sends = SL_LEASE_SENDS;
    lease->handover_ns = lease->now_ns;
}

/* Send member `id` one HANDOVER of type `step`, listing all groups that have one queued for it. */
static void send_handover_to_member(struct sl_engine *e, uint8_t step, uint64_t id,
                                    uint8_t *waiting)
{
    const struct sl_lease *lease = e->lease;
    struct sl_handover handover = {.candidate_id = id, .step = step};
    uint8_t record[SL_HANDOVER_BYTES + sizeof(handover.groups.all)];
    struct sl_endpoint to = {.port = 0};
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        const uint32_t bit = 1u << sl_group_candidate_index(&lease->groups[i], id);
        if (lease->groups[i].handover_step != step || (waiting[i] & bit) == 0)
            continue;
        waiting[i] &= (uint8_t)~bit;
        for (uint32_t k = 0; k < lease->groups[i].ids.count; k++)
            handover.groups.all[handover.groups.count++] = lease->groups[i].ids.all[k];
    }
    if (sl_lease_find_endpoint(e, id, &to))
        sl_lease_send(e, record, sl_handover_write(record, &handover), id, &to);
}

void sl_handover_send(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    uint8_t waiting[SL_GROUPS_MAX];
    lease->handover_ns = 0;
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        struct sl_group *group = &lease->groups[i];
        waiting[i] = group->handover_sends > 0 ? group->handover_to : 0;
        if (group->handover_sends > 0)
            group->handover_sends--;
        if (group->handover_sends > 0)
            lease->handover_ns = lease->now_ns + lease->step_ns;
    }
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        const struct sl_group *group = &lease->groups[i];
        while (waiting[i] != 0)
            send_handover_to_member(e, group->handover_step,
                                    group->candidates[__builtin_ctz(waiting[i])], waiting);
    }
}
