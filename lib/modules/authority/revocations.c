/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/authority/revocations.h"

#include "lib/crypto/sign/signature.h"
#include "lib/gossip/member/member_state.h"
#include "lib/modules/authority/policies_state.h"

#define DENIED_MIN 4u

/* Maximum members revoked or reinstated per poll, because each change may scan all revocations. */
#define CHANGES_MAX 8

static uint32_t policy_slot_count(const struct sl_engine *e)
{
    return e->config.max_policy_records +
           sl_revocations_reserved_slots(e->config.max_policy_records);
}

bool sl_revocations_create(struct sl_engine *e, struct sl_arena *arena)
{
    struct sl_revocations r = {.next_change_s = UINT64_MAX};
    uint32_t max_denied = DENIED_MIN;
    while (max_denied < policy_slot_count(e))
        max_denied *= 2;
    r.all = sl_arena_alloc(arena, policy_slot_count(e), sizeof(*r.all));
    bool is_allocated = sl_denied_create(&r.denied, arena, max_denied);
    if (e->policies == NULL || r.all == NULL || !is_allocated)
        return false;
    e->policies->revocations = r;
    return true;
}

/* ---- revoked certificates ---- */

/* Return the start of the validity period, or UINT32_MAX if the identity has no certificate. */
static uint32_t certificate_from_s(const struct sl_identity *identity)
{
    struct sl_certificate certificate;
    const bool has_certificate =
        identity->signed_last.tail_bytes == SL_TAIL_BYTES_MAX &&
        sl_certificate_read(identity->signed_last.tail + SL_PUBLIC_KEY_BYTES, &certificate);
    return has_certificate ? certificate.from_s : UINT32_MAX;
}

bool sl_revocations_reject_claim(const struct sl_engine *e, const struct sl_record *claim)
{
    if (e->policies == NULL || !e->evidence.is_certified)
        return false;
    const struct sl_revocation *all = e->policies->revocations.all;
    const uint32_t from_s = certificate_from_s(&claim->identity);
    const uint32_t end = sl_items_get_store(e, SL_STORE_POLICIES)->store.used_slots;
    for (uint32_t i = 0; i < end; i++) {
        if (all[i].member_id == claim->id && from_s < all[i].from_s)
            return true;
    }
    return false;
}

/*
 * Reap the member if the view has a revoked certificate for it, so that its key verifies nothing.
 * The deny list cannot serve here, because it would also block the claim with a new certificate.
 */
static void reap_revoked_certificate(struct sl_engine *e, const struct sl_revocation *revocation)
{
    const uint32_t slot = sl_view_find(e->view, revocation->member_id, NULL);
    if (slot == SL_SLOT_NONE || slot == e->self_slot || !e->evidence.is_certified)
        return;
    const struct sl_identity identity = sl_cold_identity(sl_view_cold_record(e->view, slot));
    if (certificate_from_s(&identity) < revocation->from_s)
        sl_retention_reap_member(e, slot);
}

static bool revokes_own_certificate(const struct sl_engine *e,
                                    const struct sl_revocation *revocation)
{
    return revocation->member_id == e->self_id &&
           certificate_from_s(&e->member->identity) < revocation->from_s;
}

static bool detect_renewal(struct sl_engine *e)
{
    const uint32_t before_s = e->policies->revocations.own_from_s;
    e->policies->revocations.own_from_s = certificate_from_s(&e->member->identity);
    return e->policies->revocations.own_from_s != before_s;
}

/* ---- enforcement ---- */

static void emit_revocation_event(struct sl_engine *e, uint64_t id, uint32_t policy_slot,
                                  bool is_revoked)
{
    static const char prefix[] = "member/";
    const struct sl_items *items = sl_items_get_store(e, SL_STORE_POLICIES);
    uint64_t policy_id = sl_store_slot_id(&items->store, policy_slot), word;
    const struct sl_items_cold *policy = sl_items_find_cold_record(&items->store, policy_id, &word);
    char name[SL_KEY_BYTES_MAX + 1] = "";
    uint32_t slot = sl_view_find(e->view, id, &word);
    if (memcmp(policy->text, prefix, sizeof(prefix) - 1) == 0)
        memcpy(name, policy->text + sizeof(prefix) - 1, policy->key_bytes - (sizeof(prefix) - 1));
    const struct sl_event event = {
        .type = is_revoked ? SL_EVENT_REVOKED : SL_EVENT_UNREVOKED,
        .id = id,
        .word = word,
        .previous_word = word,
        .cold =
            slot == SL_SLOT_NONE || id == e->self_id ? NULL : sl_view_cold_record(e->view, slot),
        .text = name,
    };
    e->host.event(e->host.context, &event);
}

static void set_revoked(struct sl_engine *e, uint64_t id, bool is_revoked)
{
    uint64_t word;
    uint32_t slot = sl_view_find(e->view, id, &word);
    bool is_stored = sl_denied_set(&e->policies->revocations.denied, id, is_revoked);
    SL_ASSERT(is_stored); /* the deny list has capacity for every policy record */
    __atomic_store_n(&e->fast.denied, &e->policies->revocations.denied, __ATOMIC_RELEASE);
    uint64_t revoked = e->policies->revocations.denied.count;
    __atomic_store_n(&e->stats.policy_revoked_members, revoked, __ATOMIC_RELAXED);
    if (slot != SL_SLOT_NONE)
        sl_engine_mark_member_dirty(e, slot);
    if (id == e->self_id)
        e->is_revoked = is_revoked;
    else if (slot != SL_SLOT_NONE && is_revoked)
        sl_engine_remove_peer(e, slot);
    else if (slot != SL_SLOT_NONE && sl_word_is_live(word))
        sl_engine_add_peer(e, slot);
}

