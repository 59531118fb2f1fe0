/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Advances a probe that has no reply yet: further PINGs, then PING_REQs to helpers, and finally the
 * consequences of its failure. Engine thread.
 */
#include "lib/gossip/detect/detect_state.h"

/* ---- Dual-stack peers ---- */

#define SLOTS_PER_STEP     1024
#define DUAL_STACK_STEP_NS SL_MILLISECOND_NS /* pause between two batches of the table scan */

static bool is_dual_stack_peer(const struct sl_engine *e, const struct sl_dual_stack_search *search,
                               uint32_t slot)
{
    if (!sl_word_is_live(sl_view_slot_word(e->view, slot)) || sl_engine_slot_is_revoked(e, slot) ||
        sl_engine_slot_is_cert_expired(e, slot))
        return false;
    const uint8_t mask = sl_probe_network_mask(e, slot);
    return (mask & search->own_networks) != 0 && (mask & search->target_networks) != 0;
}

/*
 * Advance the search, and return true when it is finished. If needs_help is set, continue until a
 * validated peer is found, since only those can be helpers.
 */
static bool continue_dual_stack_search(struct sl_engine *e, struct sl_dual_stack_search *search,
                                       bool needs_help)
{
    for (uint32_t i = 0; i < SLOTS_PER_STEP && search->slots_left > 0; i++, search->slots_left--) {
        if (is_dual_stack_peer(e, search, search->slot)) {
            search->has_found = true;
            if (!needs_help || sl_view_is_validated(e->view, search->slot))
                return true;
            sl_probe_validate_address(e, search->slot);
        }
        search->slot = (search->slot + 1) % e->config.max_members;
    }
    return search->slots_left == 0;
}

/* Collect up to `count` validated dual-stack peers from the search position. Return how many. */
static uint32_t pick_dual_stack_helpers(const struct sl_engine *e,
                                        const struct sl_dual_stack_search *search, uint32_t *out,
                                        uint32_t count)
{
    uint32_t picked = 0;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && i < search->slots_left && picked < count; i++) {
        const uint32_t slot = (search->slot + i) % e->config.max_members;
        if (is_dual_stack_peer(e, search, slot) && sl_view_is_validated(e->view, slot))
            out[picked++] = slot;
    }
    return picked;
}

/* ---- Helpers ---- */

static bool is_address_used(const struct sl_probe *probe, const struct sl_endpoint *chosen,
                            uint32_t count, const struct sl_endpoint *endpoint)
{
    bool is_used = sl_endpoint_equal(endpoint, &probe->endpoint) ||
                   sl_endpoint_equal(endpoint, &probe->other.at);
    for (uint32_t i = 0; i < count; i++)
        is_used |= sl_endpoint_equal(endpoint, &chosen[i]);
    return is_used;
}

static uint32_t pick_helpers(struct sl_engine *e, const struct sl_probe *probe, uint32_t *slots,
                             uint32_t wanted)
{
    if (!sl_endpoint_is_set(&probe->endpoint))
        return pick_dual_stack_helpers(e, &probe->dual_stack_peers, slots, wanted);
    uint32_t picked = probe->purpose == SL_PROBE_CANARY
                          ? sl_select_helpers_outside_zone(e, probe->slot, slots, wanted)
                          : sl_select_helpers(e, probe->slot, slots, wanted);
    return sl_select_replace_unvalidated(e, probe->slot, slots, picked);
}

/*
 * Alternate between the planes, because one may have failed so recently that this node has not
 * noticed. The plane of the first PING is the more likely one, so start with the other.
 */
static struct sl_endpoint next_helper_address(const struct sl_engine *e,
                                              const struct sl_probe *probe, uint32_t slot)
{
    if (e->planes == NULL || !sl_view_is_validated(e->view, slot))
        return sl_engine_member_endpoint(e, slot);
    return sl_paths_choose(&e->fast, slot, sl_view_cold_record(e->view, slot),
                           (probe->endpoint.plane + 1u + probe->helper_count) % SL_PLANES, false);
}

