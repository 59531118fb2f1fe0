/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Merges what others report about a member: that it has left, or is suspected, dead or removed.
 *
 * Each node decides for itself that a member is dead, on one of three grounds: its own final probe
 * failed (sl_suspicion_final), another node says so and the rules below let that count, or the
 * member's whole zone was silent for zone_timeout_ns (zone.c). README.md shows the whole way.
 */
#include "lib/gossip/detect/detect_state.h"

/* What this node knows when it receives a DEAD; a bit each. */
enum {
    LIVE = 1,          /* the member is alive or suspected here */
    OPEN = 2,          /* the member's zone is not silent, so a probe can show whether it lives */
    BY_SYNC = 4,       /* the record belongs to a sync, so it may be old */
    AUTHENTIC = 8,     /* the accuser itself has said so; always true where members do not sign */
    SIGNED = 16,       /* members sign, so a death needs several accusers */
    UNCLAIMED = 32,    /* members sign, and no claim has shown the accused incarnation here */
    MASS_FAILURE = 64, /* a mass death is under way or just over, and many members are dead here */
};

enum verdict {
    IGNORE,
    /* A few nodes probe the member, which learns from their PINGs that it was declared dead, and
     * refutes that. */
    PROBE,
    /* The DEAD becomes a suspicion first. Unless the member refutes it, the member is dead after
     * spread_ns, or after suspicion_min_ns if there is only one accuser. Where members sign, that
     * also needs this node's own failed probe, or signed accusations by SL_ACCUSERS_NEEDED members,
     * of two zones if two can be reached. */
    SUSPECT,
    DEAD,
    DEAD_QUIETLY, /* without a rumor */
};

/* The verdict is that of the first row whose `when` is all true and whose `unless` is all false. */
static const struct {
    int when, unless;
    enum verdict then;
} rules[] = {
    /* This node may have missed the member's last claim, and a dead member does not repeat it. */
    {.when = UNCLAIMED | LIVE | OPEN, .then = PROBE},
    /* The accusation is early or a lie; a repair brings a true one again, with the claim. */
    {.when = UNCLAIMED, .then = IGNORE},
    /* The member is dead or has left here, too, so only its incarnation is news. A sync does not
     * need it, because it compares live members. */
    {.when = AUTHENTIC, .unless = LIVE | BY_SYNC, .then = DEAD},
    {.unless = LIVE, .then = IGNORE},
    /* Anybody can accuse in another's name, so this is only a reason to probe, if the zone
     * answers. */
    {.when = OPEN, .unless = AUTHENTIC, .then = PROBE},
    {.unless = AUTHENTIC, .then = IGNORE},
    /* After a cut, each side has declared the other's live members dead. After a mass death there
     * is no time for a probe of each. */
    {.when = BY_SYNC | OPEN, .unless = MASS_FAILURE, .then = PROBE},
    /* A probe would fail. The accuser is in the zone, or has waited for it for zone_timeout_ns.
     * Where members sign, it is only one accuser of several. */
    {.when = BY_SYNC, .unless = OPEN | SIGNED, .then = DEAD_QUIETLY},
    {.unless = OPEN | SIGNED, .then = DEAD},
    /* The accuser may be wrong, and the member may not know yet that it is accused. */
    {.then = SUSPECT},
};

static enum verdict judge(int policies)
{
    uint32_t i = 0;
    while ((policies & rules[i].when) != rules[i].when || (policies & rules[i].unless) != 0)
        i++;
    return rules[i].then;
}

/* Finds the member that a record accuses. SL_SLOT_NONE: the record does not count. It is old, or
 * this node does not know the member, or it accuses an incarnation so far ahead of the member's
 * claims that the member could not refute it at once. */
static uint32_t find(struct sl_engine *e, const struct sl_record *r, uint64_t *held)
{
    uint32_t slot = sl_view_find(e->view, r->id, held);
    if (slot == SL_SLOT_NONE || r->word < *held)
        return SL_SLOT_NONE;
    if (sl_word_incarnation(r->word) <= sl_word_incarnation(*held) ||
        r->word <= sl_self_word_accused(e))
        return slot;
    sl_engine_drop(e, SL_DROP_FUTURE_GENERATION);
    return SL_SLOT_NONE;
}

/* A LEFT is accepted at once and from any node, because all must know of it before the member
 * stops. If they waited for proof, each leave would look like a death. A forged LEFT is refuted
 * within a probe period, because the live member probes others, and their answers show it the LEFT.
 * Only a signature can prove a LEFT; until claims are signed, a forged one does no more harm than a
 * forged SUSPECT. */
