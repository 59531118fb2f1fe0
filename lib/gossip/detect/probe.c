/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Probe state machine (SWIM, section 3.1). Probes and their tries may overlap, and an ACK of any
 * try completes the probe. Every PING carries the prober's state word for the target, so a suspect
 * learns of the suspicion directly (Lifeguard's buddy system).
 */
#include <string.h>

#include "lib/gossip/detect/probe_private.h"

/*
 * Number of (probe, try) pairs. The lowest bits of a PING's request number hold the try, and the
 * next ones the probe's index.
 */
#define PING_IDS (SL_PROBES_MAX * SL_TRIES_MAX)

_Static_assert(SL_PROBES_MAX == 64, "probes_used is a 64-bit bitmap");
_Static_assert(SL_HELPERS_MAX <= 16, "the helper bitmaps have 16 bits");

struct sl_probe *sl_probe_find(struct sl_engine *e, uint32_t number)
{
    struct sl_probe *probe = &e->detect->probes[number % PING_IDS / SL_TRIES_MAX];
    const uint32_t first = number - number % SL_TRIES_MAX;
    bool same =
        probe->purpose != SL_PROBE_FREE &&
        (probe->number == first || (probe->other.tries > 0 && probe->other.number == first));
    return same ? probe : NULL;
}

static void assign_request_numbers(struct sl_engine *e, struct sl_probe *probe)
{
    probe->number = sl_reply_auth_generate_number(e, PING_IDS, probe->timer.index * SL_TRIES_MAX);
    if (e->planes != NULL)
        probe->other.number =
            sl_reply_auth_generate_number(e, PING_IDS, probe->timer.index * SL_TRIES_MAX);
}

static struct sl_probe *alloc_probe(struct sl_engine *e)
{
    if (e->detect->probes_used == UINT64_MAX)
        return NULL;
    uint32_t i = (uint32_t)__builtin_ctzll(~e->detect->probes_used);
    struct sl_probe *probe = &e->detect->probes[i];
    struct sl_timer timer = probe->timer;
    memset(probe, 0, sizeof(*probe));
    probe->timer = timer;
    probe->started_ns = e->now_ns;
    assign_request_numbers(e, probe);
    e->detect->probes_used |= 1ull << i;
    return probe;
}

void sl_probe_release(struct sl_engine *e, struct sl_probe *probe)
{
    sl_timer_cancel(&e->timers, &probe->timer);
    probe->purpose = SL_PROBE_FREE;
    e->detect->probes_used &= ~(1ull << probe->timer.index);
}

bool sl_probe_is_active(const struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose)
{
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1) {
        const struct sl_probe *probe = &e->detect->probes[__builtin_ctzll(left)];
        if (probe->purpose == purpose && probe->slot == slot)
            return true;
    }
    return false;
}

struct sl_round_trip *sl_probe_zone_rtt_estimator(struct sl_engine *e, uint32_t slot)
{
    return &e->detect->round_trips[sl_zones_get_index(&e->zones,
                                                      slot == SL_SLOT_NONE ? e->self_slot : slot)];
}

static struct sl_probe_plan make_probe_plan(struct sl_engine *e, uint32_t slot,
                                            enum sl_probe_purpose purpose)
{
    return sl_probe_plan_make(&e->config, sl_probe_zone_rtt_estimator(e, slot), &e->health,
                              purpose == SL_PROBE_FINAL);
}

uint64_t sl_probe_window_ns(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose)
{
    struct sl_probe_plan plan = make_probe_plan(e, slot, purpose);
    if (e->peers.count <= 1)
        plan.helpers = 0;
    return sl_probe_plan_window_ns(&plan);
}

/* ---- starting a probe ---- */

static uint32_t canary_helper_count(const struct sl_engine *e)
{
    return e->config.probe_helpers < SL_CANARY_HELPERS ? e->config.probe_helpers
                                                       : SL_CANARY_HELPERS;
}

uint32_t sl_probe_canary_ping_count(const struct sl_engine *e, uint32_t zone)
{
    return sl_probe_plan_make(&e->config, &e->detect->round_trips[zone], &e->health, false).tries +
           canary_helper_count(e);
}

