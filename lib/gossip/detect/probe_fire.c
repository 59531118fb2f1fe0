/* SPDX-License-Identifier: BSD-3-Clause */
/* The steps of a probe: its tries, then helpers, then what follows if nobody has answered. */
#include "lib/gossip/detect/detect_state.h"

/* If helpers in this node's own zone were asked, only they count, because the others may be silent
 * because of the path. */
static int32_t health_of_failure(const struct sl_probe *p)
{
    uint32_t all = (1u << p->helper_count) - 1;
    uint32_t due = p->near_helpers != 0 ? p->near_helpers : all;
    return sl_health_of_failure((uint32_t)__builtin_popcount(due),
                                (uint32_t)__builtin_popcount(due & p->receipts));
}

static bool is_where_probed(const struct sl_engine *e, const struct sl_probe *p)
{
    const struct sl_endpoint first = sl_engine_endpoint_in(e, p->slot, p->endpoint.plane);
    const struct sl_endpoint other = sl_engine_endpoint_in(e, p->slot, p->endpoint.plane ^ 1u);
    return sl_endpoint_equal(&first, &p->endpoint) && sl_endpoint_equal(&other, &p->other.at);
}

/* Is the silent member still the same life at the same address? A CHECK may be about a later life
 * than this view knows. */
static bool still_accuses(const struct sl_engine *e, const struct sl_probe *p)
{
    uint64_t held = sl_view_slot_word(e->view, p->slot);
    /* The slot of a forgotten member has no address to compare. */
    if (sl_view_slot_id(e->view, p->slot) != p->target_id || !sl_word_is_live(held))
        return false;
    bool is_meant = p->purpose == SL_PROBE_CHECK
                        ? sl_word_incarnation(held) <= sl_word_incarnation(p->word)
                        : sl_word_incarnation(held) == sl_word_incarnation(p->word);
    return is_meant && is_where_probed(e, p);
}

/* Is the silence evidence against the target? Not if this node expected no answer, if the target
 * has a new incarnation or address, if perhaps nobody in its zone answers, or if this node received
 * nothing from any member meanwhile. For the final probe, sl_suspicion_final() checks that last
 * condition. */
static bool is_evidence(struct sl_engine *e, const struct sl_probe *p)
{
    bool final = p->purpose == SL_PROBE_FINAL;
    return !p->cheap && still_accuses(e, p) &&
           sl_zone_rule_lets_accuse(e, p->slot, p->word, p->started_ns, final) &&
           (final || !sl_engine_is_cut_off(e, p->started_ns));
}

static void accuse(struct sl_engine *e, const struct sl_probe *p)
{
    if (p->purpose == SL_PROBE_FINAL)
        sl_suspicion_final(e, p->slot, p->started_ns, false);
    else
        sl_suspicion_raise_own(e, p->slot, p->word);
}

static void failed(struct sl_engine *e, struct sl_probe *p)
{
    struct sl_probe silent = *p;
    sl_probe_release(e, p);
    if (silent.purpose == SL_PROBE_CONFLICT) {
        sl_name_conflict_silence(e, &silent.endpoint, silent.word);
        return;
    }
    if (silent.purpose == SL_PROBE_WITNESS) {
        sl_zone_rule_probe_ended(e, silent.zone);
        return;
    }
    SL_STAT(e, probes_failed);
    if (silent.purpose == SL_PROBE_ROUND && !silent.cheap && sl_witnesses_is_real(e, silent.slot))
        sl_health_note_probe(&e->health, false);
    if (sl_probe_measures_health(&silent))
        sl_stall_note_health(e, health_of_failure(&silent));
    if (silent.purpose == SL_PROBE_RECONNECT)
        sl_room_silent(e, &silent);
    else
        sl_stall_unanswered(e, silent.started_ns);
    if (is_evidence(e, &silent))
        accuse(e, &silent);
}

/* Long final probes of many silent members would take all probes, and real crashes would wait. */
static bool are_probes_scarce(const struct sl_engine *e)
{
    return __builtin_popcountll(e->detect->probes_used) > SL_PROBES_MAX / 4 * 3;
}

