/* SPDX-License-Identifier: BSD-3-Clause */
/* How long a suspicion lasts. */
#include "lib/gossip/detect/detect_state.h"

uint64_t sl_suspicion_timeout(uint64_t min_ns, uint64_t max_ns, uint32_t confirmations,
                              uint32_t wanted)
{
    /* ln(1) .. ln(9) in 1/65536: integers, so that every compiler decides alike. */
    static const uint64_t ln[] = {0, 45426, 71999, 90852, 105476, 117424, 127527, 136278, 143998};
    if (wanted == 0 || confirmations >= wanted)
        return min_ns;
    SL_ASSERT(wanted < sizeof(ln) / sizeof(ln[0]) && max_ns >= min_ns);
    uint64_t share = (ln[confirmations] << 16) / ln[wanted];
    uint64_t span_us = (max_ns - min_ns) / 1000;
    return max_ns - ((span_us * share) >> 16) * 1000;
}

uint32_t sl_suspicion_confirmations(const struct sl_engine *e)
{
    if (sl_health_is_mass_death(&e->health))
        return 0;
    uint32_t others = e->peers.count > 1 ? e->peers.count - 1 : 0;
    uint32_t wanted = e->config.suspicion_confirmations;
    if (wanted >= e->evidence.accusers_kept)
        wanted = e->evidence.accusers_kept - 1u; /* not counting the first accuser */
    return others < wanted ? 0 : wanted;
}

/* PINGs a second that a suspect gets from all nodes that do not accuse it themselves. A live
 * suspect refutes to the first few; if it is dead, their verdict spreads. All at once would
 * overload it. */
#define ASKED_BY_OTHERS        20
/* This many times more nodes probe if a DEAD lacks witnesses, because signatures spread slowly when
 * many members die. */
#define MORE_WITHOUT_WITNESSES 4

/* A lone accuser may be wrong about a paused member. If two agree, or others have accepted the
 * death, the member only needs time to learn of it. */
static uint64_t hold_ns(const struct sl_engine *e, const struct sl_suspicion *s)
{
    bool agreed = s->accuser_count > 1 || s->death_passed_on;
    return agreed ? e->config.spread_ns : e->config.suspicion_min_ns;
}

/* Time before this node probes a suspect that only others accuse. It is long, so that the accusers'
 * verdict comes first, and then nodes take turns, in case the accusers died. It is shorter if a
 * DEAD is held back because its accuser is gone, or because it lacks witnesses. */
static uint64_t others_limit_ns(const struct sl_engine *e, const struct sl_suspicion *s)
{
    uint64_t turns_ns = e->peers.count * 1000000000ull / ASKED_BY_OTHERS;
    uint64_t turn_ns =
        ((e->self_id ^ s->word) * 0x9e3779b97f4a7c15ull >> 32) * (turns_ns >> 16) >> 16;
    uint64_t max_ns = e->config.suspicion_max_ns;
    if (s->death_accuser_id != 0 && !sl_witnesses_suffice(e, s))
        return hold_ns(e, s) + turn_ns / MORE_WITHOUT_WITNESSES;
    return (s->death_accuser_id != 0 ? max_ns : 2 * max_ns + e->config.spread_ns) + turn_ns;
}

/* An accuser that is dead here was probably cut off, and its accusations are wrong: a node that
 * sends but does not receive accuses all others, and there may be no room for all the refutations.
 * An accuser that has come back since was cut off, too. */
static bool was_accuser_cut_off(const struct sl_engine *e, const struct sl_suspicion *s)
{
    uint64_t then = s->death_accuser_word, now = sl_view_word(e->view, s->death_accuser_id);
    return now != 0 &&
           (!sl_word_is_live(now) || sl_word_incarnation(now) != sl_word_incarnation(then));
}

/* The DEAD of an accuser that was probably cut off remains a suspicion. */
uint64_t sl_suspicion_death_ns(const struct sl_engine *e, const struct sl_suspicion *s)
{
    if (s->death_accuser_id == 0 || was_accuser_cut_off(e, s) || !sl_witnesses_suffice(e, s))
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
