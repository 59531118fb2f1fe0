/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Merge rule: the greater state word wins. ALIVE records with equal state words are ordered by
 * wins_tie_break(), and the claims of a member that is not ALIVE by merge_late_claim().
 */
#include <errno.h>

#include "lib/base/macros.h"
#include "lib/gossip/member/member_state.h"
#include "lib/gossip/member/restart_grace.h"
#include "lib/store/view/cold_claim.h"
#include "lib/store/view/outdated.h"
#include "lib/wire/record_prefix.h"

/*
 * Merging a record incurs about ten dependent cache misses. Overlap them by prefetching for all
 * records in stages: hash cells, per-slot data, and then cold records.
 */
void sl_merge_prefetch(const struct sl_engine *e, const struct sl_record_prefix *records,
                       uint32_t count, uint32_t *slots)
{
    const struct sl_store *store = sl_view_get_store(e->view);
    for (uint32_t i = 0; i < count; i++)
        sl_store_prefetch_item(store, records[i].id);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t slot = slots[i] = sl_store_find(store, records[i].id, NULL);
        if (slot == SL_SLOT_NONE)
            continue;
        sl_store_prefetch_slot(store, slot);
        sl_peers_prefetch(&e->peers, slot);
        __builtin_prefetch(&e->zones.of_slot[slot]);
        __builtin_prefetch(&e->member->ages.since_s[slot], 1);
    }
    for (uint32_t i = 0; i < count; i++)
        sl_store_prefetch_cold(store, slots[i]);
}

void sl_member_emit_event(struct sl_engine *e, enum sl_event_type type, uint32_t slot,
                          uint64_t word, uint64_t previous_word, uint64_t accuser_id)
{
    uint32_t accuser = accuser_id == 0 ? SL_SLOT_NONE : sl_view_find(e->view, accuser_id, NULL);
    struct sl_event event = {
        .type = type,
        .id = slot == SL_SLOT_NONE ? e->self_id : sl_view_slot_id(e->view, slot),
        .word = word,
        .previous_word = previous_word,
        .accuser_id = accuser_id,
        .cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(e->view, slot),
        .accuser = accuser == SL_SLOT_NONE ? NULL : sl_view_cold_record(e->view, accuser),
    };
    e->host.event(e->host.context, &event);
}

static bool is_gone(uint64_t word)
{
    return word != 0 && !sl_word_is_live(word);
}

/* SL_RUMOR_IF_LOW_CHURN gossips a change if the view has had at most this many recent changes. */
#define LOW_CHURN_CHANGES_MAX 32

static void update_rumor(struct sl_engine *e, uint32_t slot, uint8_t record_type,
                         enum sl_class traffic, uint64_t accuser_id, enum sl_merge_rumor rumor)
{
    bool is_quiet = e->phase == SL_PHASE_MEMBER && e->member->settle.sum <= LOW_CHURN_CHANGES_MAX;
    if (rumor == SL_RUMOR ||
        (rumor == SL_RUMOR_IF_LOW_CHURN && (is_quiet || traffic == SL_CLASS_REFUTATION)))
        sl_gossip_disseminate(e, slot, record_type, traffic, accuser_id);
    else
        sl_rumors_remove(&e->gossip->rumors, slot); /* any queued rumor is obsolete */
}

/*
 * A DEAD that is refuted within this many seconds counts as a false positive. A member that takes
 * longer was probably paused or partitioned.
 */
#define FALSE_DEATH_S 10

static bool is_false_positive(const struct sl_engine *e, uint32_t slot, uint64_t word,
                              uint64_t previous)
{
    uint32_t died_s = e->member->ages.since_s[slot];
    return sl_word_status(word) == SL_ALIVE && sl_word_status(previous) == SL_DEAD &&
           sl_word_generation(previous) == sl_word_generation(word) &&
           (e->now_ns - e->started_ns) / SL_SECOND_NS - died_s < FALSE_DEATH_S;
}

/*
 * Return true for a join, restart, or refutation, and false if an ALIVE member has only updated its
 * record.
 */
static bool is_join_or_refutation(uint64_t word, uint64_t previous)
{
    return sl_word_generation(previous) != sl_word_generation(word) ||
           sl_word_status(previous) != SL_ALIVE;
}

