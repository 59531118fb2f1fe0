/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/authority/freshness.h"

#include "lib/base/macros.h"
#include "lib/gossip/kv/services.h"
#include "lib/gossip/sync/sync_state.h"
#include "lib/modules/authority/heartbeats.h"
#include "lib/modules/authority/policies_state.h"

/*
 * Cluster-wide target rate of policy freshness announcements. Nodes delay theirs randomly to meet
 * it, because all members can become stale at once.
 */
#define ANNOUNCEMENTS_PER_SEC 200

uint64_t sl_freshness_age_ns(const struct sl_engine *e, uint64_t now_ns)
{
    uint64_t at_ns = __atomic_load_n(&e->policies->heartbeat.at_ns, __ATOMIC_RELAXED);
    if (at_ns == 0)
        return UINT64_MAX;
    return now_ns > at_ns ? now_ns - at_ns : 0;
}

/*
 * Certificates need no policy store. A node that fails closed always expects one, or an attacker
 * could keep it serving by isolating it from the start.
 */
static bool expects_store(const struct sl_engine *e)
{
    return e->config.on_stale != SL_STALE_SERVE || sl_policies_revision(e) != 0 ||
           __atomic_load_n(&e->policies->freshness.has_local_store, __ATOMIC_RELAXED) ||
           __atomic_load_n(&e->policies->heartbeat.at_ns, __ATOMIC_RELAXED) != 0;
}

enum sl_freshness sl_freshness_from_age(const struct sl_engine *e, uint64_t age_ns)
{
    if (!expects_store(e))
        return SL_NO_STORE;
    if (age_ns <= e->config.fresh_ns)
        return SL_FRESH;
    return age_ns <= e->config.stale_ns ? SL_DEGRADED : SL_STALE;
}

/* Return the time since the last heartbeat or since startup, whichever is shorter. */
static uint64_t time_without_heartbeat_ns(const struct sl_engine *e, uint64_t now_ns)
{
    uint64_t age_ns = sl_freshness_age_ns(e, now_ns);
    uint64_t uptime_ns = now_ns > e->started_ns ? now_ns - e->started_ns : 0;
    return SL_MIN(age_ns, uptime_ns);
}

static bool is_policy_stale(const struct sl_engine *e, uint64_t now_ns)
{
    return expects_store(e) && time_without_heartbeat_ns(e, now_ns) > e->config.stale_ns;
}

uint64_t sl_freshness_drain_after_ns(const struct sl_engine *e)
{
    if (e->config.on_stale == SL_STALE_SERVE)
        return 0;
    return e->config.on_stale == SL_STALE_DRAIN ? e->config.stale_ns : e->config.grace_ns;
}

bool sl_freshness_is_overdue(const struct sl_engine *e, uint64_t now_ns)
{
    const uint64_t drain_ns = sl_freshness_drain_after_ns(e);
    return is_policy_stale(e, now_ns) ||
           (drain_ns != 0 && time_without_heartbeat_ns(e, now_ns) > drain_ns / 2);
}

bool sl_freshness_must_drain(const struct sl_engine *e, uint64_t now_ns)
{
    if (e->config.on_stale == SL_STALE_DRAIN)
        return sl_freshness_age_ns(e, now_ns) > e->config.stale_ns;
    return e->config.on_stale == SL_STALE_GRACE &&
           time_without_heartbeat_ns(e, now_ns) > e->config.grace_ns;
}

/* ---- heartbeats ---- */

static bool is_heartbeat_due(const struct sl_engine *e)
{
    bool is_elected = e->policies->relays.is_elected;
    return e->now_ns - e->policies->heartbeat.announced_ns >
           (is_elected ? SL_HEARTBEAT_SILENCE_NS : SL_HEARTBEAT_MISSED_NS);
}

void sl_freshness_record_heartbeat(struct sl_engine *e, uint64_t revision)
{
    __atomic_store_n(&e->policies->heartbeat.revision, revision, __ATOMIC_RELAXED);
    __atomic_store_n(&e->policies->heartbeat.at_ns, e->now_ns, __ATOMIC_RELAXED);
    if (is_heartbeat_due(e))
        sl_heartbeats_publish_revision(e, revision);
}

/* ---- Reaction to stale policy ---- */

static void emit_freshness_event(struct sl_engine *e, bool is_stale)
{
    const struct sl_event event = {
        .type = is_stale ? SL_EVENT_POLICY_STALE : SL_EVENT_POLICY_FRESH,
        .id = e->self_id,
        .word = e->self_word,
    };
    e->host.event(e->host.context, &event);
}

/*
 * Publish changes to the freshness and drain state. If a write fails, the next poll reschedules it.
 */
static void announce_changes(struct sl_engine *e, struct sl_freshness_state *state)
{
    const char *level = state->is_stale ? "stale" : "fresh";
    if (state->announced_stale != state->is_stale && sl_freshness_publish_level(e, level))
        state->announced_stale = state->is_stale;
    if (state->announced_drain != state->must_drain &&
        sl_service_set_policy_drain(e, state->must_drain) == 0)
        state->announced_drain = state->must_drain;
}

static void schedule_announcement(struct sl_engine *e, struct sl_freshness_state *state)
{
    bool is_known =
        state->announced_stale == state->is_stale && state->announced_drain == state->must_drain;
    if (is_known || e->phase != SL_PHASE_MEMBER) {
        state->announce_ns = 0;
    } else if (state->announce_ns == 0) {
        uint64_t span_ns = e->peers.count * SL_SECOND_NS / ANNOUNCEMENTS_PER_SEC;
        state->announce_ns = e->now_ns + 1 + sl_random_next(&e->random) % (span_ns + 1);
    } else if (e->now_ns >= state->announce_ns) {
        state->announce_ns = 0;
        announce_changes(e, state);
    }
}