void sl_accusation_left(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *r)
{
    uint64_t held = 0;
    uint32_t slot = find(e, r, &held);
    if (slot != SL_SLOT_NONE && r->word > held && sl_signing_keep_left(e, slot, r))
        sl_merge_gone(e, slot, r->word, 0, sl_merge_rumor_of(source));
}

/* Returns how many nodes should verify a reported death. If all peers agree with this view, or none
 * does, this node may be the only one that receives the report, so the number doubles while that
 * lasts. With a constant, found/accusers_of_a_leaver needs 75% longer to converge. */
static uint32_t verifier_count(const struct sl_engine *e, const struct sl_member_source *source)
{
    const struct sl_settle *s = &e->member->settle;
    uint64_t since_ns = s->agreed_ns < s->differed_ns ? s->agreed_ns : s->differed_ns;
    uint64_t doublings = (e->now_ns - since_ns) / (e->config.repair_delay_ns / 2);
    if (source->input->header.unsettled > 0 || sl_view_summary(e->view)->unsettled > 0)
        return SL_VERIFIERS;
    return doublings < 24 ? SL_VERIFIERS << doublings : UINT32_MAX; /* SL_MEMBERS_MAX is 2^24 */
}

/* Bytes for checking a death: PING, ACK with piggyback, request for the claim, claim. */
#define CHECK_BYTES (SL_RUMOR_BLOCK_BYTES + 2 * SL_SMALL_FRAME_BYTES)

/* Is this a check whose answer may still come? After that the member is probably dead, and only
 * helpers cost bytes. */
static bool is_fresh_check(const struct sl_engine *e, const struct sl_probe *p)
{
    return p->purpose == SL_PROBE_CHECK &&
           e->now_ns - p->started_ns < e->config.probe_try_interval_ns;
}

/* May one more member be probed because another view holds it dead? */
static bool has_room_to_check(struct sl_engine *e)
{
    uint64_t checks = 1;
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1)
        checks += is_fresh_check(e, &e->detect->probes[__builtin_ctzll(left)]);
    return sl_engine_has_room(e, checks * CHECK_BYTES);
}

/* A sync may bring hundreds of deaths at once. Those without a free probe come again with the next
 * session, unless they are refuted before. A member that has long been suspected here had time to
 * refute, so one final probe decides; few nodes still wait for a verdict then. */
static void check_death(struct sl_engine *e, const struct sl_member_source *source, uint32_t slot,
                        uint64_t word)
{
    bool is_long = sl_suspicion_is_long(e, slot, word);
    if (!is_long && !sl_choice_is_verifier(e, verifier_count(e, source)))
        return;
    if (has_room_to_check(e))
        sl_probe_start(e, slot, is_long ? SL_PROBE_FINAL : SL_PROBE_CHECK, word);
    else
        sl_engine_drop(e, SL_DROP_BANDWIDTH_LIMIT);
}

/* Holds a DEAD back as a suspicion. If that has lasted long enough, or there is no room for it, the
 * member is dead at once. */
static void hold_death(struct sl_engine *e, const struct sl_member_source *source, uint32_t slot,
                       uint64_t word, struct sl_accuser accuser)
{
    bool news, first_hand = source->input->header.sender_id == accuser.id;
    if (!sl_suspicion_holds_death(e, slot, word, accuser, first_hand, &news))
        sl_merge_gone(e, slot, word, accuser.id, sl_merge_rumor_of(source));
    else if (news && sl_zones_is_open(&e->zones, slot))
        check_death(e, source, slot, word);
}

/* A member that is gone, revoked or in maintenance here is removed at once. Any other one is
 * probed, as if it were reported dead, so that it learns of the removal and refutes it. */
void sl_accusation_removed(struct sl_engine *e, const struct sl_member_source *source,
                           const struct sl_record *r)
{
    uint64_t held = 0;
    uint32_t slot = find(e, r, &held);
    if (slot == SL_SLOT_NONE || sl_signing_is_ahead(e, held, r->word) ||
        (r->word == held && sl_view_is_removed(e->view, slot)))
        return;
    /* The rumor of the removal would replace that of the death, which has the accusers. */
    if (e->evidence.accusers_needed != 0 && sl_word_status(held) == SL_DEAD &&
        sl_rumors_class(&e->spread->rumors, slot) == SL_CLASS_SUSPICION)
        return;
    bool open = sl_zones_is_open(&e->zones, slot);
    if (!sl_word_is_live(held) || sl_engine_is_exempt(e, slot))
        sl_merge_gone(e, slot, r->word, r->accuser_id, sl_merge_rumor_of(source));
    else if (source->by_sync && open)
        check_death(e, source, slot, r->word);
    else if (sl_suspicion_holds_removal(e, slot, r->word, r->accuser_id) && open)
        check_death(e, source, slot, r->word);
}