static void handle_member_alive(struct sl_engine *e, uint32_t slot, uint64_t word,
                                uint64_t previous, enum sl_merge_rumor rumor)
{
    bool same_generation = sl_word_generation(previous) == sl_word_generation(word);
    bool was_accused = same_generation && sl_word_status(previous) != SL_ALIVE;
    if (same_generation && sl_word_status(previous) == SL_SUSPECT)
        SL_STAT(e, suspicions_refuted);
    sl_engine_add_peer(e, slot);
    update_rumor(e, slot, SL_RECORD_ALIVE,
                 was_accused ? SL_CLASS_REFUTATION : sl_record_class(SL_RECORD_ALIVE), 0, rumor);
    sl_member_emit_event(
        e, is_join_or_refutation(word, previous) ? SL_EVENT_MEMBER_ALIVE : SL_EVENT_MEMBER_UPDATED,
        slot, word, previous, 0);
}

static enum sl_event_type departure_event_type(uint64_t word, bool removed)
{
    if (sl_word_status(word) == SL_DEAD)
        return SL_EVENT_MEMBER_DEAD;
    return removed ? SL_EVENT_MEMBER_REMOVED : SL_EVENT_MEMBER_LEFT;
}

static void handle_member_gone(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous,
                               uint64_t accuser_id)
{
    bool dead = sl_word_status(word) == SL_DEAD;
    bool removed = !dead && accuser_id != 0;
    sl_engine_remove_peer(e, slot);
    if (dead && accuser_id != e->self_id)
        SL_STAT(e, deaths_received);
    if (removed && accuser_id != e->self_id)
        SL_STAT(e, removals_received);
    sl_retention_schedule_sweep(e);
    sl_member_emit_event(e, departure_event_type(word, removed), slot, word, previous, accuser_id);
}

/*
 * Store a member's new state word, notify the observers, and emit the event. A LEFT with an accuser
 * is an operator's removal.
 */
static void advance_state_word(struct sl_engine *e, uint32_t slot, uint64_t word,
                               uint64_t accuser_id, enum sl_merge_rumor rumor)
{
    struct sl_member_state *m = e->member;
    uint64_t previous = sl_view_slot_word(e->view, slot);
    bool removed = sl_word_status(word) == SL_LEFT && accuser_id != 0;
    SL_ASSERT(slot != e->self_slot && (removed ? word >= previous : word > previous));
    /* Do this before the word is published, so that readers never trust the old path states. */
    if (is_gone(previous) || sl_word_generation(previous) != sl_word_generation(word)) {
        for (uint32_t plane = 0; e->planes != NULL && plane < SL_PLANES; plane++)
            sl_planes_mark_stale(e->planes, slot, plane);
    }
    sl_restart_grace_update(e, slot, removed ? 0 : word);
    if (removed)
        sl_view_mark_removed(e->view, slot, word);
    else
        sl_view_advance_word(e->view, slot, word);
    sl_recent_changes_record(e);
    if (is_false_positive(e, slot, word, previous))
        SL_STAT(e, false_positives);
    sl_ages_record_change(&m->ages, slot, e->now_ns - e->started_ns);
    if (is_gone(previous) != is_gone(word))
        m->gone_count += is_gone(word) ? 1u : -1u;

    sl_member_call_observers(e, slot, word, previous);

    switch (sl_word_status(word)) {
    case SL_ALIVE:
        handle_member_alive(e, slot, word, previous, rumor);
        return;
    case SL_SUSPECT:
        /*
         * The suspicion may be about a newer generation of a member that was gone. Make the member
         * a peer again; its ALIVE record will follow.
         */
        sl_engine_add_peer(e, slot);
        sl_rumors_remove(&e->gossip->rumors, slot);
        sl_member_emit_event(e, SL_EVENT_MEMBER_SUSPECT, slot, word, previous, accuser_id);
        return;
    case SL_DEAD:
    case SL_LEFT:
        handle_member_gone(e, slot, word, previous, accuser_id);
        return;
    }
}

