/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/departure.h"

#include "lib/gossip/log/relay.h"
#include "lib/gossip/log/transmit.h"
#include "lib/gossip/log/writer.h"

#define QUERY_INTERVAL_NS (100 * SL_MILLISECOND_NS)
/* A neighbor that is silent for this long and two RTTs has probably crashed or left. */
#define SILENCE_NS        SL_SECOND_NS
/* The tree has stalled if nothing was delivered for this long. */
#define STALL_NS          SL_SECOND_NS
/* A neighbor with a lower quota or a smaller MTU may never get them. */
#define RESENDS_MAX       2

static void await_answer(struct sl_engine *e, struct sl_remote_copy *copy)
{
    copy->silent_ns = e->now_ns + SILENCE_NS + 2 * sl_log_zone_rtt_ns(e, copy->slot);
}

static bool is_complete(const struct sl_engine *e, const struct sl_remote_copy *copy)
{
    return copy->verified >= e->logs->streams.needed;
}

static bool is_awaited(const struct sl_engine *e, const struct sl_remote_copy *copy)
{
    return !is_complete(e, copy) && e->now_ns < copy->silent_ns;
}

static bool has_stalled(const struct sl_engine *e)
{
    return e->now_ns - e->logs->streams.delivered_ns >= STALL_NS;
}

static void start_copy(struct sl_engine *e, struct sl_remote_copy *copy, uint32_t slot)
{
    *copy = (struct sl_remote_copy){.slot = slot};
    await_answer(e, copy);
}

/* Two on each ring, so that one may crash, and the whole zone may leave. */
static void choose_neighbors(struct sl_engine *e)
{
    struct sl_departure *departure = &e->logs->departure;
    while (!sl_overlay_update(e))
        continue;
    for (int kind = 0; kind < SL_RING_KINDS; kind++) {
        const struct sl_overlay_ring *ring = &e->overlay.rings[kind];
        for (uint32_t i = 0; i < SL_MIN(ring->count, SL_COPIES_PER_RING); i++)
            start_copy(e, &departure->copies[departure->count++], ring->all[i].slot);
    }
}

static bool is_promising(const struct sl_engine *e, const struct sl_remote_copy *copy)
{
    return (is_complete(e, copy) || is_awaited(e, copy)) && sl_member_is_replica(e, copy->slot);
}

static bool lacks_copies(const struct sl_engine *e)
{
    const struct sl_departure *departure = &e->logs->departure;
    uint32_t count = 0;
    for (uint32_t i = 0; i < departure->count; i++)
        count += is_promising(e, &departure->copies[i]);
    return count < SL_MIN(SL_MIN(departure->count, e->peers.count), SL_COPIES_PER_RING);
}

static bool is_asked(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_departure *departure = &e->logs->departure;
    for (uint32_t i = 0; i < departure->count; i++) {
        if (departure->copies[i].slot == slot && is_promising(e, &departure->copies[i]))
            return true;
    }
    return false;
}

/* A leaving node detects no failures, so all of its neighbors may have crashed. */
static void replace_silent_members(struct sl_engine *e)
{
    struct sl_departure *departure = &e->logs->departure;
    for (struct sl_remote_copy *copy = departure->copies;
         copy < departure->copies + departure->count; copy++) {
        const uint32_t slot =
            is_promising(e, copy) ? SL_SLOT_NONE : sl_peers_next(&e->peers, &e->random);
        if (sl_member_is_replica(e, slot) && !is_asked(e, slot))
            start_copy(e, copy, slot);
    }
}

