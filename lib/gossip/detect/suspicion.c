/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Suspicions: from a failed probe to DEAD. Only a node whose own probe failed turns a suspicion
 * into DEAD, and only after one more probe fails at the end of the suspicion time. Other nodes wait
 * for that DEAD, and probe much later, in turns. So a refutation need not reach every node in time.
 * The suspicion time shrinks from its maximum to its minimum as distinct accusers agree (Lifeguard,
 * section IV.B).
 *
 * A DEAD becomes a suspicion first, unless the member has been suspected here for as long as a
 * refutation takes. Otherwise members could be declared dead before they learn of the suspicion,
 * because most frames of a faulty node are lost, including its suspicions. The suspicion ends by
 * itself, so that views reach the same word whatever the order of records.
 *
 * An operator's removal does not show that a member is dead. For a member that is live here it
 * becomes a suspicion like any other, and the member is removed only if this ends in its death.
 */
#include "lib/api/macros.h"
#include "lib/gossip/detect/detect_state.h"

/* ---- how long a suspicion lasts ---- */

uint64_t sl_suspicion_timeout(uint64_t min_ns, uint64_t max_ns, uint32_t confirmations,
                              uint32_t wanted)
{
    /* ln(1) .. ln(9) in 1/65536: integers, so that every compiler decides alike. */
    static const uint64_t ln[] = {0, 45426, 71999, 90852, 105476, 117424, 127527, 136278, 143998};
    if (wanted == 0 || confirmations >= wanted)
        return min_ns;
    SL_ASSERT(wanted < SL_COUNT_OF(ln) && max_ns >= min_ns);
    uint64_t share = (ln[confirmations] << 16) / ln[wanted];
    uint64_t span_us = (max_ns - min_ns) / 1000;
    return max_ns - ((span_us * share) >> 16) * 1000;
}

uint32_t sl_suspicion_confirmations(const struct sl_engine *e)
{
    if (sl_health_is_mass_failure(&e->health))
        return 0;
    uint32_t others = e->peers.count > 1 ? e->peers.count - 1 : 0;
    uint32_t wanted = e->config.suspicion_confirmations;
    if (wanted >= e->evidence.accusers_kept)
        wanted = e->evidence.accusers_kept - 1u; /* not counting the first accuser */
    return others < wanted ? 0 : wanted;
}

/* PINGs a second that a suspect gets from all nodes that do not accuse it themselves. A live
 * suspect refutes to the first few; if it is dead, their verdict spreads. All at once would
 * overload it. At the lower rate of SL_VERIFIERS, three_liars detects a crash 11% later. */
#define ASKED_BY_OTHERS       20
/* This many times more nodes probe if a DEAD lacks accusers, because signatures spread slowly when
 * many members die. */
#define MORE_WITHOUT_ACCUSERS 4

/* A lone accuser may be wrong about a paused member. If two agree, or others have accepted the
 * death, the member only needs time to learn of it. */
static uint64_t hold_ns(const struct sl_engine *e, const struct sl_suspicion *s)
{
    bool agreed = s->accuser_count > 1 || s->death_passed_on;
    return agreed ? e->config.spread_ns : e->config.suspicion_min_ns;
}

/* Time before this node probes a suspect that only others accuse. It is long, so that the accusers'
 * verdict comes first, and then nodes take turns, in case the accusers died. It is shorter if a
 * DEAD is held back because its accuser is gone, or because it has too few accusers. */
static uint64_t others_limit_ns(const struct sl_engine *e, const struct sl_suspicion *s)
{
    uint64_t turns_ns = e->peers.count * SL_SECOND_NS / ASKED_BY_OTHERS;
    uint64_t turn_ns =
        ((e->self_id ^ s->word) * 0x9e3779b97f4a7c15ull >> 32) * (turns_ns >> 16) >> 16;
    uint64_t max_ns = e->config.suspicion_max_ns;
    if (s->death_accuser_id != 0 && !sl_accusers_suffice(e, s))
        return hold_ns(e, s) + turn_ns / MORE_WITHOUT_ACCUSERS;
    return (s->death_accuser_id != 0 ? max_ns : 2 * max_ns + e->config.spread_ns) + turn_ns;
}

/* An accuser that is dead here was probably cut off, and its accusations are wrong: a node that
 * sends but does not receive accuses all others, and there may be no room for all the refutations.
 * An accuser that has come back since was cut off, too. */
static bool was_accuser_isolated(const struct sl_engine *e, const struct sl_suspicion *s)
{
    uint64_t then = s->death_accuser_word, now = sl_view_word(e->view, s->death_accuser_id);
    return now != 0 &&
           (!sl_word_is_live(now) || sl_word_incarnation(now) != sl_word_incarnation(then));
}