void sl_merge_state_word(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t accuser_id,
                         enum sl_merge_rumor rumor)
{
    advance_state_word(e, slot, word, accuser_id, rumor);
    if (sl_word_is_live(word))
        return;
    uint8_t type = accuser_id != 0 ? SL_RECORD_REMOVED : SL_RECORD_LEFT;
    if (sl_word_status(word) == SL_DEAD)
        type = SL_RECORD_DEAD;
    update_rumor(e, slot, type, sl_record_class(type), accuser_id, rumor);
}

bool sl_merge_id_matches_name(const struct sl_engine *e, const struct sl_record *record,
                              uint32_t slot)
{
    /*
     * Skip hashing if the name equals the stored one, which was checked when the member was added.
     */
    const struct sl_cold *stored = slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(e->view, slot);
    return (stored != NULL && sl_cold_name_equal(stored, &record->identity)) ||
           record->id ==
               sl_member_id(&e->cluster, record->identity.name, record->identity.name_bytes);
}

static void add_member(struct sl_engine *e, const struct sl_member_source *source,
                       const struct sl_record *record)
{
    uint32_t slot;
    if (!sl_admission_add(e, source, record, &slot))
        return;
    sl_ages_record_change(&e->member->ages, slot, e->now_ns - e->started_ns);
    sl_recent_changes_record(e);
    sl_member_call_observers(e, slot, record->word, 0);
    handle_member_alive(e, slot, record->word, 0, sl_merge_rumor_mode(source));
}

static void add_tombstone(struct sl_engine *e, const struct sl_member_source *source,
                          const struct sl_record *record, bool is_outdated)
{
    /*
     * Accept a DEAD tombstone only once the view is complete, and only for the requested member. No
     * signature proves the death, so a peer could otherwise shut out live members that this node
     * does not know yet.
     */
    const bool is_dead = sl_word_status(record->word) == SL_DEAD;
    if (is_dead && (e->phase != SL_PHASE_MEMBER || record->id != e->member->admission.requested_id))
        return;
    uint32_t slot;
    if (!source->is_solicited || !sl_admission_add(e, source, record, &slot))
        return;
    sl_view_set_claim_outdated(e->view, slot, is_outdated);
    e->member->gone_count++;
    sl_ages_record_change(&e->member->ages, slot, e->now_ns - e->started_ns);
    sl_member_call_observers(e, slot, record->word, 0);
    handle_member_gone(e, slot, record->word, 0, is_dead ? source->input->header.sender_id : 0);
}

int sl_merge_set_identity(struct sl_engine *e, uint32_t slot, const struct sl_identity *identity)
{
    bool was_provisional = sl_admission_clear_provisional(e, slot);
    int error = sl_view_set_identity(e->view, slot, identity);
    if (was_provisional)
        sl_admission_mark_provisional(e, slot);
    return error;
}

/* Use the slot from sl_merge_prefetch() unless an earlier record has invalidated it. */
static uint32_t find_member(const struct sl_engine *e, uint32_t slot_hint, uint64_t id,
                            uint64_t *word)
{
    if (slot_hint != SL_SLOT_NONE && sl_view_slot_has_id(e->view, slot_hint, id, word))
        return slot_hint;
    return sl_view_find(e->view, id, word);
}

bool sl_merge_known_claim(struct sl_engine *e, const struct sl_member_source *source,
                          const struct sl_record_prefix *claim)
{
    uint64_t stored;
    uint32_t slot = claim->type == SL_RECORD_ALIVE
                        ? find_member(e, source->slot_hint, claim->id, &stored)
                        : SL_SLOT_NONE;
    const struct sl_cold *cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(e->view, slot);
    /*
     * Use the general path if the stored record is signed. Its signature is valid for one state
     * word only, so the whole record must be replaced.
     */
    if (cold == NULL || cold->tail_bytes != 0)
        return false;
    if (claim->word < stored && sl_view_is_claim_outdated(e->view, slot, stored))
        return false;
    struct sl_packed_identity identity = sl_cold_packed_identity(cold);
    if (!sl_record_body_matches_identity(claim, &identity))
        return false;
    if (claim->word > stored)
        sl_merge_state_word(e, slot, claim->word, 0, sl_merge_rumor_mode(source));
    return true;
}

/*
 * Return true if an ALIVE record beats the stored one with the same state word. A signed record
 * wins over an unsigned one, because members that do not sign strip signatures. Otherwise, the
 * greater content hash wins.
 */