void sl_freshness_poll(struct sl_engine *e)
{
    struct sl_freshness_state *state = &e->policies->freshness;
    enum sl_freshness level = sl_freshness_from_age(e, sl_freshness_age_ns(e, e->now_ns));
    bool is_stale = is_policy_stale(e, e->now_ns);
    __atomic_store_n(&e->stats.policy_freshness, (uint64_t)level, __ATOMIC_RELAXED);
    sl_counter_add(&e->stats.policy_stale_s, is_stale);
    if (is_stale != state->is_stale)
        emit_freshness_event(e, is_stale);
    state->is_stale = is_stale;
    state->must_drain = e->is_revoked || sl_freshness_must_drain(e, e->now_ns);
    schedule_announcement(e, state);
}

/* ---- the election of relays ---- */

/* Maximum members that one call of run_relay_election() scans, to keep the engine step short. */
#define SCAN_MAX 256

/* How long a node that volunteers to read the policy store does so. It allows time to connect. */
#define TERM_NS (10 * SL_SECOND_NS)
#define TERM_S  10

static bool is_eligible_relay(const struct sl_engine *e, const struct sl_item *item)
{
    return sl_word_is_live(item->word) &&
           sl_zones_get_index(&e->zones, item->slot) ==
               sl_zones_get_index(&e->zones, e->self_slot) &&
           !sl_engine_id_is_revoked(e, item->id);
}

/*
 * Continue the election of the relays that read the policy store. This node is elected if fewer
 * than SL_RELAYS_PER_ZONE eligible members of its zone have lower IDs.
 */
static void run_relay_election(struct sl_engine *e, struct sl_relays *relays)
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t scanned = 0;
    sl_store_range_begin(&range, sl_view_get_store(e->view), relays->next_id + 1, e->self_id - 1);
    while (relays->found < SL_RELAYS_PER_ZONE && sl_store_range_next(&range, &item)) {
        relays->next_id = item.id;
        relays->found += is_eligible_relay(e, &item);
        if (++scanned == SCAN_MAX)
            return;
    }
    relays->is_elected = relays->found < SL_RELAYS_PER_ZONE;
    relays->next_id = 0;
    relays->found = 0;
}

/* ---- Temporary relays ---- */

static uint32_t count_local_zone_members(const struct sl_engine *e)
{
    uint32_t zone = sl_zones_get_index(&e->zones, e->self_slot), others = 0;
    if (zone != SL_ZONE_NONE)
        return e->zones.all[zone].live_count;
    for (uint32_t i = 1; i < e->zones.count; i++)
        others += e->zones.all[i].live_count;
    return e->peers.count + 1 > others ? e->peers.count + 1 - others : 1;
}

/*
 * While no member reaches the policy store, randomly volunteer to read it. The probability yields
 * one temporary relay per zone on average.
 */
static void maybe_volunteer_as_relay(struct sl_engine *e, struct sl_relays *relays)
{
    bool is_missed = sl_freshness_age_ns(e, e->now_ns) > e->config.fresh_ns;
    if (is_missed && e->now_ns >= relays->until_ns &&
        sl_random_below(&e->random, TERM_S * count_local_zone_members(e)) == 0)
        relays->until_ns = e->now_ns + TERM_NS;
}

/*
 * A joining node waits one to three times this long before it may become a relay. It knows no peers
 * and would elect itself, so after a power outage all nodes would hit the policy store at once.
 */
#define JOINING_NS (10 * SL_SECOND_NS)

static bool is_in_join_delay(struct sl_engine *e, struct sl_relays *relays)
{
    if (relays->join_delay_ns == 0)
        relays->join_delay_ns = JOINING_NS + sl_random_next(&e->random) % (2 * JOINING_NS);
    return e->phase == SL_PHASE_JOINING && e->now_ns - e->started_ns < relays->join_delay_ns;
}

void sl_relays_poll(struct sl_engine *e)
{
    struct sl_relays *relays = &e->policies->relays;
    if (is_in_join_delay(e, relays))
        return;
    run_relay_election(e, relays);
    maybe_volunteer_as_relay(e, relays);
    __atomic_store_n(&relays->is_relay, relays->is_elected || e->now_ns < relays->until_ns,
                     __ATOMIC_RELAXED);
}

/* ---- Policy revisions that other members advertise ---- */

/*
 * Return true if a peer advertised a policy revision that a later read of the store did not find.
 */
static bool is_advertised_revision_bogus(const struct sl_engine *e, const struct sl_relays *relays)
{
    return relays->unseen > e->policies->heartbeat.revision &&
           relays->unseen_since_ns < e->policies->heartbeat.at_ns;
}

void sl_relays_check_peer_revision(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_relays *relays = &e->policies->relays;
    uint64_t revision = input->header.authority_revision;
    if (relays->unseen != 0 &&
        (relays->unseen <= sl_policies_revision(e) || is_advertised_revision_bogus(e, relays)))
        __atomic_store_n(&relays->unseen, 0, __ATOMIC_RELAXED);
    if (revision <= sl_policies_revision(e) ||
        sl_view_find(e->view, input->header.sender_id, NULL) == SL_SLOT_NONE)
        return;
    if (relays->unseen == 0)
        relays->unseen_since_ns = e->now_ns;
    if (revision > relays->unseen)
        __atomic_store_n(&relays->unseen, revision, __ATOMIC_RELAXED);
    /*
     * The sender has newer policy. Trigger anti-entropy by passing the inverted local hash as the
     * sender's, which guarantees a mismatch.
     */
    sl_sync_check_store_hash(e, SL_STORE_POLICIES, input->header.sender_id, &input->from,
                             ~e->stores[SL_STORE_POLICIES]->totals.hash, 0);
}
