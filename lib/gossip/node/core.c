/* SPDX-License-Identifier: BSD-3-Clause */
/* Frame transmission and peer bookkeeping shared by all engine components. */
#include "lib/gossip/node/core.h"

#include <string.h>

/*
 * A revoked node must be able to learn that it was reinstated. It may therefore sync policy
 * records, validate a peer with a PING, and introduce itself to a peer that has reaped it. Nodes
 * that still consider it revoked drop these frames.
 */
static bool may_send_frame_type(const struct sl_engine *e, enum sl_frame_type type)
{
    return !sl_engine_is_restricted_by_revocation(e) || type == SL_FRAME_STATE_REQUEST ||
           type == SL_FRAME_SYNC_REQUEST || type == SL_FRAME_PING;
}

bool sl_engine_alloc_frame(struct sl_engine *e, enum sl_frame_type type, uint32_t probe,
                           struct sl_buffer *buffer, uint32_t *length_bytes)
{
    if (!may_send_frame_type(e, type) || !e->host.alloc_buffer(e->host.context, buffer))
        return false;
    SL_ASSERT(buffer->capacity_bytes >= e->config.frame_bytes);
    buffer->flow = 0;
    const struct sl_view_summary *summary = sl_view_summary(e->view);
    struct sl_header header = {
        .type = (uint8_t)type,
        .cluster_id = e->cluster.id,
        .sender_id = e->self_id,
        .boot_salt = e->fast.boot_salt,
        .probe = sl_frame_is_gossip((uint8_t)type) ? sl_engine_timestamp_s(e) : probe,
        .unsettled = summary->unsettled,
        .view_hash = summary->view_hash,
        .authority_revision = summary->authority_revision,
    };
    sl_header_write(buffer->bytes, &header);
    *length_bytes = sl_frame_records_offset((uint8_t)type);
    return true;
}

static void send_metered(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                         enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                         uint64_t to_id)
{
    SL_ASSERT(length_bytes <= e->config.frame_bytes && to_count > 0);
    sl_meter_add(&e->meter, e->now_ns, (uint64_t)length_bytes * to_count);
    sl_counter_add(&e->counters.tx_frames[traffic], to_count);
    sl_counter_add(&e->counters.tx_bytes[traffic], (uint64_t)length_bytes * to_count);
    e->host.send(e->host.context, buffer, length_bytes, traffic, to, to_count, to_id);
}

/* Count the leading endpoints that are in the plane of the first one. */
static uint32_t count_same_plane(const struct sl_endpoint *to, uint32_t to_count)
{
    uint32_t count = 1;
    while (count < to_count && to[count].plane == to[0].plane)
        count++;
    return count;
}

/*
 * Send a separate copy to each run of endpoints in one plane, because a frame is sealed for its
 * plane. The cleartext is saved on the stack: hosts encrypt in place and may have only one buffer.
 */
static __attribute__((noinline)) void send_per_plane(struct sl_engine *e, struct sl_buffer *buffer,
                                                     uint32_t length_bytes, enum sl_class traffic,
                                                     const struct sl_endpoint *to,
                                                     uint32_t to_count)
{
    uint8_t cleartext[SL_FRAME_BYTES_MAX];
    SL_ASSERT(length_bytes <= sizeof(cleartext));
    memcpy(cleartext, buffer->bytes, length_bytes);
    for (;;) {
        const uint32_t count = count_same_plane(to, to_count);
        send_metered(e, buffer, length_bytes, traffic, to, count, 0);
        to += count;
        to_count -= count;
        if (to_count == 0 || !e->host.alloc_buffer(e->host.context, buffer))
            return;
        buffer->flow = 0;
        memcpy(buffer->bytes, cleartext, length_bytes);
    }
}

void sl_engine_send(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                    enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count)
{
    if (count_same_plane(to, to_count) < to_count)
        send_per_plane(e, buffer, length_bytes, traffic, to, to_count);
    else
        send_metered(e, buffer, length_bytes, traffic, to, to_count, 0);
}

void sl_engine_send_to_member(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                              enum sl_class traffic, const struct sl_endpoint *to, uint64_t to_id)
{
    send_metered(e, buffer, length_bytes, traffic, to, 1, to_id);
}

void sl_engine_send_unmetered(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                              enum sl_class traffic, const struct sl_endpoint *to, uint64_t to_id)
{
    sl_counter_add(&e->counters.tx_frames[traffic], 1);
    sl_counter_add(&e->counters.tx_bytes[traffic], length_bytes);
    e->host.send(e->host.context, buffer, length_bytes, traffic, to, 1, to_id);
}

