/* SPDX-License-Identifier: BSD-3-Clause */
/* A sync run starts once hashes have differed for longer than gossip needs to converge. */
#include "lib/gossip/log/catchup.h"
#include "lib/gossip/sync/sync_private.h"

/* Maximum backoff exponent after sync runs that made no progress. */
#define BACKOFF_SHIFT_MAX 5

/*
 * Back off if the run made no progress because items are being rejected, for lack of space or an
 * unknown originator. If the store has changed, the run may merely have raced with gossip.
 */
static void handle_state_sync_end(struct sl_engine *e, struct sl_sync *sync, bool is_done)
{
    struct sl_mismatch *mismatch = &sync->mismatch;
    enum sl_store_kind kind = sync->subject->kind;
    if (kind == SL_STORE_KV && is_done)
        sl_catchup_start(e);
    mismatch->seen_ns = e->now_ns;
    const uint64_t hash = sl_sync_totals(e, sync)->hash;
    const bool is_stuck =
        e->refused[kind] > 0 || (sync->spans.exchanged > 0 && hash == mismatch->own_hash);
    if (!is_stuck || e->learned[kind] != sync->learned_first)
        mismatch->runs_without_progress = 0;
    else if (mismatch->runs_without_progress < BACKOFF_SHIFT_MAX)
        mismatch->runs_without_progress++;
    mismatch->own_hash = hash;
    e->refused[kind] = 0;
    sl_join_try_complete(e);
}

static const struct sl_sync_subject subjects[SL_STORE_KINDS] = {
    {SL_STORE_MEMBERS, SL_FRAME_SYNC, sl_join_handle_sync_end},
    {SL_STORE_KV, SL_FRAME_STATE, handle_state_sync_end},
    {SL_STORE_EVENTS, SL_FRAME_STATE, handle_state_sync_end},
    {SL_STORE_POLICIES, SL_FRAME_STATE, handle_state_sync_end},
};

void sl_sync_create(struct sl_engine *e, struct sl_arena *arena)
{
    for (uint32_t i = 0; i < SL_STORE_KINDS; i++) {
        struct sl_sync *sync = &e->sync->runs[i];
        sync->subject = &subjects[i];
        sync->exchange_count = sl_sync_max_exchanges(e->config.max_members);
        sync->pulls = sl_arena_alloc(arena, sync->exchange_count, sizeof(sync->pulls[0]));
    }
}

/*
 * Record a hash mismatch, and return true if it has lasted long enough to start a sync run.
 * `settled` means that neither side has recent changes.
 */
static bool record_mismatch(struct sl_engine *e, struct sl_mismatch *mismatch, uint64_t peer_id,
                            bool settled, uint64_t delay_ns)
{
    bool lapsed = e->now_ns - mismatch->seen_ns > 4 * e->config.repair_delay_ns;
    if (lapsed) {
        mismatch->runs_without_progress = 0;
        mismatch->last_peer_id = 0;
    }
    if (mismatch->peer_id == 0 || lapsed) {
        mismatch->since_ns = e->now_ns;
        mismatch->wait_ns = sl_engine_jitter(e, delay_ns << mismatch->runs_without_progress);
    }
    mismatch->peer_id = peer_id;
    mismatch->seen_ns = e->now_ns;
    /* Give gossip more time during churn, but not indefinitely. */
    uint64_t wait_ns = settled ? mismatch->wait_ns : 2 * mismatch->wait_ns;
    return e->now_ns - mismatch->since_ns >= wait_ns;
}

/*
 * Start a run with a member whose hash differs. If the last run began with it too, use a random
 * member, or one that keeps reporting false hashes would prevent every repair.
 */
static void start_repair(struct sl_engine *e, struct sl_sync *sync, const struct sl_endpoint *from,
                         uint32_t slot)
{
    struct sl_sync_peer peer = {*from, sl_pmtu_zone_index(e, slot)};
    const uint64_t id = sl_view_slot_id(e->view, slot);
    const bool is_repeated = id == sync->mismatch.last_peer_id;
    sync->mismatch.last_peer_id = is_repeated ? 0 : id;
    sync->unequal_count = 0;
    if (is_repeated)
        (void)sl_sync_pick_peer(e, sync, 0, &peer.endpoint, &peer.zone);
    sl_sync_start_run(e, sync, &peer.endpoint, peer.zone, false);
}

