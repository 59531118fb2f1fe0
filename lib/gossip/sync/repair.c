/* SPDX-License-Identifier: BSD-3-Clause */
/* A row of sessions starts once this node's hash has differed from other members' hashes for longer
 * than rumors take. */
#include "lib/gossip/sync/sync_private.h"

/* The wait for the next row grows at most to 2^5 times its usual length. */
#define FUTILE_MAX 5

/* A store may refuse the items of the others, for lack of room or of their owner. To exchange them
 * again and again brings nothing. In a store that changes, an exchange that brings nothing may just
 * have raced with gossip. */
static void state_ended(struct sl_engine *e, struct sl_sync *sync, bool is_done)
{
    struct sl_mismatch *m = &sync->mismatch;
    enum sl_store_kind kind = sync->subject->kind;
    (void)is_done;
    m->seen_ns = e->now_ns;
    const uint64_t hash = sl_sync_totals(e, sync)->hash;
    const bool is_stuck =
        e->refused[kind] > 0 || (sync->spans.exchanged > 0 && hash == m->own_hash);
    if (!is_stuck || e->learned[kind] != sync->learned_first)
        m->futile = 0;
    else if (m->futile < FUTILE_MAX)
        m->futile++;
    m->own_hash = hash;
    e->refused[kind] = 0;
    sl_join_state_ended(e);
}

static const struct sl_sync_subject subjects[SL_STORE_KINDS] = {
    {SL_STORE_MEMBERS, SL_FRAME_SYNC, sl_join_session_ended},
    {SL_STORE_SOFT, SL_FRAME_STATE, state_ended},
    {SL_STORE_EVENTS, SL_FRAME_STATE, state_ended},
    {SL_STORE_POLICIES, SL_FRAME_STATE, state_ended},
};

void sl_sync_create(struct sl_engine *e, struct sl_arena *arena)
{
    for (uint32_t i = 0; i < SL_STORE_KINDS; i++) {
        struct sl_sync *sync = &e->sync->rows[i];
        sync->subject = &subjects[i];
        sync->pull_count = sl_sync_pulls_for(e->config.max_members);
        sync->pulls = sl_arena_take(arena, sync->pull_count, sizeof(sync->pulls[0]));
    }
}

/* Notes a member whose hash differs from this node's. settled: no rumors are under way. true: that
 * has lasted longer than `patience`. */
static bool note_mismatch(struct sl_engine *e, struct sl_mismatch *m, uint64_t peer_id,
                          bool settled, uint64_t patience)
{
    bool lapsed = e->now_ns - m->seen_ns > 4 * e->config.repair_delay_ns;
    if (lapsed)
        m->futile = 0;
    if (m->peer_id == 0 || lapsed) {
        m->since_ns = e->now_ns;
        m->wait_ns = sl_engine_jitter(e, patience << m->futile);
    }
    m->peer_id = peer_id;
    m->seen_ns = e->now_ns;
    /* Rumors under way will settle most differences, but never all under lasting churn. */
    uint64_t wait_ns = settled ? m->wait_ns : 2 * m->wait_ns;
    return e->now_ns - m->since_ns >= wait_ns;
}

/* ---- members ---- */

void sl_sync_start(struct sl_engine *e, const struct sl_endpoint *peer, uint32_t slot, bool joining)
{
    sl_sync_begin(e, sl_sync_row(e, SL_STORE_MEMBERS), peer, sl_pmtu_zone(e, slot), joining);
}

void sl_sync_note_hash(struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_view_summary *mine = sl_view_summary(e->view);
    const struct sl_header *theirs = &input->header;
    struct sl_sync *sync = sl_sync_row(e, SL_STORE_MEMBERS);
    if (e->phase != SL_PHASE_MEMBER || theirs->view_hash == mine->view_hash || sync->active)
        return;
    uint32_t slot = sl_view_find(e->view, theirs->sender_id, NULL);
    bool settled = mine->unsettled == 0 && theirs->unsettled == 0;
    if (slot == SL_SLOT_NONE ||
        !note_mismatch(e, &sync->mismatch, theirs->sender_id, settled, e->config.repair_delay_ns))
        return;
    if (sl_engine_is_from_validated(e, input))
        sl_sync_start(e, &input->from, slot, false);
    else
        sl_probe_validate(e, slot); /* the next frame from there may start the sync */
}

/* ---- other kinds of state ---- */

/* A comparison costs little if little differs, so it need not wait for longer than rumors take. If
 * neither side had changes in the last second, there are no rumors to wait for. A revocation must
 * not wait until other changes have settled. */
static bool lasts(struct sl_engine *e, struct sl_sync *sync, uint64_t peer_id, bool settled)
{
    bool is_policy = sync->subject->kind == SL_STORE_POLICIES;
    bool is_at_once = settled && !is_policy && sync->mismatch.futile == 0;
    return note_mismatch(e, &sync->mismatch, peer_id, settled || is_policy,
                         is_at_once ? 0 : e->config.spread_ns);
}

void sl_sync_state_start(struct sl_engine *e, enum sl_store_kind kind)
{
    struct sl_sync *sync = sl_sync_row(e, kind);
    struct sl_endpoint peer;
    uint32_t zone;
    if (e->stores[kind] != NULL && !sync->active && sl_sync_pick_peer(e, sync, 0, &peer, &zone))
        sl_sync_begin(e, sync, &peer, zone, false);
}

void sl_sync_note_state(struct sl_engine *e, enum sl_store_kind kind, uint64_t sender_id,
                        const struct sl_endpoint *from, uint64_t their_hash, uint32_t unsettled)
{
    struct sl_sync *sync = sl_sync_row(e, kind);
    const struct sl_store *store = e->stores[kind];
    if (e->phase != SL_PHASE_MEMBER || store == NULL || their_hash == store->totals.hash)
        return;
    uint32_t slot = sl_view_find(e->view, sender_id, NULL);
    if (slot == SL_SLOT_NONE || (!sync->active && !lasts(e, sync, sender_id, unsettled == 0)))
        return;
    bool is_validated = sl_engine_is_validated_at(e, slot, from);
    if (is_validated && sync->active)
        sync->unequal[sync->unequal_count++ % SL_SYNC_UNEQUAL] =
            (struct sl_sync_peer){*from, sl_pmtu_zone(e, slot)};
    else if (is_validated)
        sl_sync_begin(e, sync, from, sl_pmtu_zone(e, slot), false);
    else
        sl_probe_validate(e, slot);
}

void sl_sync_note_repaired(struct sl_sync *sync)
{
    sync->mismatch.peer_id = 0;
}

void sl_sync_state_asked(struct sl_engine *e, const struct sl_input *input)
{
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (slot != SL_SLOT_NONE)
        sl_probe_validate(e, slot); /* it asks again, and then gets an answer */
}