/*
 * Reduce the plan for two kinds of probes. A canary probe, which tests whether a zone is reachable,
 * uses one small round of helpers. A lightweight probe sends one direct PING but waits as long as
 * the full series of PINGs would take. It uses no helpers unless it is also a canary probe.
 */
static void reduce_probe_plan(struct sl_engine *e, struct sl_probe *probe)
{
    if (probe->purpose == SL_PROBE_CANARY) {
        probe->plan.helper_rounds = 1;
        probe->plan.helpers = canary_helper_count(e);
    }
    if (!probe->is_lightweight)
        return;
    probe->plan.last_wait_ns += (probe->plan.tries - 1) * probe->plan.try_interval_ns;
    probe->plan.tries = 1;
    if (probe->purpose != SL_PROBE_CANARY)
        probe->plan.helpers = 0;
}

static void init_probe(struct sl_engine *e, struct sl_probe *probe, enum sl_probe_purpose purpose,
                       uint32_t slot, uint64_t word)
{
    probe->purpose = purpose;
    probe->slot = slot;
    probe->word = word;
    probe->plan = make_probe_plan(e, slot, purpose);
    reduce_probe_plan(e, probe);
}

/* Apply the rate limits for unvalidated addresses. */
static bool admit_probe(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                        const struct sl_endpoint *at)
{
    /*
     * The target shares no address family with this node, so only dual-stack peers can probe it.
     * Refuse until the join completes, because this node may not know any such peers yet.
     */
    if (!sl_endpoint_is_set(at))
        return purpose != SL_PROBE_RECONNECT && purpose != SL_PROBE_CANARY &&
               e->phase == SL_PHASE_MEMBER;
    if (sl_view_is_validated_in_plane(e->view, slot, at->plane))
        return true;
    if (purpose == SL_PROBE_RECONNECT)
        return sl_addr_limiter_is_idle(&e->addr_limiter, at, e->now_ns);
    const enum sl_probe_urgency urgency = purpose == SL_PROBE_FINAL   ? SL_URGENCY_FINAL
                                          : purpose == SL_PROBE_CHECK ? SL_URGENCY_REPORTED_DEAD
                                                                      : SL_URGENCY_NONE;
    return sl_addr_limiter_admit_probe(&e->addr_limiter, at, sl_view_slot_id(e->view, slot),
                                       e->now_ns, urgency);
}

/* If the address in one plane is rate-limited, fall back to the other plane. */
static bool select_address(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                           struct sl_endpoint *at)
{
    *at = sl_probe_first_address(e, slot);
    if (admit_probe(e, slot, purpose, at))
        return true;
    if (e->planes == NULL || !sl_endpoint_is_set(at))
        return false;
    *at = sl_engine_member_plane_endpoint(e, slot, at->plane ^ 1u);
    return sl_endpoint_is_set(at) && admit_probe(e, slot, purpose, at);
}

bool sl_probe_start(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                    uint64_t word)
{
    struct sl_endpoint endpoint;
    if (sl_probe_is_active(e, slot, purpose) || sl_engine_slot_is_revoked(e, slot) ||
        e->detect->probes_used == UINT64_MAX || !select_address(e, slot, purpose, &endpoint))
        return false;
    struct sl_probe *probe = alloc_probe(e);
    probe->is_unvalidated = !sl_view_is_validated_in_plane(e->view, slot, endpoint.plane);
    probe->target_id = sl_view_slot_id(e->view, slot);
    probe->endpoint = endpoint;
    if (e->planes != NULL && sl_endpoint_is_set(&endpoint))
        probe->other.at = sl_engine_member_plane_endpoint(e, slot, endpoint.plane ^ 1u);
    probe->zone = sl_zones_get_index(&e->zones, slot);
    probe->is_lightweight =
        purpose == SL_PROBE_RECONNECT || !sl_zones_is_responsive(&e->zones, slot);
    SL_STAT(e, probes);
    init_probe(e, probe, purpose, slot, word);
    if (sl_endpoint_is_set(&endpoint)) {
        sl_counter_add(&e->detect->counts.started_v4, sl_endpoint_is_v4(&endpoint));
        sl_probe_send_try(e, probe, e->now_ns);
    } else {
        sl_dual_stack_start_search(e, &probe->dual_stack_peers, slot);
        sl_timer_set(&e->timers, &probe->timer, e->now_ns);
    }
    return true;
}

