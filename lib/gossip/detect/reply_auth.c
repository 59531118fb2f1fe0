/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/reply_auth.h"

#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"
#include "lib/host/certificates.h"

#define IS_PAIRED        0x80000000u
#define PREDATES_JOIN    0x40000000u /* this generation existed when this node joined */
#define IS_REPORTED_DEAD 0x20000000u /* reported as DEAD and not yet refuted */
#define SECONDS_MASK     0x1fffffffu
#define GRACE_S          60
/* Maximum slots that sl_reply_auth_next_paired_peer() scans per call, to keep each call short. */
#define SCAN_SLOTS       4096u

static uint32_t uptime_s(const struct sl_engine *e)
{
    return (uint32_t)((e->now_ns - e->started_ns) / SL_SECOND_NS) & SECONDS_MASK;
}

void sl_reply_auth_create(struct sl_engine *e, struct sl_arena *arena)
{
    const uint32_t count = e->evidence.keeps_signatures ? e->config.max_members : 0;
    uint32_t *members = sl_arena_alloc(arena, count, sizeof(*members));
    e->detect->reply_auth.members = count != 0 ? members : NULL;
}

void sl_reply_auth_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    uint32_t *members = e->detect->reply_auth.members;
    if (members == NULL)
        return;
    if (sl_word_generation(word) != sl_word_generation(previous))
        members[slot] = uptime_s(e) | (e->phase < SL_PHASE_MEMBER ? PREDATES_JOIN : 0);
    else if (sl_word_status(word) == SL_ALIVE)
        members[slot] &= ~IS_REPORTED_DEAD;
}

/*
 * Members that started after this node joined keep their grace period, because they may not know
 * this node or its helpers yet.
 */
void sl_reply_auth_handle_dead(struct sl_engine *e, uint32_t slot)
{
    uint32_t *members = e->detect->reply_auth.members;
    if (members != NULL && e->evidence.is_signed && e->phase == SL_PHASE_MEMBER &&
        (members[slot] & PREDATES_JOIN) != 0)
        members[slot] |= IS_REPORTED_DEAD;
}

/*
 * Return true if the member is in the grace period for replies under the cluster key. A DEAD or
 * LEFT member always is, since it may have reaped this node and lost the pair key. That is safe
 * because only a signed ALIVE record can revive the member. The period also lasts while members
 * reject this node, because they cannot derive its pair key.
 */
static bool is_in_grace_period(const struct sl_engine *e, uint32_t slot)
{
    const uint32_t entry = e->detect->reply_auth.members[slot];
    return !sl_word_is_live(sl_view_slot_word(e->view, slot)) || sl_engine_awaits_admission(e) ||
           sl_reachability_is_key_rejected(e) ||
           ((entry & IS_REPORTED_DEAD) == 0 && uptime_s(e) - (entry & SECONDS_MASK) < GRACE_S);
}

static bool has_used_pair_key(const struct sl_engine *e, uint32_t slot)
{
    return (e->detect->reply_auth.members[slot] & IS_PAIRED) != 0 &&
           sl_word_is_live(sl_view_slot_word(e->view, slot));
}

bool sl_reply_auth_is_paired(const struct sl_engine *e, uint32_t slot)
{
    return e->detect->reply_auth.members != NULL && has_used_pair_key(e, slot);
}

bool sl_reply_auth_can_pair(const struct sl_engine *e, uint32_t slot)
{
    return e->detect->reply_auth.members != NULL && e->config.keys.count > 0 &&
           !has_used_pair_key(e, slot) &&
           sl_cold_public_key(sl_view_cold_record(e->view, slot)) != NULL;
}

bool sl_reply_auth_needs_pairing(const struct sl_engine *e, uint32_t slot)
{
    return e->evidence.is_signed && e->config.keys.count > 0 && !has_used_pair_key(e, slot);
}

uint32_t sl_reply_auth_generate_number(struct sl_engine *e, uint32_t entries, uint32_t index)
{
    uint32_t number = sl_generate_request_number(&e->random, entries, index);
    while (e->detect->reply_auth.members != NULL && (number & SL_PROBE_HAS_PAIR_KEY) != 0)
        number = sl_generate_request_number(&e->random, entries, index);
    return number;
}

uint32_t sl_reply_auth_request_number(const struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t bit = e->detect->reply_auth.members != NULL ? SL_PROBE_HAS_PAIR_KEY : 0;
    return input->header.probe & ~bit;
}

uint32_t sl_reply_auth_key_flag(const struct sl_engine *e, uint32_t slot)
{
    if (e->detect->reply_auth.members == NULL || slot == SL_SLOT_NONE)
        return 0;
    return is_in_grace_period(e, slot) && !has_used_pair_key(e, slot) ? SL_PROBE_HAS_PAIR_KEY : 0;
}

/*
 * An attacker could spoof requests under the cluster key to collect replies under the pair key.
 * Replies to such requests are therefore accepted only during the grace period.
 */
static bool is_key_acceptable(struct sl_engine *e, uint32_t slot, const struct sl_input *input)
{
    if (!input->used_cluster_key)
        return (input->header.probe & SL_PROBE_HAS_PAIR_KEY) == 0 || is_in_grace_period(e, slot);
    return !e->evidence.is_signed || (is_in_grace_period(e, slot) && !has_used_pair_key(e, slot));
}

bool sl_reply_auth_accept(struct sl_engine *e, uint32_t slot, const struct sl_input *input)
{
    const uint32_t from = sl_view_find(e->view, input->header.sender_id, NULL);
    uint32_t *members = e->detect->reply_auth.members;
    if (members == NULL || slot == SL_SLOT_NONE || from == SL_SLOT_NONE)
        return true;
    if (!is_key_acceptable(e, slot, input)) {
        sl_engine_count_drop(e, SL_DROP_PAIR_KEY_REQUIRED);
        return false;
    }
    if ((input->header.lane & SL_LANE_PAIR) != 0) {
        members[from] |= IS_PAIRED;
        e->detect->reply_auth.has_paired = true;
    }
    return true;
}

void sl_reply_auth_handle_late_ack(struct sl_engine *e, const struct sl_input *input)
{
    uint64_t stored = 0;
    const uint32_t from = sl_view_find(e->view, input->header.sender_id, &stored);
    if (e->detect->reply_auth.members == NULL || from == SL_SLOT_NONE)
        return;
    const bool is_direct = input->body.probe.target_id == input->header.sender_id;
    if (is_direct && (input->header.lane & SL_LANE_PAIR) != 0 &&
        sl_word_generation(input->body.probe.target_word) == sl_word_generation(stored))
        e->detect->reply_auth.members[from] |= IS_PAIRED;
}

uint32_t sl_reply_auth_next_paired_peer(struct sl_engine *e)
{
    struct sl_reply_auth *a = &e->detect->reply_auth;
    const uint32_t max_members = e->config.max_members;
    a->should_pick_paired = !a->should_pick_paired;
    if (!a->should_pick_paired || !e->evidence.is_signed || e->evidence.is_certified)
        return SL_SLOT_NONE;
    for (uint32_t i = 0; i < SCAN_SLOTS && i < max_members; i++) {
        const uint32_t slot = a->cursor;
        a->cursor = (slot + 1) % max_members;
        if (has_used_pair_key(e, slot))
            return slot;
    }
    return SL_SLOT_NONE;
}