/* When a death that is held back takes effect; UINT64_MAX: only after this node's own probe. The
 * DEAD of an accuser that was probably cut off remains a suspicion. */
static uint64_t suspicion_death_ns(const struct sl_engine *e, const struct sl_suspicion *s)
{
    if (s->death_accuser_id == 0 || was_accuser_isolated(e, s) || !sl_accusers_suffice(e, s))
        return UINT64_MAX;
    return s->started_ns + hold_ns(e, s);
}

uint64_t sl_suspicion_probe_ns(struct sl_engine *e, const struct sl_suspicion *s, uint32_t slot)
{
    const struct sl_config *c = &e->config;
    uint64_t limit_ns =
        s->mine ? sl_suspicion_timeout(c->suspicion_min_ns, c->suspicion_max_ns,
                                       s->accuser_count - 1, sl_suspicion_confirmations(e))
                : others_limit_ns(e, s);
    uint64_t window_ns = sl_probe_window_ns(e, slot, SL_PROBE_FINAL);
    return s->started_ns + (limit_ns > window_ns ? limit_ns - window_ns : 0);
}

/* ---- from accusation to verdict ---- */

static void set_timer(struct sl_engine *e, struct sl_suspicion *s, uint64_t at_ns)
{
    uint64_t death_ns = suspicion_death_ns(e, s);
    at_ns = at_ns < death_ns ? at_ns : death_ns;
    sl_timer_set(&e->timers, &s->timer, at_ns > e->now_ns ? at_ns : e->now_ns);
}

static void arm(struct sl_engine *e, struct sl_suspicion *s, uint32_t slot)
{
    set_timer(e, s, sl_suspicion_probe_ns(e, s, slot));
}

struct sl_suspicion *sl_suspicion_of(const struct sl_engine *e, uint32_t slot)
{
    uint32_t entry = sl_slot_map_find(&e->detect->suspicion_map, slot);
    return entry == SL_ENTRY_NONE ? NULL : &e->detect->suspicions[entry];
}

static struct sl_suspicion *begin(struct sl_engine *e, uint32_t slot, uint64_t word)
{
    uint32_t entry = sl_slot_map_add(&e->detect->suspicion_map, slot);
    if (entry == SL_ENTRY_NONE) {
        sl_engine_drop(e, SL_DROP_SUSPICIONS_FULL);
        sl_probe_note_forgotten(e, slot, word);
        return NULL;
    }
    struct sl_suspicion *s = &e->detect->suspicions[entry];
    SL_ASSERT(!sl_timer_is_set(&s->timer));
    *s = (struct sl_suspicion){
        .timer = s->timer, .word = word, .raised_ns = e->now_ns, .started_ns = e->now_ns};
    return s;
}

/* Merges an accusation: raises the word if it is news, counts the accuser, and spreads the record
 * if that is useful. */
static struct sl_suspicion *accuse(struct sl_engine *e, uint32_t slot, uint64_t word,
                                   struct sl_accuser accuser)
{
    if (word > sl_view_slot_word(e->view, slot))
        sl_merge_word(e, slot, word, accuser.id, SL_RUMOR);
    struct sl_suspicion *s = sl_suspicion_of(e, slot);
    if (s == NULL)
        s = begin(e, slot, word);
    if (s == NULL)
        return NULL;
    bool are_few = !sl_accusers_are_enough(e, s);
    if (sl_accusers_add(e, s, accuser)) {
        /* Confirmations are spread only as long as they shorten the suspicion time. */
        if (s->accuser_count > 1)
            SL_STAT(e, confirmations);
        if (are_few)
            sl_gossip_disseminate(e, slot, SL_RECORD_SUSPECT, sl_record_class(SL_RECORD_SUSPECT),
                                  accuser.id);
    }
    return s;
}

bool sl_suspicion_is_long(const struct sl_engine *e, uint32_t slot, uint64_t word)
{
    const struct sl_suspicion *s = sl_suspicion_of(e, slot);
    return s != NULL && s->word == sl_word_with_status(word, SL_SUSPECT) &&
           e->now_ns - s->started_ns >= 2 * e->config.suspicion_max_ns;
}

bool sl_suspicion_is_lone(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_suspicion *s = sl_suspicion_of(e, slot);
    return s != NULL && s->accuser_count <= 1 && !s->is_gone_elsewhere;
}

void sl_suspicion_heard(struct sl_engine *e, uint32_t slot, uint64_t word,
                        struct sl_accuser accuser)
{
    bool news = word > sl_view_slot_word(e->view, slot);
    struct sl_suspicion *s = accuse(e, slot, word, accuser);
    if (news)
        SL_STAT(e, suspicions_received);
    if (s != NULL)
        arm(e, s, slot);
}