bool sl_probe_start_name_conflict_check(struct sl_engine *e, const struct sl_endpoint *endpoint,
                                        uint64_t word, uint64_t wait_ns)
{
    if (sl_probe_is_active(e, SL_SLOT_NONE, SL_PROBE_CONFLICT))
        return false;
    struct sl_probe *probe = alloc_probe(e);
    if (probe == NULL)
        return false;
    probe->target_id = e->self_id;
    probe->endpoint = *endpoint;
    if (endpoint->plane == 0)
        probe->other.at = e->detect->conflict_second;
    init_probe(e, probe, SL_PROBE_CONFLICT, SL_SLOT_NONE, word);
    sl_timer_set(&e->timers, &probe->timer, e->now_ns + wait_ns);
    return true;
}

bool sl_probe_affects_health(const struct sl_probe *probe)
{
    return probe->purpose != SL_PROBE_CONFLICT && probe->purpose != SL_PROBE_CANARY &&
           !probe->is_lightweight;
}

/* ---- Local stalls ---- */

static void restart_probe(struct sl_engine *e, struct sl_probe *probe, uint64_t at_ns)
{
    assign_request_numbers(e, probe);
    probe->tries = probe->other.tries = 0;
    probe->helper_rounds = 0;
    probe->helper_count = 0;
    probe->near_helpers = probe->second_helpers = 0;
    probe->nacks = 0;
    sl_timer_set(&e->timers, &probe->timer, at_ns);
}

void sl_probe_postpone_all(struct sl_engine *e, uint64_t delay_ns, bool replies_lost,
                           uint64_t max_age_ns)
{
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1) {
        struct sl_probe *probe = &e->detect->probes[__builtin_ctzll(left)];
        if (e->now_ns - probe->started_ns >= max_age_ns || !sl_timer_is_set(&probe->timer))
            continue;
        /*
         * Restart the probe if replies may have been lost, or if its failure would declare the
         * member DEAD. Otherwise, just extend its timeout.
         */
        if (replies_lost || probe->purpose == SL_PROBE_FINAL)
            restart_probe(e, probe,
                          e->now_ns + probe->plan.try_interval_ns + (replies_lost ? delay_ns : 0));
        else
            sl_timer_set(&e->timers, &probe->timer, probe->timer.deadline_ns + delay_ns);
    }
}

/* ---- Timeouts and failure ---- */

/*
 * Return the local health penalty for a failed probe, based on missing NACKs. If there were helpers
 * in the local zone, count only those, because other NACKs may have been lost between zones.
 */
static int32_t health_penalty(const struct sl_probe *probe)
{
    uint32_t all = (1u << probe->helper_count) - 1;
    uint32_t due = probe->near_helpers != 0 ? probe->near_helpers : all;
    return sl_health_failure_penalty((uint32_t)__builtin_popcount(due),
                                     (uint32_t)__builtin_popcount(due & probe->nacks));
}

static bool has_same_addresses(const struct sl_engine *e, const struct sl_probe *probe)
{
    const struct sl_endpoint first =
        sl_engine_member_plane_endpoint(e, probe->slot, probe->endpoint.plane);
    const struct sl_endpoint other =
        sl_engine_member_plane_endpoint(e, probe->slot, probe->endpoint.plane ^ 1u);
    return sl_endpoint_equal(&first, &probe->endpoint) &&
           sl_endpoint_equal(&other, &probe->other.at);
}

/*
 * Return true if the target is still live, with the probed incarnation and addresses.
 * A probe that verifies another node's report (SL_PROBE_CHECK) may be about a later incarnation
 * than the view has.
 */
