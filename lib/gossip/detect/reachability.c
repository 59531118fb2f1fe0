/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/reachability.h"

#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"
#include "lib/host/certificates.h"

/*
 * Probe periods without an incoming PING before this node considers itself unreachable. A node
 * receives one probe per period on average in a cluster of any size, so this happens by chance with
 * a probability of e^-10. A higher value would delay detection.
 */
#define SILENT_PERIODS    10
/* ACKs that this node must receive while no PINGs arrive, to rule out a partition. */
#define ACKS_NEEDED       4
/* Consecutive periods without an ACK that indicate a partition, and restart the observation. */
#define PARTITION_PERIODS 3

/*
 * How long one ALIVE record with SL_FIELD_UNREACHABLE protects its member from accusations, as a
 * multiple of suspicion_max_ns (20 x 1.6 s for `lan`). A longer time saves renewals, but delays
 * detection if the member crashes.
 */
#define EXEMPT_TIMEOUTS        20
#define RENEWALS_PER_EXEMPTION 3

/*
 * Flap damping for a node that only a few members reach: each time it becomes unreachable again,
 * the number of incoming PINGs that it needs to count as reachable doubles, up to this limit.
 */
#define PINGS_NEEDED_MAX 32

/* Minimum silence after which the peers that reject this node count as gone. */
#define REFUSAL_TTL_NS_MIN (5 * SL_SECOND_NS)

static uint64_t accusation_exemption_ns(const struct sl_engine *e)
{
    return EXEMPT_TIMEOUTS * e->config.suspicion_max_ns;
}

static void set_unreachable(struct sl_engine *e, uint32_t slot, bool is_unreachable)
{
    struct sl_reachability *state = &e->detect->reachability;
    uint64_t *bits = &state->unreachable[slot / 64];
    if (sl_reachability_reports_unreachable(state, slot) == is_unreachable)
        return;
    __atomic_store_n(bits, *bits ^ 1ull << slot % 64, __ATOMIC_RELAXED);
    sl_engine_mark_member_dirty(e, slot);
}

void sl_reachability_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    set_unreachable(e, slot, word != 0 && sl_member_has_field(e, slot, SL_FIELD_UNREACHABLE));
}

bool sl_engine_reports_unreachable(const struct sl_engine *e, uint64_t id)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    return slot != SL_SLOT_NONE &&
           sl_reachability_reports_unreachable(&e->detect->reachability, slot);
}

bool sl_engine_is_unsigned_among_signers(const struct sl_engine *e)
{
    return __atomic_load_n(&e->detect->reachability.has_signing_peers, __ATOMIC_RELAXED);
}

/* Peers that reject this node still probe its previous run, so those PINGs do not count. */
static bool was_probed(const struct sl_engine *e)
{
    return SL_LANE_TOTAL(e, pings_current) != 0;
}

static bool may_lack_credentials(const struct sl_engine *e)
{
    const struct sl_reachability *state = &e->detect->reachability;
    /* Neither joiners nor one misconfigured member may take the first node out of service. */
    const bool is_first = !state->is_joiner && !sl_endpoint_is_set(&e->up.joined_by);
    const bool is_outnumbered = e->peers.count >= 2 && state->has_established_peer;
    return sl_engine_is_unsigned_among_signers(e) && (!is_first || is_outnumbered) &&
           !was_probed(e);
}

bool sl_engine_awaits_admission(const struct sl_engine *e)
{
    return may_lack_credentials(e) && e->peers.count > 0;
}

bool sl_engine_is_rejected(const struct sl_engine *e)
{
    return __atomic_load_n(&e->rejection, __ATOMIC_RELAXED) == SL_REJECTION_CONFIRMED;
}

bool sl_reachability_is_exempt(const struct sl_engine *e, uint32_t slot)
{
    const uint64_t claimed_ns = e->started_ns + e->member->ages.since_s[slot] * SL_SECOND_NS;
    return sl_reachability_reports_unreachable(&e->detect->reachability, slot) &&
           sl_word_status(sl_view_slot_word(e->view, slot)) == SL_ALIVE &&
           e->now_ns - claimed_ns < accusation_exemption_ns(e);
}

/*
 * Without an authority, peers refuse a node that restarts with a new signing key. The node still
 * gets their view, but is never probed. One reply under a valid pair key also rules that out.
 */
static bool may_have_changed_key(const struct sl_engine *e)
{
    return e->evidence.keeps_signatures && !e->evidence.is_certified &&
           !e->detect->reply_auth.has_paired && sl_endpoint_is_set(&e->up.joined_by) &&
           !was_probed(e);
}

bool sl_reachability_is_key_rejected(const struct sl_engine *e)
{
    return e->rejection != SL_REJECTION_NONE && may_have_changed_key(e);
}

/*
 * Count the packets from peers that are running but have not accepted this node, or return 0 if
 * one has. Peers that remember an earlier signing key use a pair key that this node cannot derive.
 */
static uint64_t count_refusals(const struct sl_engine *e)
{
    if (may_lack_credentials(e))
        return e->detect->counts.acked + SL_LANE_TOTAL(e, drops[SL_DROP_PAIR_KEY_UNKNOWN]);
    return may_have_changed_key(e) ? SL_LANE_TOTAL(e, drops[SL_DROP_AUTH_FAILED]) : 0;
}

