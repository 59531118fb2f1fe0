/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The probe table, starting probes, and direct PINGs (SWIM, section 3.1). Probes and their tries
 * may overlap, and an ACK of any try completes the probe. Every PING carries the prober's state
 * word for the target, so a suspect learns of the suspicion directly (Lifeguard's buddy system).
 */
#include <string.h>

#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"

/*
 * Number of (probe, try) pairs. The lowest bits of a PING's request number hold the try, and the
 * next ones the probe's index.
 */
#define PING_IDS (SL_PROBES_MAX * SL_TRIES_MAX)

static_assert(SL_PROBES_MAX == 64, "probes_used is a 64-bit bitmap");
static_assert(SL_HELPERS_MAX <= 16, "the helper bitmaps have 16 bits");

struct sl_probe *sl_probe_find(struct sl_engine *e, const struct sl_input *reply)
{
    const uint32_t number = sl_reply_auth_request_number(e, reply);
    struct sl_probe *probe = &e->detect->probes[number % PING_IDS / SL_TRIES_MAX];
    const uint32_t first = number - number % SL_TRIES_MAX;
    if (probe->purpose == SL_PROBE_FREE || probe->target_id != reply->body.probe.target_id)
        return NULL;
    const bool matches_other = probe->other.tries > 0 && probe->other.number == first;
    return probe->number == first || matches_other ? probe : NULL;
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

bool sl_probe_affects_health(const struct sl_probe *probe)
{
    return probe->purpose != SL_PROBE_CONFLICT && probe->purpose != SL_PROBE_CANARY &&
           !probe->is_lightweight;
}

uint32_t sl_probe_helper_index(const struct sl_probe *probe, uint64_t id)
{
    uint32_t i = 0;
    while (i < probe->helper_count && probe->helper_ids[i] != id)
        i++;
    return i < probe->helper_count ? i : SL_HELPERS_MAX;
}

struct sl_round_trip *sl_probe_zone_rtt_estimator(struct sl_engine *e, uint32_t slot)
{
    return &e->detect->round_trips[sl_zones_get_index(&e->zones,
                                                      slot == SL_SLOT_NONE ? e->self_slot : slot)];
}

void sl_engine_publish_path_stats(struct sl_engine *e)
{
    uint64_t slowest_ns = 0, lost = 0;
    for (uint32_t i = 0; i < e->zones.count; i++) {
        const struct sl_round_trip *trip = &e->detect->round_trips[i];
        slowest_ns = SL_MAX(trip->smoothed_ns, slowest_ns);
        lost = SL_MAX(trip->lost, lost);
    }
    __atomic_store_n(&e->stats.path_rtt_ns, slowest_ns, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.path_loss_permille, lost * 1000 >> 16, __ATOMIC_RELAXED);
}

static struct sl_probe_plan make_probe_plan(struct sl_engine *e, uint32_t slot,
                                            enum sl_probe_purpose purpose)
{
    const bool is_final = purpose == SL_PROBE_FINAL;
    struct sl_probe_plan plan =
        sl_probe_plan_make(&e->config, sl_probe_zone_rtt_estimator(e, slot), &e->health, is_final);
    if (sl_congestion_affects(e, slot))
        sl_probe_plan_back_off(&plan, &e->config, is_final);
    return plan;
}

uint64_t sl_probe_window_ns(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose)
{
    struct sl_probe_plan plan = make_probe_plan(e, slot, purpose);
    if (e->peers.count <= 1)
        plan.helpers = 0;
    return sl_probe_plan_window_ns(&plan);
}

/* ---- Direct PINGs ---- */

uint64_t sl_probe_target_word(const struct sl_engine *e, const struct sl_probe *probe)
{
    if (probe->slot == SL_SLOT_NONE || sl_view_slot_id(e->view, probe->slot) != probe->target_id)
        return probe->purpose == SL_PROBE_CONFLICT ? 0 : probe->word;
    return sl_word_merge(probe->word, sl_view_slot_word(e->view, probe->slot));
}

/* Append padding if a PMTU test is due, and rumors otherwise. */
static uint32_t append_ping_payload(struct sl_engine *e, const struct sl_probe *probe,
                                    uint8_t *frame, uint32_t length_bytes,
                                    struct sl_payload *payload)
{
    uint32_t zone = sl_pmtu_zone_index(e, probe->slot);
    uint32_t test_bytes = sl_pmtu_test_bytes(e, zone);
    if (test_bytes == 0)
        return sl_gossip_append_rumors(e, frame, length_bytes, sl_pmtu_bytes(e, zone), payload);
    sl_record_write_pad(frame + length_bytes, test_bytes - length_bytes);
    return test_bytes;
}

/*
 * Return true if the PING should carry this node's ALIVE record. In a name conflict, peers may not
 * forward that record because they hold the other node's record or key.
 */
static bool should_attach_alive_record(const struct sl_engine *e, const struct sl_probe *probe)
{
    return probe->purpose == SL_PROBE_CONFLICT && e->phase == SL_PHASE_MEMBER &&
           probe->word <= e->self_word;
}

/*
 * Apply the rate limit of an unvalidated address. The probe's start time is moved forward until its
 * first PING has been sent.
 */
static bool admit_ping(struct sl_engine *e, struct sl_probe *probe)
{
    if (!probe->is_unvalidated)
        return true;
    if (probe->first_bytes == 0)
        probe->started_ns = e->now_ns;
    return sl_addr_limiter_admit_ping(&e->addr_limiter, &probe->endpoint, e->now_ns,
                                      probe->purpose != SL_PROBE_RECONNECT);
}

/*
 * Send one PING, with rumors or padding if may_be_long is set. Return its length, or 0 if no buffer
 * is available.
 */
static uint32_t send_ping_to(struct sl_engine *e, const struct sl_probe *probe,
                             const struct sl_endpoint *to, uint32_t number, bool may_be_long)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_alloc_frame(e, SL_FRAME_PING, number | sl_reply_auth_key_flag(e, probe->slot),
                               &buffer, &length))
        return 0;
    struct sl_probe_body body = {probe->target_id, e->self_id, sl_probe_target_word(e, probe)};
    sl_probe_body_write(buffer.bytes, &body);
    struct sl_payload payload = {.count = 0};
    if (may_be_long)
        length = append_ping_payload(e, probe, buffer.bytes, length, &payload);
    if (should_attach_alive_record(e, probe))
        length += sl_claim_write(e, buffer.bytes + length, SL_FRAME_BYTES_MIN - length,
                                 e->self_slot, SL_RECORD_ALIVE, 0);
    buffer.flow = number % SL_TRIES_MAX;
    sl_engine_send_to_member(e, &buffer, length, SL_CLASS_PROBE, to,
                             probe->slot != SL_SLOT_NONE ? probe->target_id : 0);
    sl_budget_charge_ping(e, length, probe->purpose == SL_PROBE_ROUND);
    sl_gossip_count_sends(e, &payload, 1);
    return length;
}