static bool is_target_unchanged(const struct sl_engine *e, const struct sl_probe *probe)
{
    uint64_t stored = sl_view_slot_word(e->view, probe->slot);
    /* Check the ID and status first, because a reaped member has no address to compare. */
    if (sl_view_slot_id(e->view, probe->slot) != probe->target_id || !sl_word_is_live(stored))
        return false;
    bool incarnation_matches =
        probe->purpose == SL_PROBE_CHECK
            ? sl_word_incarnation(stored) <= sl_word_incarnation(probe->word)
            : sl_word_incarnation(stored) == sl_word_incarnation(probe->word);
    return incarnation_matches && has_same_addresses(e, probe);
}

/*
 * Return true if the failure is evidence against the target, rather than a sign of a zone outage or
 * local isolation. For final probes, sl_suspicion_handle_final_probe() checks for isolation.
 */
static bool should_accuse(struct sl_engine *e, const struct sl_probe *probe)
{
    bool final = probe->purpose == SL_PROBE_FINAL;
    return !probe->is_lightweight && is_target_unchanged(e, probe) &&
           sl_zone_admit_accusation(e, probe->slot, probe->word, probe->started_ns, final) &&
           (final || !sl_engine_is_isolated(e, probe->started_ns));
}

static void accuse_target(struct sl_engine *e, const struct sl_probe *probe)
{
    if (probe->purpose == SL_PROBE_FINAL)
        sl_suspicion_handle_final_probe(e, probe->slot, probe->started_ns, false);
    else
        sl_suspicion_raise_local(e, probe->slot, probe->word);
}

/*
 * Send this node's ALIVE record to the target of a failed probe. A member that has restarted needs
 * the record to decrypt PINGs under the pair key. This cannot wait until the member is declared
 * dead, because it may be exempt from failure detection.
 */
static void resend_own_claim(struct sl_engine *e, const struct sl_probe *probe)
{
    if (!e->evidence.keeps_signatures || probe->is_unvalidated || !is_target_unchanged(e, probe))
        return;
    sl_self_send_claim(e, &probe->endpoint);
    if (sl_view_is_validated_in_plane(e->view, probe->slot, probe->other.at.plane))
        sl_self_send_claim(e, &probe->other.at);
}

static void handle_probe_failure(struct sl_engine *e, struct sl_probe *probe)
{
    struct sl_probe ended = *probe;
    sl_probe_release(e, probe);
    if (ended.purpose == SL_PROBE_CONFLICT) {
        sl_name_conflict_handle_timeout(e, &ended.endpoint, ended.word);
        return;
    }
    resend_own_claim(e, &ended);
    if (ended.purpose == SL_PROBE_CANARY) {
        sl_zone_handle_probe_end(e, ended.zone);
        return;
    }
    SL_STAT(e, probes_failed);
    if (ended.purpose == SL_PROBE_ROUND && !ended.is_lightweight &&
        sl_accusers_is_credible(e, ended.slot))
        sl_health_record_probe(&e->health, false);
    if (sl_probe_affects_health(&ended))
        sl_stall_adjust_health(e, health_penalty(&ended));
    if (ended.purpose == SL_PROBE_RECONNECT)
        sl_evict_handle_probe_failure(e, &ended);
    else
        sl_stall_check_isolation(e, ended.started_ns);
    if (should_accuse(e, &ended))
        accuse_target(e, &ended);
}

/*
 * Return true if the probe table is nearly full. The last probe before DEAD then gets no extra
 * PINGs, so that it does not delay the detection of real crashes.
 */
static bool is_probe_table_nearly_full(const struct sl_engine *e)
{
    return __builtin_popcountll(e->detect->probes_used) > SL_PROBES_MAX / 4 * 3;
}

/*
 * Return how many direct and relayed PINGs the target must miss. A suspicion requires probe_tries.
 * DEAD requires more on a lossy path, and the count doubles if no other node has confirmed the
 * suspicion. Without this, the found/joiners_accuse_joiners scenario has a false positive in 3 of
 * 20 seeds.
 */