bool sl_engine_is_source_validated(const struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    return slot != SL_SLOT_NONE && sl_engine_is_address_validated(e, slot, &input->from);
}

uint32_t sl_engine_max_reply_bytes(struct sl_engine *e, const struct sl_input *input,
                                   enum sl_class traffic)
{
    if (!sl_engine_is_source_validated(e, input))
        return sl_budget_unvalidated_reply_bytes(e, input->reply_credit_bytes - e->replied_bytes);
    if (!sl_budget_allows_reply(e, input->header.sender_id, traffic))
        return 0;
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    return sl_pmtu_bytes(e, sl_pmtu_zone_index(e, slot));
}

void sl_engine_send_reply(struct sl_engine *e, const struct sl_input *input,
                          struct sl_buffer *buffer, uint32_t length_bytes, enum sl_class traffic,
                          uint64_t to_id)
{
    const bool is_validated = sl_engine_is_source_validated(e, input);
    SL_ASSERT(length_bytes <= sl_engine_max_reply_bytes(e, input, traffic));
    e->replied_bytes += is_validated ? 0 : length_bytes;
    if (is_validated)
        sl_budget_charge_sender(e, input->header.sender_id, traffic, length_bytes);
    else
        sl_meter_add(&e->unvalidated_meter, e->now_ns, length_bytes);
    send_metered(e, buffer, length_bytes, traffic, &input->from, 1, to_id);
}

void sl_engine_count_drop(struct sl_engine *e, enum sl_drop reason)
{
    sl_counter_add(&e->counters.drops[reason], 1);
}

void sl_engine_add_lane(struct sl_engine *e, const struct sl_counters *counters)
{
    SL_ASSERT(e->lane_count < SL_WORKERS_MAX);
    e->lanes[e->lane_count++] = counters;
}

uint64_t sl_engine_sum_lane_counter(const struct sl_engine *e, size_t offset)
{
    uint64_t total = 0;
    for (uint32_t i = 0; i < e->lane_count; i++) {
        const uint64_t *counter = (const void *)((const char *)e->lanes[i] + offset);
        total += __atomic_load_n(counter, __ATOMIC_RELAXED);
    }
    return total;
}

void sl_engine_publish_recent_changes(struct sl_engine *e, uint32_t changes)
{
    uint32_t joining = e->join_state < SL_JOIN_SYNC_STATE ? SL_UNSETTLED_JOINING : 0;
    /* A node that leaves before it has joined must not look like an established member. */
    if (e->join_state >= SL_JOIN_LEAVING)
        joining = sl_view_summary(e->view)->unsettled & SL_UNSETTLED_JOINING;
    if (changes >= SL_UNSETTLED_JOINING)
        changes = SL_UNSETTLED_JOINING - 1;
    __atomic_store_n(&sl_view_summary_mutable(e->view)->unsettled, changes | joining,
                     __ATOMIC_RELAXED);
}

void sl_engine_track_slices(struct sl_engine *e, struct sl_slices *slices)
{
    e->slices = slices;
}

/*
 * Store the value that the view's change counter will have after this step, so that a reader that
 * races with the step rereads the slice.
 */
void sl_engine_mark_slice_changed(struct sl_engine *e, uint64_t id)
{
    if (e->slices != NULL)
        __atomic_store_n(id != 0 ? &e->slices->each[id / SL_SLICE_IDS] : &e->slices->all,
                         e->generation + 1, __ATOMIC_RELAXED);
}

void sl_engine_mark_member_dirty(struct sl_engine *e, uint32_t slot)
{
    if (slot != SL_SLOT_NONE && e->up.dirty_count < SL_STEP_RECORDS_MAX)
        e->up.dirty[e->up.dirty_count++] = slot;
    else
        e->up.slots_left = e->config.max_members;
    sl_engine_mark_changed(e, slot != SL_SLOT_NONE ? sl_view_slot_id(e->view, slot) : 0);
}

/*
 * A member that is not serving may be in maintenance, so it is also exempt while this node awaits
 * the key that gives the reason (SL_SERVICE_KEY). A node without a kv store never gets the key and
 * leaves the decision to other nodes.
 */
