/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A node marks a member DEAD for one of four reasons: its own final probe failed
 * (sl_suspicion_handle_final_probe()), it received the member's crash notice, it received another
 * DEAD record that the rules below accept, or the member's zone was unreachable for zone_timeout_ns
 * (zone.c). See README.md for an overview.
 */
#include "lib/gossip/detect/detect_state.h"

/* Conditions that determine how a received DEAD record is handled. */
enum {
    LIVE = 1,                 /* the member is ALIVE or SUSPECT in the local view */
    ZONE_REPLIES = 2,         /* the member's zone replies, so a probe would be conclusive */
    BY_SYNC = 4,              /* the record came from anti-entropy and may be old */
    AUTHENTIC = 8,            /* the accuser is authenticated, or signing is not enforced */
    SIGNED = 16,              /* signing is enforced, so several accusers are required */
    UNKNOWN_INCARNATION = 32, /* signing is on, and the accused incarnation is unknown */
    MASS_FAILURE = 64, /* a mass failure is in progress or recent, and many members are DEAD */
};

enum verdict {
    IGNORE,
    /*
     * A few randomly selected nodes probe the member. Their PINGs carry the DEAD state word, so
     * that the member can refute it.
     */
    PROBE,
    /*
     * Treat the record as a pending DEAD, which takes effect after the hold time unless the member
     * refutes it. See suspicion.c.
     */
    SUSPECT,
    DEAD,
    DEAD_QUIETLY, /* mark the member DEAD without gossiping the change */
};

/* The first rule with all `when` bits set and no `unless` bit set applies. */
static const struct {
    int when, unless;
    enum verdict then;
} rules[] = {
    /*
     * Probe the member: this node may have missed its last ALIVE record, which a dead member does
     * not repeat.
     */
    {.when = UNKNOWN_INCARNATION | LIVE | ZONE_REPLIES, .then = PROBE},
    /*
     * Ignore the record, because it either overtook the member's ALIVE record or is forged.
     * Anti-entropy redelivers a genuine one.
     */
    {.when = UNKNOWN_INCARNATION, .then = IGNORE},
    /*
     * The member is already gone, so only the incarnation changes. Anti-entropy compares only live
     * members and does not need this update.
     */
    {.when = AUTHENTIC, .unless = LIVE | BY_SYNC, .then = DEAD},
    {.unless = LIVE, .then = IGNORE},
    /* The accuser's ID may be spoofed, so the record justifies at most a probe. */
    {.when = ZONE_REPLIES, .unless = AUTHENTIC, .then = PROBE},
    {.unless = AUTHENTIC, .then = IGNORE},
    /*
     * After a partition, each side has DEAD records for the other's live members, so verify them.
     * After a mass failure there are too many to verify.
     */
    {.when = BY_SYNC | ZONE_REPLIES, .unless = MASS_FAILURE, .then = PROBE},
    /*
     * No member of the zone replies, so skip the probe, which would fail anyway. The accuser either
     * can reach the zone or has waited for zone_timeout_ns. With signing enforced, one accuser is
     * still not enough.
     */
    {.when = BY_SYNC, .unless = ZONE_REPLIES | SIGNED, .then = DEAD_QUIETLY},
    {.unless = ZONE_REPLIES | SIGNED, .then = DEAD},
    /*
     * Hold any other DEAD record, because the accuser may be wrong and the member may not know yet
     * that it is accused.
     */
    {.then = SUSPECT},
};

static enum verdict choose_dead_record_action(int conditions)
{
    uint32_t i = 0;
    while ((conditions & rules[i].when) != rules[i].when || (conditions & rules[i].unless) != 0)
        i++;
    return rules[i].then;
}

/*
 * Return the slot of the record's member. Return SL_SLOT_NONE if the member is unknown, the record
 * is stale, or its incarnation is too far in the future to be refuted.
 */