static uint32_t required_missed_pings(struct sl_engine *e, const struct sl_probe *probe)
{
    const uint32_t configured_tries = e->config.probe_tries;
    if (probe->purpose != SL_PROBE_FINAL || is_probe_table_nearly_full(e))
        return configured_tries;
    const uint32_t tries = sl_round_trip_tries_needed(sl_probe_zone_rtt_estimator(e, probe->slot),
                                                      configured_tries, 2 * configured_tries);
    return sl_suspicion_is_unconfirmed(e, probe->slot) ? 2 * tries : tries;
}

/* The token bucket can cut a probe of an unvalidated address short, and a joining node has few
 * helpers and no loss estimate. Such probes continue until the target has missed enough PINGs. */
static bool needs_another_try(struct sl_engine *e, const struct sl_probe *probe)
{
    const bool is_weak = probe->is_unvalidated || e->phase == SL_PHASE_JOINING;
    return is_weak && sl_probe_affects_health(probe) && probe->tries < SL_TRIES_MAX &&
           probe->tries + (uint32_t)__builtin_popcount(probe->nacks) <
               required_missed_pings(e, probe);
}

/*
 * Accuse a member of another address family if no dual-stack peer exists, or if one accepted the
 * PING_REQ but relayed no ACK.
 */
static void finish_dual_stack_probe(struct sl_engine *e, struct sl_probe *probe)
{
    const struct sl_probe ended = *probe;
    sl_probe_release(e, probe);
    if (ended.dual_stack_peers.has_found ? ended.nacks != 0 && should_accuse(e, &ended)
                                         : is_target_unchanged(e, &ended))
        accuse_target(e, &ended);
}

/*
 * Advance the probe of a member that shares no address family with this node. Dual-stack peers
 * probe the member themselves, so a routine probe only checks that such a peer exists. If none
 * does, wait for the normal probe duration before failing.
 */
static void advance_dual_stack_probe(struct sl_engine *e, struct sl_probe *probe)
{
    const bool needs_help = probe->purpose != SL_PROBE_ROUND;
    uint64_t wait_ns = 0;
    if (!sl_dual_stack_continue_search(e, &probe->dual_stack_peers, needs_help))
        wait_ns = SL_DUAL_STACK_STEP_NS;
    else if (probe->dual_stack_peers.has_found)
        wait_ns = needs_help ? sl_probe_send_indirect(e, probe) : 0;
    else if (probe->tries++ == 0)
        wait_ns = sl_probe_plan_window_ns(&probe->plan);
    if (wait_ns == 0)
        finish_dual_stack_probe(e, probe);
    else
        sl_timer_set(&e->timers, &probe->timer, e->now_ns + wait_ns);
}

void sl_probe_handle_timer(struct sl_engine *e, uint32_t index)
{
    struct sl_probe *probe = &e->detect->probes[index];
    /* Schedule from the deadline, not from now, so that a late timer does not extend the probe. */
    uint64_t due_ns = probe->timer.deadline_ns;
    SL_ASSERT(probe->purpose != SL_PROBE_FREE);
    if (!sl_endpoint_is_set(&probe->endpoint)) {
        advance_dual_stack_probe(e, probe);
        return;
    }
    if (probe->tries < probe->plan.tries) {
        sl_probe_send_try(e, probe, due_ns);
        return;
    }
    const bool awaits_other = sl_probe_awaits_other_plane(e, probe);
    if (probe->helper_rounds == 0 || awaits_other)
        sl_probe_ping_other_plane(e, probe);
    /*
     * The direct PINGs have timed out. If this probe can lead to an accusation, check whether the
     * target's whole zone is unreachable.
     */
    if (probe->helper_rounds == 0 && sl_probe_affects_health(probe))
        sl_zone_handle_ping_timeout(e, probe->slot, probe->started_ns);
    uint64_t wait_ns = sl_probe_send_indirect(e, probe);
    if (wait_ns != 0) {
        sl_timer_set(&e->timers, &probe->timer, due_ns + wait_ns);
    } else if (needs_another_try(e, probe)) {
        probe->plan.tries = probe->tries + 1;
        sl_probe_send_try(e, probe, due_ns);
    } else if (awaits_other) {
        sl_timer_set(&e->timers, &probe->timer, due_ns + probe->plan.last_wait_ns);
    } else {
        handle_probe_failure(e, probe);
    }
}