/* The evidence expires, because the peers may crash, and anybody can send undecryptable packets. */
static enum sl_rejection assess_rejection(const struct sl_engine *e, struct sl_reachability *state)
{
    const uint64_t window_ns = SILENT_PERIODS * e->config.probe_period_ns;
    const uint64_t refusals = count_refusals(e);
    if (refusals > state->refusals) {
        if (e->rejection == SL_REJECTION_NONE)
            state->first_refusal_ns = e->now_ns;
        state->last_refusal_ns = e->now_ns;
    }
    state->refusals = refusals;
    if (refusals == 0 || e->now_ns - state->last_refusal_ns > SL_MAX(window_ns, REFUSAL_TTL_NS_MIN))
        return SL_REJECTION_NONE;
    if (refusals < ACKS_NEEDED || state->last_refusal_ns - state->first_refusal_ns < window_ns)
        return SL_REJECTION_SUSPECTED;
    return SL_REJECTION_CONFIRMED;
}

/* Restart the observation if this node has been probed or appears to be partitioned. */
static void update_baselines(const struct sl_engine *e, struct sl_reachability *state,
                             uint64_t pings, uint64_t acks)
{
    const uint32_t pings_needed = e->member->is_unreachable ? state->pings_needed : 1;
    if (pings - state->pings >= pings_needed || e->is_revoked) {
        state->pings = pings;
        state->acks = acks;
        state->refutations = e->stats.refutations;
    }
    state->polls_without_ack = acks == state->polled_acks ? state->polls_without_ack + 1 : 0;
    state->polled_acks = acks;
    if (state->polls_without_ack >= PARTITION_PERIODS && !e->member->is_unreachable)
        state->acks = acks;
    if (acks == state->acks || state->silent_since_ns == 0)
        state->silent_since_ns = e->now_ns;
    /* Until the join completes, peers may still probe the address of the previous generation. */
    if (e->phase == SL_PHASE_JOINING)
        state->pings_at_join = pings;
}

static bool is_self_unreachable(struct sl_engine *e, struct sl_reachability *state)
{
    const uint64_t pings = SL_LANE_TOTAL(e, pings_answered);
    const uint64_t acks = e->detect->counts.acked;
    update_baselines(e, state, pings, acks);
    /*
     * Require an accusation as confirmation, because peers with slower timers would also be silent.
     * A node that has not been probed since its join needs none if a peer shares its view. The same
     * applies to an unsigned node among signing peers, which never admit it and so never accuse it.
     */
    const bool expects_probes = e->member->settle.agreed_ns != 0 || sl_engine_awaits_admission(e);
    const bool is_confirmed = e->stats.refutations > state->refutations ||
                              (pings == state->pings_at_join && expects_probes);
    return is_confirmed && acks - state->acks >= ACKS_NEEDED &&
           e->now_ns - state->silent_since_ns >= SILENT_PERIODS * e->config.probe_period_ns;
}

static void update_flap_damping(const struct sl_engine *e, struct sl_reachability *state)
{
    if (state->pings_needed == 0 || e->now_ns - state->claimed_ns >= accusation_exemption_ns(e))
        state->pings_needed = 1;
    else if (state->pings_needed < PINGS_NEEDED_MAX)
        state->pings_needed *= 2;
}

static void update_unreachable_field(struct sl_engine *e, struct sl_reachability *state)
{
    const bool is_unreachable = is_self_unreachable(e, state);
    const bool has_changed = is_unreachable != e->member->is_unreachable;
    const bool needs_renewal =
        is_unreachable &&
        e->now_ns - state->claimed_ns >= accusation_exemption_ns(e) / RENEWALS_PER_EXEMPTION;
    if ((!has_changed && !needs_renewal) || !sl_self_advertise_unreachable(e, is_unreachable))
        return;
    if (has_changed && is_unreachable)
        update_flap_damping(e, state);
    state->claimed_ns = e->now_ns;
}

void sl_reachability_poll(struct sl_engine *e)
{
    if (e->lane_count == 0 || e->phase >= SL_PHASE_LEAVING)
        return;
    /*
     * A node without peers counts as reachable locally, but leaves its ALIVE record unchanged for
     * peers that return. Nobody can probe it, so the time alone does not count as silence.
     */
    const bool has_peers = e->peers.count > 0;
    if (has_peers)
        update_unreachable_field(e, &e->detect->reachability);
    else if (!e->member->is_unreachable)
        e->detect->reachability.silent_since_ns = 0;
    const enum sl_rejection rejection = assess_rejection(e, &e->detect->reachability);
    __atomic_store_n(&e->rejection, rejection, __ATOMIC_RELAXED);
    const bool is_unreachable =
        (has_peers && e->member->is_unreachable) || sl_engine_is_rejected(e);
    set_unreachable(e, e->self_slot, is_unreachable);
    __atomic_store_n(&e->stats.unreachable, is_unreachable, __ATOMIC_RELAXED);
}