bool sl_probe_may_ping_path(struct sl_engine *e, uint32_t slot, const struct sl_endpoint *at)
{
    if (e->is_revoked || e->phase >= SL_PHASE_LEAVING || !sl_endpoint_is_set(at))
        return false;
    if (sl_paths_state(&e->planes->paths, at->plane) == SL_PLANE_NO_LINK ||
        !sl_budget_allows_ping(e, true))
        return false;
    if (slot == SL_SLOT_NONE || sl_engine_is_address_validated(e, slot, at))
        return true;
    return sl_addr_limiter_admit_probe(&e->addr_limiter, at, sl_view_slot_id(e->view, slot),
                                       e->now_ns, SL_URGENCY_NONE) &&
           sl_addr_limiter_admit_ping(&e->addr_limiter, at, e->now_ns, false);
}

/*
 * The first try of a routine probe usually succeeds, so it uses one plane unless it is the only
 * try.
 */
static bool needs_both_planes(const struct sl_probe *probe)
{
    return probe->tries > 0 || probe->plan.tries == 1 || probe->purpose != SL_PROBE_ROUND;
}

bool sl_probe_has_other_address(const struct sl_engine *e, const struct sl_probe *probe)
{
    if (!sl_endpoint_is_set(&probe->other.at))
        return false;
    if (probe->slot == SL_SLOT_NONE)
        return true;
    return sl_view_slot_id(e->view, probe->slot) == probe->target_id &&
           sl_engine_member_has_address(e, probe->slot, &probe->other.at);
}

void sl_probe_ping_other_plane(struct sl_engine *e, struct sl_probe *probe)
{
    struct sl_probe_other *other = &probe->other;
    const uint32_t max_tries =
        probe->is_lightweight ? 1 : SL_MAX(probe->plan.tries, e->config.probe_tries);
    if (!sl_probe_has_other_address(e, probe) || other->tries >= max_tries)
        return;
    if (sl_probe_may_ping_path(e, probe->slot, &other->at) &&
        send_ping_to(e, probe, &other->at, other->number + other->tries, false) != 0)
        other->tries++;
}