/* PINGs that the target must have missed, from this node and from helpers together. One lost frame
 * must not be enough for an accusation, so these are as many as a usual probe has tries. A death
 * needs more on a lossy path, and twice that if no other node vouches for it. */
static uint32_t pings_wanted(struct sl_engine *e, const struct sl_probe *p)
{
    const uint32_t usual = e->config.probe_tries;
    if (p->purpose != SL_PROBE_FINAL || are_probes_scarce(e))
        return usual;
    const uint32_t tries = sl_round_trip_tries(sl_probe_path(e, p->slot), usual, 2 * usual);
    return sl_suspicion_is_lone(e, p->slot) ? 2 * tries : tries;
}

/* A bare probe has one try, and a joining node has few helpers and has not measured the loss yet.
 * Their probes go on until they are evidence enough; a bare one with a PING a second. */
static bool needs_another_try(struct sl_engine *e, const struct sl_probe *p)
{
    const bool is_weak = p->is_bare || e->phase == SL_PHASE_JOINING;
    return is_weak && sl_probe_measures_health(p) && p->tries < SL_TRIES_MAX &&
           p->tries + (uint32_t)__builtin_popcount(p->receipts) < pings_wanted(e, p);
}

/* A member that shares no address family with this node is silent if no bridge exists, or if one
 * has asked it without success. */
static void end_by_bridges(struct sl_engine *e, struct sl_probe *p)
{
    const struct sl_probe silent = *p;
    sl_probe_release(e, p);
    if (silent.bridges.has_found ? silent.receipts != 0 && is_evidence(e, &silent)
                                 : still_accuses(e, &silent))
        accuse(e, &silent);
}

/* Bridges probe such a member in their own turns, and with more tries. So they are asked only if it
 * is accused already. Without bridges, the probe lasts as long as any other. */
static void step_by_bridges(struct sl_engine *e, struct sl_probe *p)
{
    const bool needs_help = p->purpose != SL_PROBE_ROUND;
    uint64_t wait_ns = 0;
    if (!sl_bridges_search(e, &p->bridges, needs_help))
        wait_ns = SL_BRIDGE_STEP_NS;
    else if (p->bridges.has_found)
        wait_ns = needs_help ? sl_probe_ask_helpers(e, p) : 0;
    else if (p->tries++ == 0)
        wait_ns = sl_probe_plan_window_ns(&p->plan);
    if (wait_ns == 0)
        end_by_bridges(e, p);
    else
        sl_timer_set(&e->timers, &p->timer, e->now_ns + wait_ns);
}

void sl_probe_fire(struct sl_engine *e, uint32_t index)
{
    struct sl_probe *p = &e->detect->probes[index];
    uint64_t due_ns = p->timer.deadline_ns; /* a late step does not make the probe longer */
    SL_ASSERT(p->purpose != SL_PROBE_FREE);
    if (!sl_endpoint_is_set(&p->endpoint)) {
        step_by_bridges(e, p);
        return;
    }
    if (p->tries < p->plan.tries) {
        sl_probe_try(e, p, due_ns);
        return;
    }
    const bool awaits_other = sl_probe_awaits_other(e, p);
    if (p->helper_rounds == 0 || awaits_other)
        sl_probe_try_other(e, p);
    if (p->helper_rounds == 0 && sl_probe_measures_health(p)) /* else it accuses nobody */
        sl_zone_rule_unanswered(e, p->slot, p->started_ns);
    uint64_t wait_ns = sl_probe_ask_helpers(e, p);
    if (wait_ns != 0) {
        sl_timer_set(&e->timers, &p->timer, due_ns + wait_ns);
    } else if (needs_another_try(e, p)) {
        p->plan.tries = p->tries + 1;
        sl_probe_try(e, p, due_ns);
    } else if (awaits_other) {
        sl_timer_set(&e->timers, &p->timer, due_ns + p->plan.last_wait_ns);
    } else {
        failed(e, p);
    }
}