/* Return true if any record revokes the member. It can have two: one by name and one by ID. */
static bool is_revoked_by_any_record(const struct sl_engine *e, uint64_t member_id)
{
    const struct sl_revocation *all = e->policies->revocations.all;
    for (uint32_t i = 0; i < policy_slot_count(e); i++) {
        if (all[i].member_id == member_id && all[i].is_in_force)
            return true;
    }
    return false;
}

/*
 * Apply the record in `slot` as of Unix time `wall_s`. Return true if its member became revoked or
 * was reinstated.
 */
static bool evaluate_revocation(struct sl_engine *e, uint32_t slot, uint64_t wall_s)
{
    struct sl_revocation *revocation = &e->policies->revocations.all[slot];
    bool is_in_force = revocation->is_revocation && wall_s >= revocation->from_s &&
                       (revocation->until_s == 0 || wall_s < revocation->until_s);
    is_in_force |= revokes_own_certificate(e, revocation);
    if (revocation->is_in_force == is_in_force)
        return false;
    bool was_revoked =
        sl_denied_contains_id(&e->policies->revocations.denied, revocation->member_id);
    revocation->is_in_force = is_in_force;
    bool is_revoked = is_in_force || is_revoked_by_any_record(e, revocation->member_id);
    if (is_revoked == was_revoked)
        return false;
    set_revoked(e, revocation->member_id, is_revoked);
    emit_revocation_event(e, revocation->member_id, slot, is_revoked);
    return true;
}

/* ---- Validity periods ---- */

/*
 * Return true if the wall clock went backward, which can put an expired revocation back in force.
 */
static bool detect_clock_rollback(struct sl_revocations *revocations, uint64_t wall_s)
{
    bool is_back = wall_s < revocations->latest_s;
    revocations->latest_s = wall_s;
    return is_back;
}

static void schedule_next_change(struct sl_revocations *revocations,
                                 const struct sl_revocation *revocation, uint64_t wall_s)
{
    uint64_t next_s = revocation->from_s > wall_s ? revocation->from_s : revocation->until_s;
    if (revocation->is_revocation && next_s > wall_s && next_s < revocations->next_change_s)
        revocations->next_change_s = next_s;
}

void sl_revocations_update(struct sl_engine *e, uint32_t slot, const struct sl_policy *policy)
{
    struct sl_revocation *revocation = &e->policies->revocations.all[slot];
    uint64_t wall_s = sl_engine_wall_us(e) / SL_SECOND_US;
    uint64_t member_id = sl_policy_member_id(policy, &e->cluster);
    if (member_id == 0)
        return;
    if (detect_clock_rollback(&e->policies->revocations, wall_s))
        e->policies->revocations.next_change_s = 0;
    revocation->member_id = member_id;
    revocation->from_s = policy->from_s;
    revocation->until_s = policy->until_s;
    revocation->is_revocation = policy->operation == SL_POLICY_REVOKE;
    schedule_next_change(&e->policies->revocations, revocation, wall_s);
    reap_revoked_certificate(e, revocation);
    (void)evaluate_revocation(e, slot, wall_s);
}

bool sl_revocations_poll(struct sl_engine *e)
{
    struct sl_revocations *revocations = &e->policies->revocations;
    uint64_t wall_s = sl_engine_wall_us(e) / SL_SECOND_US;
    uint32_t changes = 0;
    if (detect_clock_rollback(revocations, wall_s) || detect_renewal(e)) {
        revocations->next_slot = 0;
        revocations->next_change_s = 0;
    }
    if (revocations->next_slot == 0) {
        if (wall_s < revocations->next_change_s)
            return false;
        revocations->next_change_s = UINT64_MAX;
    }
    while (revocations->next_slot < policy_slot_count(e) && changes < CHANGES_MAX) {
        uint32_t slot = revocations->next_slot++;
        schedule_next_change(revocations, &revocations->all[slot], wall_s);
        changes += evaluate_revocation(e, slot, wall_s);
    }
    if (revocations->next_slot < policy_slot_count(e))
        return true;
    revocations->next_slot = 0;
    return false;
}

/* ---- notifying the member ---- */

void sl_revocations_notify_member(struct sl_engine *e, uint64_t member_id, const void *record,
                                  uint32_t bytes)
{
    struct sl_buffer buffer;
    uint32_t length, slot = sl_view_find(e->view, member_id, NULL);
    struct sl_endpoint to = {0};
    if (slot != SL_SLOT_NONE && slot != e->self_slot)
        to = sl_engine_member_endpoint(e, slot);
    if (!sl_endpoint_is_set(&to) || !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    memcpy(buffer.bytes + length, record, bytes);
    sl_engine_send(e, &buffer, length + bytes, SL_CLASS_POLICY, &to, 1);
}