static uint32_t find_accused_slot(struct sl_engine *e, const struct sl_record *record,
                                  uint64_t *stored)
{
    uint32_t slot = sl_view_find(e->view, record->id, stored);
    if (slot == SL_SLOT_NONE || record->word < *stored)
        return SL_SLOT_NONE;
    if (sl_word_incarnation(record->word) <= sl_word_incarnation(*stored) ||
        record->word <= sl_self_max_accusation_word(e))
        return slot;
    sl_engine_count_drop(e, SL_DROP_FUTURE_GENERATION);
    return SL_SLOT_NONE;
}

/*
 * A LEFT takes effect immediately, because it must reach every node before the member stops
 * replying. With signing off it can be forged, but the member learns of that from the replies to
 * its own probes and refutes it.
 */
void sl_accusation_handle_left(struct sl_engine *e, const struct sl_member_source *source,
                               const struct sl_record *record)
{
    uint64_t stored = 0;
    uint32_t slot = find_accused_slot(e, record, &stored);
    if (slot != SL_SLOT_NONE && record->word > stored &&
        sl_signing_store_left_signature(e, slot, record))
        sl_merge_dead_or_left(e, slot, record->word, 0, sl_merge_rumor_mode(source));
}

/*
 * Return how many nodes in the cluster should probe a member to verify its reported death. If every
 * recent ACK has matched the local view hash, or none has, this node may be the only one that
 * receives the report. The count therefore doubles periodically while that lasts, unless this node
 * or the sender has recent view changes. With a constant count, the found/accusers_of_a_leaver
 * scenario takes 75% longer to converge.
 */
static uint32_t verifier_count(const struct sl_engine *e, const struct sl_member_source *source)
{
    const struct sl_recent_changes *recent = &e->member->settle;
    uint64_t since_ns = SL_MIN(recent->agreed_ns, recent->differed_ns);
    uint64_t doublings = (e->now_ns - since_ns) / (e->config.repair_delay_ns / 2);
    if (source->input->header.unsettled > 0 || sl_view_summary(e->view)->unsettled > 0)
        return SL_VERIFIERS;
    /* 2^24 already covers all members */
    return doublings < 24 ? SL_VERIFIERS << doublings : UINT32_MAX;
}

/*
 * Bytes to verify a DEAD record: a PING, an ACK with rumors, a request for the member's ALIVE
 * record, and the reply.
 */
#define CHECK_BYTES (SL_RUMOR_BLOCK_BYTES + 2 * SL_SMALL_FRAME_BYTES)

/* Return true for a verification probe that is recent enough for a reply to be likely. */
static bool is_recent_verification(const struct sl_engine *e, const struct sl_probe *probe)
{
    return probe->purpose == SL_PROBE_CHECK &&
           e->now_ns - probe->started_ns < e->config.probe_try_interval_ns;
}

/* Return true if the budget covers the expected replies to one more verification probe. */
static bool can_afford_verification(struct sl_engine *e)
{
    uint64_t checks = 1;
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1)
        checks += is_recent_verification(e, &e->detect->probes[__builtin_ctzll(left)]);
    return sl_budget_allows_member_sync(e, checks * CHECK_BYTES);
}

/*
 * Verify a DEAD record with a probe. A sync can deliver hundreds; any that are skipped arrive again
 * in the next session. A long-standing suspect has had time to refute, so it gets a final probe,
 * whose failure declares it dead. Rumors do not cause that, or each such death would trigger more.
 */
static void verify_dead_record(struct sl_engine *e, const struct sl_member_source *source,
                               uint32_t slot, uint64_t word)
{
    bool is_long = source->via_sync && sl_suspicion_is_overdue(e, slot, word);
    if (!is_long && !sl_select_should_self_verify(e, verifier_count(e, source)))
        return;
    if (can_afford_verification(e))
        sl_probe_start(e, slot, is_long ? SL_PROBE_FINAL : SL_PROBE_CHECK, word);
    else
        sl_engine_count_drop(e, SL_DROP_BANDWIDTH_LIMIT);
}

/*
 * Hold a DEAD record as pending, so that the member can refute it. Apply it now if
 * sl_suspicion_defer_dead() declines to hold it.
 */