bool sl_suspicion_holds_death(struct sl_engine *e, uint32_t slot, uint64_t word,
                              struct sl_accuser accuser, bool first_hand, bool *news)
{
    uint64_t suspected = sl_word_with_status(word, SL_SUSPECT);
    *news = suspected > sl_view_slot_word(e->view, slot);
    struct sl_suspicion *s = accuse(e, slot, suspected, accuser);
    if (s == NULL)
        return e->evidence.accusers_needed != 0; /* without room, no accusers can be collected */
    if (s->death_accuser_id == 0)
        sl_accusers_seek(e, s, slot, first_hand);
    s->death_accuser_id = accuser.id;
    s->death_accuser_word = sl_view_word(e->view, accuser.id);
    s->death_passed_on |= !first_hand;
    if (suspicion_death_ns(e, s) <= e->now_ns)
        return false;
    arm(e, s, slot);
    return true;
}

bool sl_suspicion_holds_removal(struct sl_engine *e, uint32_t slot, uint64_t word,
                                uint64_t remover_id)
{
    uint64_t suspected = sl_word_with_status(word, SL_SUSPECT);
    bool news = suspected > sl_view_slot_word(e->view, slot);
    struct sl_suspicion *s =
        accuse(e, slot, suspected, (struct sl_accuser){remover_id, NULL, !e->evidence.is_signed});
    if (s == NULL)
        return news;
    s->removed_word = word;
    s->remover_id = remover_id;
    arm(e, s, slot);
    return news;
}

/* Suspects are many if they exceed 1/MANY_SUSPECTS_SHARE of the peers. */
#define MANY_SUSPECTS_SHARE 4

/* All accusers probe their suspect a last time at the same moment, and too many would overload it.
 * The accusers that shorten the suspicion time are enough. Other nodes wait for their verdict,
 * unless suspects are many, because the accusers may then be among them. */
static bool is_left_to_accusers(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_suspicion *s = sl_suspicion_of(e, slot);
    bool are_many = e->detect->suspicion_map.count > e->peers.count / MANY_SUSPECTS_SHARE;
    return s != NULL && !s->mine && !are_many && sl_suspicion_confirmations(e) > 0 &&
           sl_accusers_are_enough(e, s);
}

void sl_suspicion_raise_own(struct sl_engine *e, uint32_t slot, uint64_t asked)
{
    uint64_t word = sl_word_with_status(sl_view_slot_word(e->view, slot), SL_SUSPECT);
    /* The greatest incarnation leaves no room for a refutation, and receivers would refuse it. */
    if (!sl_word_is_acceptable(word) || is_left_to_accusers(e, slot) ||
        sl_engine_is_exempt(e, slot) || sl_reachability_is_exempt(e, slot))
        return;
    struct sl_suspicion *s = accuse(e, slot, word, (struct sl_accuser){e->self_id, NULL, true});
    if (s == NULL)
        return;
    if (!s->mine)
        SL_STAT(e, suspicions_raised);
    s->mine = true;
    s->is_gone_elsewhere |= !sl_word_is_live(asked);
    if (sl_word_status(asked) == SL_LEFT) {
        s->removed_word = asked;
        s->remover_id = e->self_id; /* the other view may not know the operator's node */
    }
    arm(e, s, slot);
}

void sl_suspicion_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    struct sl_suspicion *s = e->detect->suspicion_map.count > 0 ? sl_suspicion_of(e, slot) : NULL;
    if (s == NULL)
        return;
    /* The member lives on: its accusers were wrong. */
    if (word != 0 && sl_word_status(word) == SL_ALIVE && s->mine)
        sl_health_contradicted(&e->health);
    if (sl_word_status(word) == SL_DEAD)
        sl_accusers_keep(e, s, slot);
    sl_timer_cancel(&e->timers, &s->timer);
    sl_slot_map_remove(&e->detect->suspicion_map, s->timer.index);
}

void sl_merge_gone(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t accuser_id,
                   enum sl_merge_rumor rumor)
{
    SL_ASSERT(!sl_word_is_live(word));
    const struct sl_suspicion *s = sl_suspicion_of(e, slot);
    /* A removal carries no accusers, so where a death needs them, the death is spread first. */
    const bool has_accusers = e->evidence.accusers_needed != 0 && sl_word_status(word) == SL_DEAD;
    if (s != NULL && s->removed_word >= word && !has_accusers) {
        word = s->removed_word;
        accuser_id = s->remover_id;
    }
    sl_merge_word(e, slot, word, accuser_id, rumor);
}