/* Add helpers with distinct IDs and addresses, excluding this node's and the target's address. */
static uint32_t add_helpers(struct sl_engine *e, struct sl_probe *probe, uint32_t wanted,
                            struct sl_endpoint *to, uint64_t *slowest_ns)
{
    uint32_t slots[SL_HELPERS_MAX];
    uint32_t picked = pick_helpers(e, probe, slots, wanted);
    uint32_t count = 0;
    for (uint32_t i = 0; i < picked && probe->helper_count < SL_HELPERS_MAX; i++) {
        uint64_t id = sl_view_slot_id(e->view, slots[i]);
        uint32_t zone = sl_zones_get_index(&e->zones, slots[i]);
        uint64_t timeout_ns = sl_round_trip_timeout_ns(&e->detect->round_trips[zone]);
        struct sl_endpoint endpoint = next_helper_address(e, probe, slots[i]);
        if (!sl_endpoint_is_set(&endpoint) || sl_self_has_endpoint(e, &endpoint) ||
            sl_probe_helper_index(probe, id) != SL_HELPERS_MAX ||
            is_address_used(probe, to, count, &endpoint))
            continue;
        if (zone == sl_zones_get_index(&e->zones, e->self_slot))
            probe->near_helpers |= (uint16_t)(1u << probe->helper_count);
        probe->second_helpers |= (uint16_t)(endpoint.plane << probe->helper_count);
        if (timeout_ns > *slowest_ns)
            *slowest_ns = timeout_ns;
        probe->helper_ids[probe->helper_count++] = id;
        to[count++] = endpoint;
    }
    return count;
}

static bool send_ping_req(struct sl_engine *e, const struct sl_probe *probe,
                          const struct sl_endpoint *to, uint32_t index)
{
    const uint64_t id = probe->helper_ids[index];
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_alloc_frame(e, SL_FRAME_PING_REQ,
                               probe->number | sl_reply_auth_key_flag(e, probe->slot), &buffer,
                               &length))
        return false;
    struct sl_probe_body body = {probe->target_id, e->self_id, sl_probe_target_word(e, probe)};
    sl_probe_body_write(buffer.bytes, &body);
    if (e->now_ns < e->validated_ns) {
        sl_record_write_pad(buffer.bytes + length, SL_PING_REQ_PADDED_BYTES - length);
        length = SL_PING_REQ_PADDED_BYTES;
    }
    sl_engine_send_to_member(e, &buffer, length, SL_CLASS_PROBE, to,
                             sl_reply_auth_key_flag(e, sl_view_find(e->view, id, NULL)) == 0 ? id
                                                                                             : 0);
    return true;
}

/* Sends PING_REQs to the next round of helpers. Returns the time to wait in nanoseconds, or 0 if
 * no helper is left. */
static uint64_t send_indirect(struct sl_engine *e, struct sl_probe *probe)
{
    if (probe->helper_rounds == probe->plan.helper_rounds || probe->slot == SL_SLOT_NONE)
        return 0;
    struct sl_endpoint to[SL_HELPERS_MAX];
    uint32_t rounds_left = probe->plan.helper_rounds - probe->helper_rounds;
    uint32_t wanted = probe->plan.helpers - probe->helper_count;
    uint32_t sent_before = probe->helper_count;
    uint64_t slowest_ns = 0;
    uint32_t allowed = sl_budget_limit_helpers(e, (wanted + rounds_left - 1) / rounds_left);
    uint32_t count = add_helpers(e, probe, allowed, to, &slowest_ns);
    if (count == 0)
        return 0;
    uint32_t sent = 0;
    while (sent < count && send_ping_req(e, probe, &to[sent], sent_before + sent))
        sent++;
    probe->helper_count = sent_before + sent;
    probe->near_helpers &= (uint16_t)((1u << probe->helper_count) - 1);
    probe->second_helpers &= (uint16_t)((1u << probe->helper_count) - 1);
    if (sent == 0)
        return probe->plan.try_interval_ns;
    probe->helper_rounds++;
    uint64_t target_ns = sl_round_trip_timeout_ns(sl_probe_zone_rtt_estimator(e, probe->slot));
    return sl_probe_plan_helper_wait(&e->config, &probe->plan, slowest_ns, target_ns);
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
    if (!sl_detect_is_still_live(e, probe->slot, probe->target_id))
        return false;
    bool incarnation_matches =
        probe->purpose == SL_PROBE_CHECK
            ? sl_word_incarnation(stored) <= sl_word_incarnation(probe->word)
            : sl_word_incarnation(stored) == sl_word_incarnation(probe->word);
    return incarnation_matches && has_same_addresses(e, probe);
}

/*
 * Return true if the failure is evidence against the target, rather than a sign of a zone outage,
 * a rejected signing key, or local isolation. For final probes, sl_suspicion_handle_final_probe()
 * checks for isolation.
 */