static bool send_ping(struct sl_engine *e, struct sl_probe *probe)
{
    /*
     * Peers ignore a revoked node's PINGs, so it sends only single-PING probes, whose failure
     * accuses nobody.
     */
    bool is_suppressed = e->is_revoked && !probe->is_lightweight;
    const bool is_routine = probe->purpose == SL_PROBE_ROUND;
    if (is_suppressed || !sl_budget_allows_ping(e, is_routine) || !admit_ping(e, probe))
        return false;
    /*
     * Only the first PING may be large, in case of a path MTU black hole. Unvalidated addresses get
     * no rumors.
     */
    const bool may_be_long = probe->purpose == SL_PROBE_ROUND && !probe->is_lightweight &&
                             probe->tries == 0 && !probe->is_unvalidated;
    const uint32_t length =
        send_ping_to(e, probe, &probe->endpoint, probe->number + probe->tries, may_be_long);
    if (length == 0)
        return false;
    if (needs_both_planes(probe))
        sl_probe_ping_other_plane(e, probe);
    if (probe->purpose == SL_PROBE_FINAL && sl_suspicion_find(e, probe->slot) != NULL)
        sl_host_check_send_echo(e, probe->slot);
    if (probe->tries == 0) {
        probe->first_bytes = length;
        probe->first_try_ns = e->now_ns;
    }
    probe->sent_us[probe->tries++] = (uint32_t)((e->now_ns - probe->first_try_ns) / 1000);
    return true;
}

void sl_probe_send_try(struct sl_engine *e, struct sl_probe *probe, uint64_t due_ns)
{
    /*
     * A PING that cannot be sent is normally postponed. Waiting for an unvalidated address's token
     * bucket would delay detection by seconds, so skip ahead to the helpers (scenario
     * found/made_up_suspects).
     */
    const bool is_retry = probe->tries > 0 && probe->helper_rounds == 0;
    if (!send_ping(e, probe) && probe->is_unvalidated && is_retry)
        probe->plan.tries = probe->tries;
    const bool is_last = probe->tries == probe->plan.tries;
    sl_timer_set(&e->timers, &probe->timer,
                 due_ns + (is_last ? probe->plan.last_wait_ns : probe->plan.try_interval_ns));
}

/* ---- Starting a probe ---- */

static uint32_t canary_helper_count(const struct sl_engine *e)
{
    return SL_MIN(e->config.probe_helpers, SL_CANARY_HELPERS);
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

/* Return the address for the first PING of the next probe, with port 0 if none is usable. */
static struct sl_endpoint first_address(struct sl_engine *e, uint32_t slot)
{
    if (e->planes == NULL)
        return sl_engine_member_endpoint(e, slot);
    return sl_paths_choose(&e->fast, slot, sl_view_cold_record(e->view, slot),
                           sl_planes_next_probe_plane(e->planes), true);
}

/* If the address in one plane is rate-limited, fall back to the other plane. */
static bool select_address(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                           struct sl_endpoint *at)
{
    *at = first_address(e, slot);
    if (admit_probe(e, slot, purpose, at))
        return true;
    if (e->planes == NULL || !sl_endpoint_is_set(at))
        return false;
    *at = sl_engine_member_plane_endpoint(e, slot, at->plane ^ 1u);
    return sl_endpoint_is_set(at) && admit_probe(e, slot, purpose, at);
}

static uint8_t network_mask(bool has_v4, bool has_v6, struct sl_endpoint second)
{
    const int in_second = !sl_endpoint_is_set(&second) ? 0 : sl_endpoint_is_v4(&second) ? 4 : 8;
    return (uint8_t)(has_v4 | has_v6 << 1 | in_second);
}

uint8_t sl_probe_network_mask(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    return network_mask(cold->v4_port != 0, cold->v6_port != 0, sl_cold_second_endpoint(cold));
}

static void start_dual_stack_search(struct sl_engine *e, struct sl_dual_stack_search *search,
                                    uint32_t target_slot)
{
    const struct sl_config *config = &e->config;
    *search = (struct sl_dual_stack_search){
        .slot = sl_random_below(&e->random, e->config.max_members),
        .slots_left = e->config.max_members,
        .own_networks = network_mask(config->v4.port != 0, config->v6.port != 0, config->second),
        .target_networks = sl_probe_network_mask(e, target_slot)};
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
        start_dual_stack_search(e, &probe->dual_stack_peers, slot);
        sl_timer_set(&e->timers, &probe->timer, e->now_ns);
    }
    return true;
}

void sl_probe_validate_address(struct sl_engine *e, uint32_t slot)
{
    if (sl_view_is_validated(e->view, slot) ||
        sl_detect_is_recent(e, e->detect->validating_ns, e->config.gossip_interval_ns))
        return;
    e->detect->validating_ns = e->now_ns;
    (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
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
    const uint64_t restart_ns = e->now_ns + (replies_lost ? delay_ns : 0);
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1) {
        struct sl_probe *probe = &e->detect->probes[__builtin_ctzll(left)];
        if (e->now_ns - probe->started_ns >= max_age_ns || !sl_timer_is_set(&probe->timer))
            continue;
        /*
         * Restart the probe if replies may have been lost, or if its failure would declare the
         * member DEAD. Otherwise, just extend its timeout.
         */
        if (replies_lost || probe->purpose == SL_PROBE_FINAL)
            restart_probe(e, probe, restart_ns + probe->plan.try_interval_ns);
        else
            sl_timer_set(&e->timers, &probe->timer, probe->timer.deadline_ns + delay_ns);
    }
}