static void hold_dead_record(struct sl_engine *e, const struct sl_member_source *source,
                             uint32_t slot, uint64_t word, struct sl_accuser accuser)
{
    bool is_new, from_accuser = source->input->header.sender_id == accuser.id;
    if (!sl_suspicion_defer_dead(e, slot, word, accuser, from_accuser, &is_new))
        sl_merge_dead_or_left(e, slot, word, accuser.id, sl_merge_rumor_mode(source));
    else if (is_new && sl_zones_is_responsive(&e->zones, slot))
        verify_dead_record(e, source, slot, word);
}

static bool should_ignore_removal(struct sl_engine *e, uint32_t slot, uint64_t stored,
                                  uint64_t word)
{
    if (sl_signing_is_future_incarnation(e, stored, word))
        return true;
    if (word == stored && sl_view_is_removed(e->view, slot))
        return true;
    /* A REMOVED rumor would replace the DEAD rumor and lose the accusers' signatures. */
    return e->evidence.accusers_needed != 0 && sl_word_status(stored) == SL_DEAD &&
           sl_rumors_item_traffic_class(&e->gossip->rumors, slot) == SL_CLASS_SUSPICION;
}

/*
 * A member that is gone, revoked, or in maintenance is removed immediately. Any other member gets
 * the chance to refute the removal.
 */
void sl_accusation_handle_removed(struct sl_engine *e, const struct sl_member_source *source,
                                  const struct sl_record *record)
{
    uint64_t stored = 0;
    uint32_t slot = find_accused_slot(e, record, &stored);
    if (slot == SL_SLOT_NONE || should_ignore_removal(e, slot, stored, record->word))
        return;
    bool open = sl_zones_is_responsive(&e->zones, slot);
    if (!sl_word_is_live(stored) || sl_engine_is_exempt_from_suspicion(e, slot))
        sl_merge_dead_or_left(e, slot, record->word, record->accuser_id,
                              sl_merge_rumor_mode(source));
    else if (source->via_sync && open)
        verify_dead_record(e, source, slot, record->word);
    else if (sl_suspicion_defer_removal(e, slot, record->word, record->accuser_id) && open)
        verify_dead_record(e, source, slot, record->word);
}

/*
 * A mass failure is confirmed once more than 1/MANY_DEAD_DIVISOR of the members are DEAD. False
 * accusations rarely reach that level, because they are refuted.
 */
#define MANY_DEAD_DIVISOR 8

static bool is_after_mass_failure(const struct sl_engine *e)
{
    const struct sl_view_summary *s = sl_view_summary(e->view);
    return sl_health_had_mass_failure(&e->health) &&
           s->count_by_status[SL_DEAD] > s->member_count / MANY_DEAD_DIVISOR;
}

static struct sl_accuser get_accuser(const struct sl_engine *e,
                                     const struct sl_member_source *source,
                                     const struct sl_record *record)
{
    bool is_reply =
        source->is_from_sync_peer && source->input->header.sender_id == record->accuser_id;
    return (struct sl_accuser){record->accuser_id, record->signature,
                               is_reply || record->signature != NULL || !e->evidence.is_signed};
}

void sl_accusation_handle_suspect(struct sl_engine *e, const struct sl_member_source *source,
                                  const struct sl_record *record)
{
    uint64_t stored = 0;
    uint32_t slot = find_accused_slot(e, record, &stored);
    struct sl_accuser accuser = get_accuser(e, source, record);
    if (slot != SL_SLOT_NONE && accuser.is_authentic &&
        !sl_signing_is_future_incarnation(e, stored, record->word))
        sl_suspicion_handle_accusation(e, slot, record->word, accuser);
}

/*
 * Return true if a signed DEAD for an unknown later incarnation should be applied to the known one,
 * which its accuser could equally have accused. This is the fallback when there is no bandwidth to
 * verify the record. By forcing constant refutations, an adversary can both exhaust that bandwidth
 * and make this node miss ALIVE records.
 */