static bool should_accuse(struct sl_engine *e, const struct sl_probe *probe)
{
    bool final = probe->purpose == SL_PROBE_FINAL;
    if (probe->is_lightweight || !is_target_unchanged(e, probe) ||
        sl_reachability_is_key_rejected(e))
        return false;
    if (!sl_zone_admit_accusation(e, probe->slot, probe->word, probe->started_ns, final))
        return false;
    return final || !sl_engine_is_isolated(e, probe->started_ns);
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
    sl_congestion_record_failure(e, &ended);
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
        sl_isolation_check(e, ended.started_ns);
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
    if (!is_weak || !sl_probe_affects_health(probe))
        return false;
    const uint32_t missed = probe->tries + (uint32_t)__builtin_popcount(probe->nacks);
    return probe->tries < SL_TRIES_MAX && missed < required_missed_pings(e, probe);
}

/*
 * Maximum time to wait for the tries in the other plane. An unvalidated address gets one PING per
 * second, which other traffic may consume.
 */
#define OTHER_PLANE_TIMEOUT_NS (4 * SL_SECOND_NS)

static bool has_plane_replied(const struct sl_engine *e, const struct sl_probe *probe,
                              uint32_t plane)
{
    return e->planes->all[plane].last_reply_ns >= probe->started_ns;
}

/*
 * If no member has replied in the first plane since the probe started, that plane may have just
 * failed. The other path must then get all of its tries, even if it is rate-limited or a path test
 * has validated it in the meantime.
 */
static bool awaits_other_plane(const struct sl_engine *e, const struct sl_probe *probe)
{
    const uint32_t other = probe->other.at.plane;
    if (!sl_probe_has_other_address(e, probe) || !sl_probe_affects_health(probe))
        return false;
    if (probe->other.tries >= e->config.probe_tries ||
        e->now_ns - probe->started_ns >= OTHER_PLANE_TIMEOUT_NS)
        return false;
    if (has_plane_replied(e, probe, probe->endpoint.plane) ||
        sl_paths_is_down(&e->planes->paths, probe->slot, other))
        return false;
    return !sl_view_is_validated_in_plane(e->view, probe->slot, other) ||
           has_plane_replied(e, probe, other);
}

/*
 * Accuse a member of another address family if no dual-stack peer exists, or if one accepted the
 * PING_REQ but relayed no ACK.
 */
static void finish_dual_stack_probe(struct sl_engine *e, struct sl_probe *probe)
{
    const struct sl_probe ended = *probe;
    sl_probe_release(e, probe);
    const bool has_failed = ended.dual_stack_peers.has_found
                                ? ended.nacks != 0 && should_accuse(e, &ended)
                                : is_target_unchanged(e, &ended);
    if (has_failed)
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
    if (!continue_dual_stack_search(e, &probe->dual_stack_peers, needs_help))
        wait_ns = DUAL_STACK_STEP_NS;
    else if (probe->dual_stack_peers.has_found)
        wait_ns = needs_help ? send_indirect(e, probe) : 0;
    else if (probe->tries++ == 0)
        wait_ns = sl_probe_plan_window_ns(&probe->plan);
    if (wait_ns == 0)
        finish_dual_stack_probe(e, probe);
    else
        sl_timer_set(&e->timers, &probe->timer, e->now_ns + wait_ns);
}

static void handle_ack_timeout(struct sl_engine *e, struct sl_probe *probe, uint64_t due_ns)
{
    const bool awaits_other = awaits_other_plane(e, probe);
    if (probe->helper_rounds == 0 || awaits_other)
        sl_probe_ping_other_plane(e, probe);
    /*
     * The direct PINGs have timed out. If this probe can lead to an accusation, check whether the
     * target's whole zone is unreachable.
     */
    if (probe->helper_rounds == 0 && sl_probe_affects_health(probe))
        sl_zone_handle_ping_timeout(e, probe->slot, probe->started_ns);
    uint64_t wait_ns = send_indirect(e, probe);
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

void sl_probe_handle_timer(struct sl_engine *e, uint32_t index)
{
    struct sl_probe *probe = &e->detect->probes[index];
    /* Schedule from the deadline, not from now, so that a late timer does not extend the probe. */
    uint64_t due_ns = probe->timer.deadline_ns;
    SL_ASSERT(probe->purpose != SL_PROBE_FREE);
    if (!sl_endpoint_is_set(&probe->endpoint))
        advance_dual_stack_probe(e, probe);
    else if (probe->tries < probe->plan.tries)
        sl_probe_send_try(e, probe, due_ns);
    else
        handle_ack_timeout(e, probe, due_ns);
}