/* After a mass death, more than one in this many members is dead here. False accusations rarely
 * lead to that, because the accused members refute them. */
#define MANY_SHARE 8

static bool is_after_mass_failure(const struct sl_engine *e)
{
    const struct sl_view_summary *s = sl_view_summary(e->view);
    return sl_health_had_mass_failure(&e->health) &&
           s->count_by_status[SL_DEAD] > s->member_count / MANY_SHARE;
}

static struct sl_accuser accuser_of(const struct sl_engine *e,
                                    const struct sl_member_source *source,
                                    const struct sl_record *r)
{
    bool is_answer = source->by_asked_member && source->input->header.sender_id == r->accuser_id;
    return (struct sl_accuser){r->accuser_id, r->signature,
                               is_answer || r->signature != NULL || !e->evidence.is_signed};
}

void sl_accusation_suspected(struct sl_engine *e, const struct sl_member_source *source,
                             const struct sl_record *r)
{
    uint64_t held = 0;
    uint32_t slot = find(e, r, &held);
    struct sl_accuser accuser = accuser_of(e, source, r);
    if (slot != SL_SLOT_NONE && accuser.is_authentic && !sl_signing_is_ahead(e, held, r->word))
        sl_suspicion_heard(e, slot, r->word, accuser);
}

/* A liar that keeps all members refuting makes this node miss claims, and leaves it no bytes to
 * check a death. A signed DEAD of a later incarnation of this life then counts against the held
 * one, which its accuser could have accused as well. */
static bool must_stand_in(struct sl_engine *e, const struct sl_record *r, uint64_t held)
{
    return r->signature != NULL && e->evidence.is_signed && sl_signing_is_ahead(e, held, r->word) &&
           sl_word_generation(r->word) == sl_word_generation(held) &&
           !sl_health_is_mass_failure(&e->health) && !has_room_to_check(e);
}

/* A DEAD that does not count may still be a reason to probe a member that is live here:
 * - It is too far ahead. A liar may have claimed that incarnation at other nodes, which have found
 *   the member dead since.
 * - It is signed and was refuted. The member may have crashed right after a refutation that reached
 *   this node alone, because a liar keeps gossip busy. */
static void check_other_death(struct sl_engine *e, const struct sl_member_source *source,
                              const struct sl_record *r)
{
    uint64_t held = 0;
    const uint32_t slot = sl_view_find(e->view, r->id, &held);
    const bool is_signed = e->evidence.is_signed && r->signature != NULL;
    const bool is_reason = r->word > held || (is_signed && sl_word_is_refuted_death(r->word, held));
    if (is_reason && sl_word_is_live(held) && sl_zones_is_open(&e->zones, slot))
        check_death(e, source, slot, held);
}

void sl_accusation_dead(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *r)
{
    uint64_t held = 0;
    uint32_t slot = find(e, r, &held);
    if (slot == SL_SLOT_NONE)
        check_other_death(e, source, r);
    if (slot == SL_SLOT_NONE || r->word == held)
        return;
    struct sl_accuser accuser = accuser_of(e, source, r);
    const int policies = LIVE * sl_word_is_live(held) | OPEN * sl_zones_is_open(&e->zones, slot) |
                         BY_SYNC * source->by_sync | AUTHENTIC * accuser.is_authentic |
                         SIGNED * e->evidence.is_signed |
                         UNCLAIMED * sl_signing_is_ahead(e, held, r->word) |
                         MASS_FAILURE * is_after_mass_failure(e);
    const enum verdict verdict = judge(policies);
    sl_answers_note_death(e, slot);
    if (verdict == PROBE && must_stand_in(e, r, held))
        hold_death(e, source, slot, sl_word_with_status(held, SL_DEAD),
                   (struct sl_accuser){accuser.id, NULL, true});
    else if (verdict == PROBE)
        check_death(e, source, slot, r->word);
    else if (verdict == SUSPECT)
        hold_death(e, source, slot, r->word, accuser);
    else if (verdict != IGNORE)
        sl_merge_gone(e, slot, r->word, r->accuser_id,
                      verdict == DEAD ? sl_merge_rumor_of(source) : SL_RUMOR_NONE);
}