bool sl_engine_is_exempt_from_suspicion(const struct sl_engine *e, uint32_t slot)
{
    const uint8_t service = e->services[slot];
    const uint8_t wait = e->pending.states == NULL ? SL_PENDING_AWAITED : e->pending.states[slot];
    const bool awaits_key =
        service & SL_SERVICE_BY_CLAIM && wait != SL_PENDING_NOT && wait != SL_PENDING_OVERDUE;
    return service == SL_SERVICE_MAINTENANCE || awaits_key || sl_engine_slot_is_revoked(e, slot);
}

void sl_engine_publish_phase(struct sl_engine *e)
{
    uint32_t changes = sl_view_summary(e->view)->unsettled & ~SL_UNSETTLED_JOINING;
    /* Recheck all members, because no other member counts as up while this node is joining. */
    sl_engine_mark_member_dirty(e, SL_SLOT_NONE);
    sl_engine_publish_recent_changes(e, changes);
    __atomic_store_n(&e->stats.phase, (uint64_t)e->phase, __ATOMIC_RELEASE);
}

struct sl_endpoint sl_engine_member_endpoint(const struct sl_engine *e, uint32_t slot)
{
    return sl_paths_default_address(&e->fast, slot, sl_view_cold_record(e->view, slot));
}

struct sl_endpoint sl_engine_member_plane_endpoint(const struct sl_engine *e, uint32_t slot,
                                                   uint32_t plane)
{
    return sl_paths_address(&e->fast, sl_view_cold_record(e->view, slot), plane);
}

bool sl_engine_member_has_address(const struct sl_engine *e, uint32_t slot,
                                  const struct sl_endpoint *at)
{
    const struct sl_endpoint stored = sl_engine_member_plane_endpoint(e, slot, at->plane);
    return sl_endpoint_is_set(&stored) && sl_ip_equal(&stored, at);
}

bool sl_engine_is_address_validated(const struct sl_engine *e, uint32_t slot,
                                    const struct sl_endpoint *at)
{
    return sl_view_is_validated(e->view, slot) && sl_engine_member_has_address(e, slot, at) &&
           sl_view_is_validated_in_plane(e->view, slot, at->plane);
}

bool sl_member_has_field(const struct sl_engine *e, uint32_t slot, uint8_t type)
{
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    if (cold == NULL || cold->fields_bytes == 0)
        return false;
    const struct sl_identity identity = sl_cold_identity(cold);
    return sl_identity_has_field(&identity, type);
}

uint64_t sl_engine_zone_id(const struct sl_engine *e, const char *zone, size_t zone_bytes)
{
    static const char unnamed[] = "default";
    bool is_default = zone_bytes == 0 || (zone_bytes == sizeof(unnamed) - 1 &&
                                          memcmp(zone, unnamed, sizeof(unnamed) - 1) == 0);
    return is_default ? 0 : sl_derive_id(&e->cluster, SL_HASH_ZONE_ID, zone, zone_bytes);
}

uint32_t sl_engine_intern_zone(struct sl_engine *e, const char *zone, uint8_t zone_bytes)
{
    return sl_zones_find_or_add(&e->zones, sl_engine_zone_id(e, zone, zone_bytes));
}

void sl_engine_add_peer(struct sl_engine *e, uint32_t slot)
{
    if (sl_engine_slot_is_revoked(e, slot))
        return;
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    uint32_t zone = sl_engine_intern_zone(e, cold->text + cold->name_bytes, cold->zone_bytes);
    const uint32_t old_count = e->peers.count;
    sl_peers_add(&e->peers, slot, &e->random);
    if (!sl_view_is_validated(e->view, slot))
        e->validated_ns = e->now_ns + 2 * e->peers.count * e->config.probe_period_ns;
    sl_zones_assign_member(&e->zones, slot, zone);
    sl_overlay_observe(e, slot, e->peers.count != old_count ? SL_MEMBER_JOINED : SL_MEMBER_UPDATED);
}

void sl_engine_remove_peer(struct sl_engine *e, uint32_t slot)
{
    sl_peers_remove(&e->peers, slot);
    sl_zones_remove_member(&e->zones, slot);
    sl_overlay_observe(e, slot, SL_MEMBER_DEPARTED);
    for (uint32_t plane = 0; e->planes != NULL && plane < SL_PLANES; plane++)
        sl_planes_reset_path(e, slot, plane);
}

uint64_t sl_engine_jitter(struct sl_engine *e, uint64_t duration_ns)
{
    uint64_t eighth = duration_ns / 8;
    return duration_ns - eighth + sl_random_next(&e->random) % (2 * eighth + 1);
}