static bool wins_tie_break(const struct sl_engine *e, uint32_t slot, const struct sl_record *record)
{
    const bool is_signed = record->signature != NULL;
    if (e->evidence.keeps_signatures && is_signed == sl_signing_is_claim_unsigned(e, slot))
        return is_signed;
    return sl_store_compare_content(sl_view_get_store(e->view), slot,
                                    sl_claim_content_hash(&e->cluster, &record->identity)) > 0;
}

/* Report that a member's ALIVE record changed while its state word did not. */
static void report_replaced_claim(struct sl_engine *e, uint32_t slot, uint64_t word)
{
    sl_recent_changes_record(e);
    sl_member_call_observers(e, slot, word, word);
    sl_engine_add_peer(e, slot);
    sl_member_emit_event(e, SL_EVENT_MEMBER_UPDATED, slot, word, word, 0);
}

/*
 * Merge an unsigned claim for an incarnation that is already SUSPECT, DEAD, or LEFT. A current
 * claim beats an outdated one, and otherwise the greater content hash wins. The state word is
 * unchanged.
 */
static void merge_late_claim(struct sl_engine *e, uint32_t slot, const struct sl_record *record,
                             bool is_outdated)
{
    const uint64_t stored = sl_view_slot_word(e->view, slot);
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    if (sl_word_incarnation(record->word) != sl_word_incarnation(stored) ||
        record->signature != NULL || cold->tail_bytes != 0)
        return;
    const bool was_outdated = sl_view_is_claim_outdated(e->view, slot, stored);
    const bool wins = is_outdated == was_outdated ? wins_tie_break(e, slot, record) : was_outdated;
    if (!wins)
        return;
    const bool has_changed = !sl_cold_equal(cold, &record->identity);
    const int error = sl_merge_set_identity(e, slot, &record->identity);
    if (error) {
        sl_admission_report_full(e, error);
        return;
    }
    if (has_changed && sl_word_is_live(stored))
        report_replaced_claim(e, slot, stored);
    else
        sl_member_call_observers(e, slot, stored, stored);
    /* This comes last, so that the member is not up before the observers have seen the claim. */
    sl_view_set_claim_outdated(e->view, slot, is_outdated);
}

void sl_merge_tombstone(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *record, bool is_outdated)
{
    uint64_t stored;
    const uint32_t slot = sl_view_find(e->view, record->id, &stored);
    if (sl_word_is_live(stored) ||
        (record->word > stored && record->word > sl_self_max_accusation_word(e)) ||
        !sl_merge_id_matches_name(e, record, slot))
        return;
    if (slot == SL_SLOT_NONE) {
        add_tombstone(e, source, record, is_outdated);
        return;
    }
    /* Nodes can agree on a dead member's claim only if they agree on its incarnation. */
    if (record->word > stored && sl_word_status(record->word) == SL_DEAD &&
        sl_word_status(stored) == SL_DEAD && !e->evidence.keeps_signatures)
        sl_merge_state_word(e, slot, record->word, source->input->header.sender_id, SL_RUMOR_NONE);
    merge_late_claim(e, slot, record, is_outdated);
}

uint32_t sl_merge_outdated_claim(struct sl_engine *e, const struct sl_member_source *source,
                                 const struct sl_record *record)
{
    const uint64_t sender_id = source->input->header.sender_id;
    struct sl_record suspect = *record;
    suspect.word = sl_word_with_status(record->word, SL_SUSPECT);
    uint64_t stored;
    uint32_t slot = sl_view_find(e->view, record->id, &stored);
    if (record->word <= stored || suspect.word > sl_self_max_accusation_word(e) ||
        !sl_merge_id_matches_name(e, record, slot))
        return SL_SLOT_NONE;
    if (slot != SL_SLOT_NONE) {
        if (sl_signing_is_future_incarnation(e, stored, suspect.word))
            return SL_SLOT_NONE;
        /* Keep the stored contents, because the sender's may be even older. */
        sl_merge_state_word(e, slot, suspect.word, sender_id, SL_RUMOR_NONE);
        return slot;
    }
    if (!sl_admission_add(e, source, &suspect, &slot))
        return SL_SLOT_NONE;
    sl_view_set_claim_outdated(e->view, slot, true);
    sl_ages_record_change(&e->member->ages, slot, e->now_ns - e->started_ns);
    sl_recent_changes_record(e);
    sl_member_call_observers(e, slot, suspect.word, 0);
    sl_engine_add_peer(e, slot);
    sl_member_emit_event(e, SL_EVENT_MEMBER_SUSPECT, slot, suspect.word, 0, sender_id);
    return slot;
}