/* ---- members ---- */

void sl_sync_start(struct sl_engine *e, const struct sl_endpoint *peer, uint32_t slot, bool joining)
{
    sl_sync_start_run(e, sl_sync_get_run(e, SL_STORE_MEMBERS), peer, sl_pmtu_zone_index(e, slot),
                      joining);
}

void sl_sync_check_view_hash(struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_view_summary *summary = sl_view_summary(e->view);
    const struct sl_header *theirs = &input->header;
    struct sl_sync *sync = sl_sync_get_run(e, SL_STORE_MEMBERS);
    if (e->phase != SL_PHASE_MEMBER || theirs->view_hash == summary->view_hash || sync->active)
        return;
    uint32_t slot = sl_view_find(e->view, theirs->sender_id, NULL);
    bool settled = summary->unsettled == 0 && theirs->unsettled == 0;
    if (slot == SL_SLOT_NONE ||
        !record_mismatch(e, &sync->mismatch, theirs->sender_id, settled, e->config.repair_delay_ns))
        return;
    if (sl_engine_is_source_validated(e, input))
        start_repair(e, sync, &input->from, slot);
    else
        sl_probe_validate_address(e, slot); /* once validated, its next frame can start the sync */
}

/* ---- Item stores ---- */

/*
 * Return true if the store hashes have differed for long enough to start a sync. Small differences
 * are cheap to repair, so wait two dissemination times if there are recent changes, and otherwise
 * not at all. Policy records wait one dissemination time in both cases. Runs without progress
 * lengthen the wait.
 */
static bool is_state_sync_due(struct sl_engine *e, struct sl_sync *sync, uint64_t peer_id,
                              bool settled)
{
    bool is_policy = sync->subject->kind == SL_STORE_POLICIES;
    bool is_at_once = settled && !is_policy && sync->mismatch.runs_without_progress == 0;
    return record_mismatch(e, &sync->mismatch, peer_id, settled || is_policy,
                           is_at_once ? 0 : e->config.dissemination_ns);
}

void sl_sync_state_start(struct sl_engine *e, enum sl_store_kind kind)
{
    struct sl_sync *sync = sl_sync_get_run(e, kind);
    struct sl_endpoint peer;
    uint32_t zone;
    if (e->stores[kind] != NULL && !sync->active && sl_sync_pick_peer(e, sync, 0, &peer, &zone))
        sl_sync_start_run(e, sync, &peer, zone, false);
}

void sl_sync_check_store_hash(struct sl_engine *e, enum sl_store_kind kind, uint64_t sender_id,
                              const struct sl_endpoint *from, uint64_t their_hash,
                              uint32_t unsettled)
{
    struct sl_sync *sync = sl_sync_get_run(e, kind);
    if (e->phase != SL_PHASE_MEMBER || e->stores[kind] == NULL)
        return;
    if (their_hash == sl_sync_totals(e, sync)->hash) {
        if (kind == SL_STORE_KV)
            sl_catchup_start(e);
        return;
    }
    uint32_t slot = sl_view_find(e->view, sender_id, NULL);
    if (slot == SL_SLOT_NONE ||
        (!sync->active && !is_state_sync_due(e, sync, sender_id, unsettled == 0)))
        return;
    bool is_validated = sl_engine_is_address_validated(e, slot, from);
    if (is_validated && sync->active)
        sync->unequal[sync->unequal_count++ % SL_SYNC_UNEQUAL] =
            (struct sl_sync_peer){*from, sl_pmtu_zone_index(e, slot)};
    else if (is_validated)
        start_repair(e, sync, from, slot);
    else
        sl_probe_validate_address(e, slot);
}

void sl_sync_clear_mismatch(struct sl_sync *sync)
{
    sync->mismatch.peer_id = 0;
}

void sl_sync_handle_state_request(struct sl_engine *e, const struct sl_input *input)
{
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (slot != SL_SLOT_NONE)
        sl_probe_validate_address(e, slot); /* validate the sender so that its retry is served */
}