/* Request the entries after the end of the log. The empty reply describes the peer's copy. */
static void send_query(struct sl_engine *e, uint32_t peer_slot)
{
    const struct sl_log_head *head = &e->logs->own->head;
    const struct sl_position request = {
        .writer_id = head->writer_id, .run = head->run, .version = head->newest, .frames = 1};
    sl_bulk_greet_peer(e, peer_slot);
    struct sl_bulk_tx tx = sl_log_tx_request(e, peer_slot);
    uint8_t *out = sl_bulk_tx_reserve(e, &tx, SL_POSITION_BYTES);
    if (out != NULL)
        tx.length_bytes += sl_position_write(out, &request);
    sl_bulk_tx_flush(e, &tx);
}

static void query_neighbors(struct sl_engine *e)
{
    struct sl_departure *departure = &e->logs->departure;
    if (e->now_ns < departure->query_ns)
        return;
    departure->query_ns = e->now_ns + QUERY_INTERVAL_NS;
    for (const struct sl_remote_copy *copy = departure->copies;
         copy < departure->copies + departure->count; copy++) {
        if (is_awaited(e, copy) && sl_log_is_peer(e, copy->slot))
            send_query(e, copy->slot);
    }
}

/* Bypass the tree, whose route to a member that answers may lead through one that has crashed. */
static void resend(struct sl_engine *e, struct sl_remote_copy *copy)
{
    sl_relay_hand_over(e, copy->slot, copy->verified);
    e->logs->streams.delivered_ns = e->now_ns;
    /* Heavy loss can pass for a small path MTU, which large entries do not fit. */
    struct sl_stream *stream = sl_stream_find(e, copy->slot);
    if (++copy->resends == RESENDS_MAX && stream != NULL)
        stream->ignores_pmtu = true;
}

static void resend_if_stalled(struct sl_engine *e)
{
    struct sl_departure *departure = &e->logs->departure;
    if (!has_stalled(e))
        return;
    for (struct sl_remote_copy *copy = departure->copies;
         copy < departure->copies + departure->count; copy++) {
        if (!copy->has_answered || !is_awaited(e, copy) || copy->resends == RESENDS_MAX)
            continue;
        resend(e, copy);
    }
}

void sl_departure_run(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    if (logs->streams.needed == 0)
        return;
    /* Repairs end a fixed time after the newest version, however late the tree delivers it. */
    if (sl_version_to_us(logs->own->head.newest) + SL_LOG_GRACE_US / 2 < sl_engine_wall_us(e))
        sl_writer_append_marker(e);
    if (logs->departure.count == 0 && (sl_relay_is_flushed(e) || has_stalled(e)))
        choose_neighbors(e);
    else if (lacks_copies(e))
        replace_silent_members(e);
    query_neighbors(e);
    resend_if_stalled(e);
}

void sl_departure_handle_range(struct sl_engine *e, uint32_t peer_slot,
                               const struct sl_range *range)
{
    struct sl_departure *departure = &e->logs->departure;
    for (struct sl_remote_copy *copy = departure->copies;
         copy < departure->copies + departure->count; copy++) {
        if (copy->slot != peer_slot)
            continue;
        if (!copy->has_answered || copy->digest != range->head.digest)
            e->logs->streams.delivered_ns = e->now_ns;
        copy->has_answered = true;
        copy->digest = range->head.digest;
        copy->verified = range->head.run == e->logs->own->head.run ? range->verified : 0;
        await_answer(e, copy);
    }
}

bool sl_departure_awaits_copy(const struct sl_engine *e)
{
    const struct sl_departure *departure = &e->logs->departure;
    for (uint32_t i = 0; i < departure->count; i++) {
        if (is_awaited(e, &departure->copies[i]))
            return true;
    }
    return lacks_copies(e);
}

uint64_t sl_departure_verified_version(const struct sl_engine *e)
{
    const struct sl_departure *departure = &e->logs->departure;
    uint64_t lowest = UINT64_MAX;
    for (const struct sl_remote_copy *copy = departure->copies;
         copy < departure->copies + departure->count; copy++) {
        if (copy->has_answered && is_awaited(e, copy))
            lowest = SL_MIN(lowest, copy->verified);
    }
    return lowest;
}