static bool should_accuse_known_incarnation(struct sl_engine *e, const struct sl_record *record,
                                            uint64_t stored)
{
    if (record->signature == NULL || !e->evidence.is_signed)
        return false;
    const bool missed_refutation = sl_signing_is_future_incarnation(e, stored, record->word) &&
                                   sl_word_generation(record->word) == sl_word_generation(stored);
    return missed_refutation && !sl_health_is_mass_failure(&e->health) &&
           !can_afford_verification(e);
}

/*
 * A rejected DEAD record about a live member still triggers a probe in two cases:
 * - Its incarnation is too far ahead. An adversary may have claimed that incarnation on other
 *   nodes, which have since found the member dead.
 * - It is signed and already refuted. The member may have crashed after a refutation that reached
 *   only this node, because an adversary is saturating gossip.
 */
static void verify_rejected_dead(struct sl_engine *e, const struct sl_member_source *source,
                                 const struct sl_record *record)
{
    uint64_t stored = 0;
    const uint32_t slot = sl_view_find(e->view, record->id, &stored);
    const bool is_signed = e->evidence.is_signed && record->signature != NULL;
    const bool should_probe =
        record->word > stored || (is_signed && sl_word_is_refuted_death(record->word, stored));
    if (should_probe && sl_word_is_live(stored) && sl_zones_is_responsive(&e->zones, slot))
        verify_dead_record(e, source, slot, stored);
}

/*
 * A member's DEAD record about itself is trusted like its LEFT, so it takes effect immediately.
 * With signing, this node must have the claim of that incarnation. The notice may be a replay from
 * an earlier run, and only that claim could convince the member of it (sl_refute_admit_word()).
 */
static void handle_crash_notice(struct sl_engine *e, const struct sl_member_source *source,
                                uint32_t slot, const struct sl_record *record)
{
    const uint64_t stored = sl_view_slot_word(e->view, slot);
    if (!sl_word_is_live(stored))
        return;
    if ((e->evidence.is_signed && record->signature == NULL) ||
        sl_signing_is_future_incarnation(e, stored, record->word)) {
        verify_rejected_dead(e, source, record);
        return;
    }
    sl_merge_dead_or_left(e, slot, record->word, record->id, sl_merge_rumor_mode(source));
    sl_accusers_save_crash_notice(e, record);
}

void sl_accusation_handle_dead(struct sl_engine *e, const struct sl_member_source *source,
                               const struct sl_record *record)
{
    uint64_t stored = 0;
    uint32_t slot = find_accused_slot(e, record, &stored);
    if (slot == SL_SLOT_NONE) {
        verify_rejected_dead(e, source, record);
        return;
    }
    if (record->word == stored)
        return;
    if (record->accuser_id == record->id) {
        handle_crash_notice(e, source, slot, record);
        return;
    }
    struct sl_accuser accuser = get_accuser(e, source, record);
    const int conditions =
        LIVE * sl_word_is_live(stored) | ZONE_REPLIES * sl_zones_is_responsive(&e->zones, slot) |
        BY_SYNC * source->via_sync | AUTHENTIC * accuser.is_authentic |
        SIGNED * e->evidence.is_signed |
        UNKNOWN_INCARNATION * sl_signing_is_future_incarnation(e, stored, record->word) |
        MASS_FAILURE * is_after_mass_failure(e);
    const enum verdict verdict = choose_dead_record_action(conditions);
    sl_reply_auth_handle_dead(e, slot);
    if (verdict == PROBE && should_accuse_known_incarnation(e, record, stored))
        hold_dead_record(e, source, slot, sl_word_with_status(stored, SL_DEAD),
                         (struct sl_accuser){accuser.id, NULL, true});
    else if (verdict == PROBE)
        verify_dead_record(e, source, slot, record->word);
    else if (verdict == SUSPECT)
        hold_dead_record(e, source, slot, record->word, accuser);
    else if (verdict == DEAD)
        sl_merge_dead_or_left(e, slot, record->word, accuser.id, sl_merge_rumor_mode(source));
    else if (verdict == DEAD_QUIETLY)
        sl_merge_dead_or_left(e, slot, record->word, accuser.id, SL_RUMOR_NONE);
}