void sl_merge_claim(struct sl_engine *e, const struct sl_member_source *source,
                    const struct sl_record *record)
{
    uint64_t stored = 0;
    uint32_t slot = find_member(e, source->slot_hint, record->id, &stored);
    if (!sl_merge_id_matches_name(e, record, slot)) {
        sl_engine_count_drop(e, SL_DROP_WIRE_FIELD);
        return;
    }
    if (slot == SL_SLOT_NONE) {
        add_member(e, source, record);
        return;
    }
    if (record->word < stored) {
        merge_late_claim(e, slot, record, false);
        return;
    }
    const bool is_tie = record->word == stored;
    if ((is_tie && !wins_tie_break(e, slot, record)) || !sl_signing_accepts_key(e, slot, record))
        return;
    const bool is_conflict =
        is_tie && !sl_cold_equal(sl_view_cold_record(e->view, slot), &record->identity);
    const bool has_moved = sl_view_address_differs(e->view, slot, &record->identity);
    int error = sl_merge_set_identity(e, slot, &record->identity);
    if (error) {
        sl_admission_report_full(e, error);
        return;
    }
    if (is_tie) /* the certificate may differ even if the state word does not */
        sl_cert_expiry_observe(e, slot, stored, stored);
    if (is_conflict)
        report_replaced_claim(e, slot, stored);
    else if (!is_tie)
        sl_merge_state_word(e, slot, record->word, 0, sl_merge_rumor_mode(source));
    /*
     * Emit an `updated` event for the new address. A member that restarts before it is declared
     * dead stays up, so no `up` event would carry that address.
     */
    if (has_moved && sl_word_is_live(stored) && is_join_or_refutation(record->word, stored))
        sl_member_emit_event(e, SL_EVENT_MEMBER_UPDATED, slot, record->word, record->word, 0);
}

void sl_member_validate_address(struct sl_engine *e, uint64_t id, const struct sl_endpoint *from)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    const bool address_matches =
        slot != SL_SLOT_NONE && sl_engine_member_has_address(e, slot, from);
    sl_addr_limiter_reset(&e->addr_limiter, from);
    if (slot == SL_SLOT_NONE || address_matches)
        sl_responders_add(&e->responders, id, from);
    if (e->planes != NULL)
        sl_planes_record_reply(e, address_matches ? slot : SL_SLOT_NONE, from->plane);
    if (!address_matches)
        return;
    sl_view_mark_validated_in_plane(e->view, slot, from->plane);
    (void)sl_admission_clear_provisional(e, slot);
}

/* Removal of a member by an operator. A member that is revoked or in maintenance may be removed
 * while it counts as live, because no node would ever declare it dead. */
int sl_engine_remove_member(struct sl_engine *e, uint64_t now_ns, const char *name,
                            uint32_t name_bytes)
{
    uint64_t id = sl_member_id(&e->cluster, name, name_bytes), stored = 0;
    uint32_t slot = sl_view_find(e->view, id, &stored);
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (id == e->self_id)
        return -EINVAL;
    if (slot != SL_SLOT_NONE && sl_word_is_live(stored) &&
        !sl_engine_is_exempt_from_suspicion(e, slot))
        return -EBUSY;
    bool was_remembered = false;
    SL_MODULES_WITH (sl_modules, forget_name, m)
        was_remembered |= m->forget_name(e, id);
    if (slot == SL_SLOT_NONE)
        return was_remembered ? 0 : -ENOENT;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    SL_STAT(e, removals_issued);
    if (sl_word_status(stored) == SL_LEFT && sl_view_is_removed(e->view, slot))
        sl_gossip_disseminate(e, slot, SL_RECORD_REMOVED, sl_record_class(SL_RECORD_REMOVED),
                              e->self_id);
    else
        sl_merge_state_word(e, slot, sl_word_with_status(stored, SL_LEFT), e->self_id, SL_RUMOR);
    return 0;
}