void sl_suspicion_fire(struct sl_engine *e, uint32_t entry)
{
    struct sl_suspicion *s = &e->detect->suspicions[entry];
    uint32_t slot = e->detect->suspicion_map.slots[entry];
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    if (suspicion_death_ns(e, s) <= e->now_ns) {
        sl_merge_gone(e, slot, sl_word_with_status(s->word, SL_DEAD), s->death_accuser_id,
                      SL_RUMOR);
        return;
    }
    if (s->death_accuser_id != 0 && sl_suspicion_probe_ns(e, s, slot) > e->now_ns) {
        arm(e, s, slot); /* the accuser has died since, so its DEAD is held back for longer */
        return;
    }
    /* If no probe is free, try again soon. The timer also guards against a lost final probe. */
    bool asked = sl_probe_is_under_way(e, slot, SL_PROBE_FINAL) ||
                 sl_probe_start(e, slot, SL_PROBE_FINAL, s->word);
    uint64_t wait_ns = asked ? 2 * e->config.suspicion_max_ns : e->config.probe_try_interval_ns;
    set_timer(e, s, e->now_ns + wait_ns);
}

static void accuse_too(struct sl_engine *e, struct sl_suspicion *s)
{
    (void)sl_accusers_add(e, s, (struct sl_accuser){e->self_id, NULL, true});
}

/* Restarts a suspicion that was wrong or cannot be decided now. If `mine`, this node remains its
 * only accuser. */
static void begin_again(struct sl_engine *e, struct sl_suspicion *s, uint32_t slot, bool mine)
{
    s->started_ns = e->now_ns;
    s->accuser_count = 0;
    s->death_passed_on = false;
    s->mine = mine;
    if (mine)
        accuse_too(e, s);
    arm(e, s, slot);
}

/* Where a death needs several accusers, one DEAD makes others probe at once, and its sender may
 * know that the member is pausing. So a failure that early is only this node's own accusation. */
static bool is_early(const struct sl_engine *e, const struct sl_suspicion *s)
{
    return e->evidence.accusers_needed != 0 &&
           e->now_ns - s->started_ns < e->config.suspicion_min_ns;
}

void sl_suspicion_final(struct sl_engine *e, uint32_t slot, uint64_t began_ns, bool answered)
{
    struct sl_suspicion *s = sl_suspicion_of(e, slot);
    if (s == NULL)
        return;
    if (answered) {
        /* The member is alive. It will refute, because the probe showed it the suspicion. */
        begin_again(e, s, slot, false);
    } else if (sl_engine_is_isolated(e, began_ns) || sl_engine_is_exempt(e, slot)) {
        begin_again(e, s, slot, s->mine);
    } else if (is_early(e, s)) {
        s->mine = true;
        accuse_too(e, s);
        arm(e, s, slot);
    } else {
        SL_STAT(e, deaths_declared);
        accuse_too(e, s);
        sl_merge_gone(e, slot, sl_word_with_status(s->word, SL_DEAD), e->self_id, SL_RUMOR);
    }
}

void sl_suspicion_withdraw(struct sl_engine *e, uint32_t slot)
{
    struct sl_suspicion *s = sl_suspicion_of(e, slot);
    if (s == NULL)
        return;
    s->started_ns = e->now_ns;
    s->mine = false;
    arm(e, s, slot);
}

void sl_suspicion_restart(struct sl_engine *e, uint32_t zone)
{
    for (uint32_t i = 0; e->detect->suspicion_map.count > 0 && i < e->config.max_suspicions; i++) {
        struct sl_suspicion *s = &e->detect->suspicions[i];
        uint32_t slot = e->detect->suspicion_map.slots[i];
        bool is_meant = zone == SL_ZONES_MAX || sl_zones_of(&e->zones, slot) == zone;
        if (sl_timer_is_set(&s->timer) && is_meant)
            begin_again(e, s, slot, false); /* this node's next accusation is news */
    }
}

void sl_suspicion_postpone_all(struct sl_engine *e, uint64_t by_ns, uint64_t patience_ns)
{
    for (uint32_t i = 0; e->detect->suspicion_map.count > 0 && i < e->config.max_suspicions; i++) {
        struct sl_suspicion *s = &e->detect->suspicions[i];
        bool may_err = s->mine || s->death_accuser_id != 0;
        if (!sl_timer_is_set(&s->timer) || !may_err || e->now_ns - s->raised_ns >= patience_ns)
            continue;
        uint64_t later_ns = s->started_ns + by_ns;
        s->started_ns = later_ns < e->now_ns ? later_ns : e->now_ns;
        set_timer(e, s, s->timer.deadline_ns + by_ns);
    }
}
