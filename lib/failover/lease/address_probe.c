/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides when to probe a group's addresses, and what the answers mean (README.md, "Address
 * probes"). Only echo replies show that a host serves, because a kernel or a switch can answer ARP
 * for one that does not. Any host on the link can reply, so that never restrains a candidate with a
 * majority. Engine thread only.
 */
#include "lib/failover/lease/lease_private.h"

/* Probes can be broadcasts, so only a node that cannot reach a contender sends them this often. */
#define INTERVAL_NS       (200 * SL_MILLISECOND_NS)
/* Interval between the probes that serve only the duplicate-vip and vip-unanswered alarms. */
#define IDLE_INTERVAL_NS  (4 * SL_SECOND_NS)
/* Consecutive unanswered probes after which the addresses are free (RFC 5227's PROBE_NUM). */
#define MISSES_TO_FREE    3
/*
 * The same once a host has answered, so that packet loss does not displace a working owner. They
 * take longer than a second, because firewalls often allow only one ping per second.
 */
#define MISSES_TO_FORGET  6
/* Answers after which a host is reported. The first may be a late packet of the previous owner. */
#define ANSWERS_TO_REPORT 2

/*
 * Answers after which an owner stops. The minimum lets the other owner notice the conflict too,
 * because it has to announce the address again. An owner that has served for NEW_OWNER_NS waits
 * longer: if a partition has healed, lease records may need another ARP request, 1 s later, and
 * they should settle the conflict.
 */
#define ANSWERS_TO_STOP_NEW         2u
#define ANSWERS_TO_STOP_ESTABLISHED 7u
#define NEW_OWNER_NS                (1500 * SL_MILLISECOND_NS)
/*
 * Additional answers for the owner with the lower MAC address. It too must stop eventually, because
 * the other never will if it has a majority. They take longer than SLOW_INTERVAL_NS, by which the
 * two may notice the conflict apart, or both could stop at once.
 */
#define ANSWERS_FOR_LOWER_MAC       6u

/*
 * While a contender shows no sign of life, an owner's interval is this fraction of the silence, up
 * to SLOW_INTERVAL_NS. That limit lets it notice an established rival before the rival stops.
 */
#define SLOWDOWN_DIVISOR 16
#define SLOW_INTERVAL_NS SL_SECOND_NS

/* Minimum time between announcements in response to a rival. Each is a burst that lasts as long. */
#define ANNOUNCE_INTERVAL_NS SL_SECOND_NS
/* Interval between the periodic announcements of the host. */
#define PERIOD_NS            (4 * SL_SECOND_NS)
/* A standby repeats an unanswered idle probe after this time, until it raises the alarm. */
#define RETRY_INTERVAL_NS    SL_SECOND_NS

void sl_ownership_set_prober(struct sl_engine *e, uint32_t group, struct sl_address_prober prober)
{
    e->lease->groups[group].probe.prober = prober;
}

/*
 * An owner that has only just lost a contender is quiet, because that one may be taking over. If
 * the silence lasts, this node may be deaf, and each announcement may draw the clients away from a
 * working owner. So it announces only in periods 2, 4, 8, and so on, or never if its tracked
 * address is silent too.
 */
bool sl_ownership_should_keep_quiet(const struct sl_engine *e, uint32_t index)
{
    const struct sl_group *group = &e->lease->groups[index];
    const uint64_t period = (e->lease->now_ns - group->probe.silent_since_ns) / PERIOD_NS + 1;
    const bool is_due = period > 1 && __builtin_popcountll(period) == 1;
    return group->probe.may_have_unseen_owner &&
           (!is_due || sl_tracking_hears_nobody(e->lease, group));
}

bool sl_ownership_is_unanswered(const struct sl_engine *e, uint32_t group)
{
    return __atomic_load_n(&e->lease->groups[group].probe.is_unanswered, __ATOMIC_RELAXED);
}

/*
 * Return the time to wait for an answer. MISSES_TO_FREE waits fit in the fifth of a lease between
 * the closing of a hung owner's fence and the expiry of its votes, so they delay no takeover.
 */
static uint64_t answer_wait_ns(const struct sl_lease *lease)
{
    return SL_MIN(lease->duration_ns / 20, INTERVAL_NS / 4);
}

void sl_address_probe_reset(struct sl_group *group)
{
    struct sl_address_probe *p = &group->probe;
    p->state = SL_ADDRESS_PROBE_OFF;
    p->answer = (struct sl_address_answer){.mac = 0};
    p->claims = p->replies = (struct sl_probe_tally){.hits = 0};
    p->rival_claims = 0;
    p->has_repeated_event = false;
    __atomic_store_n(&p->is_unanswered, false, __ATOMIC_RELAXED);
    __atomic_store_n(&group->report.other_mac, 0, __ATOMIC_RELAXED);
}

void sl_address_probe_assume_free(const struct sl_lease *lease, struct sl_group *group)
{
    group->probe.free_until_ns = lease->now_ns + 2 * INTERVAL_NS;
}

bool sl_address_probe_is_free(const struct sl_lease *lease, const struct sl_group *group)
{
    return group->probe.prober.send == NULL || lease->now_ns < group->probe.free_until_ns;
}

/* ---- Answers ---- */

static void count_result(struct sl_probe_tally *tally, bool is_hit)
{
    tally->misses = is_hit ? 0 : tally->misses + (tally->misses < MISSES_TO_FORGET);
    tally->hits = tally->misses == MISSES_TO_FORGET ? 0 : tally->hits + is_hit;
}

static void report_other_host(struct sl_group *group, const struct sl_probe_tally *tally)
{
    const uint64_t mac = group->probe.answer.mac;
    if (tally->hits == 0 || (tally->hits >= ANSWERS_TO_REPORT && mac != 0))
        __atomic_store_n(&group->report.other_mac, tally->hits == 0 ? 0 : mac, __ATOMIC_RELAXED);
}

static void handle_answer_as_standby(struct sl_address_probe *p, bool has_owner)
{
    if (!has_owner || p->answer.echo == SL_ADDRESS_ECHO_SKIPPED)
        p->replies.misses = 0;
    __atomic_store_n(&p->is_unanswered, p->replies.misses == MISSES_TO_FORGET, __ATOMIC_RELAXED);
}

static void handle_answer_as_successor(const struct sl_lease *lease, struct sl_group *group)
{
    struct sl_address_probe *p = &group->probe;
    report_other_host(group, &p->replies);
    if (p->replies.hits == 0 && p->replies.misses >= MISSES_TO_FREE)
        sl_address_probe_assume_free(lease, group);
}

/*
 * Win back the clients that a rival may have drawn, once it has stopped. Do not wait for a deaf
 * one, which serves nobody and never learns that it should stop. It keeps drawing clients, so that
 * case emits no event. If its ASKs do not arrive either, it shows only by single claims, which are
 * its announcements, and only the first of those emits one.
 */
static void handle_answer_as_owner(struct sl_engine *e, struct sl_group *group, bool is_rival_deaf)
{
    struct sl_address_probe *p = &group->probe;
    report_other_host(group, &p->claims);
    group->tracking.was_alone &= group->report.other_mac == 0;
    /* A host is pinged only by the probe after its first claim. */
    const bool is_rival_useless = is_rival_deaf && p->rival_claims > 0 && p->replies.hits == 0;
    p->rival_claims += p->may_have_unseen_owner && p->answer.mac != 0;
    p->has_repeated_event &= p->may_have_unseen_owner;
    const bool has_rival_stopped = p->claims.misses >= MISSES_TO_FREE;
    if (p->rival_claims == 0 || !(has_rival_stopped || is_rival_useless) ||
        e->lease->now_ns < p->next_announcement_ns)
        return;
    p->next_announcement_ns = e->lease->now_ns + ANNOUNCE_INTERVAL_NS;
    if (is_rival_deaf || (p->rival_claims == 1 && p->has_repeated_event)) {
        sl_group_announce(e, group);
        return;
    }
    p->has_repeated_event = true;
    sl_group_reemit_acquired(e, group);
}

void sl_address_probe_collect(struct sl_engine *e, struct sl_group *group,
                              const struct sl_contention *contention)
{
    const struct sl_lease *lease = e->lease;
    struct sl_address_probe *p = &group->probe;
    p->may_have_unseen_owner = group->config->quorum == SL_QUORUM_OPTIONAL &&
                               contention->has_lost_contact && contention->owner_id == 0;
    if (p->goal != SL_GOAL_FIND_RIVAL || !p->may_have_unseen_owner || p->claims.hits > 0)
        p->silent_since_ns = lease->now_ns;
    if (p->state != SL_ADDRESS_PROBE_SENT || lease->now_ns < p->collect_ns)
        return;
    if (!p->prober.collect(p->prober.context, sl_lease_group_index(lease, group), &p->answer)) {
        p->collect_ns = lease->now_ns + SL_MIN(lease->step_ns, answer_wait_ns(lease));
        return;
    }
    p->state = SL_ADDRESS_PROBE_COLLECTED;
    count_result(&p->claims, p->answer.mac != 0);
    count_result(&p->replies, p->answer.echo == SL_ADDRESS_ECHO_COMPLETE);
    if (p->goal != SL_GOAL_WATCH_OWNER && p->replies.misses == 0)
        p->free_until_ns = 0;
    if (p->goal == SL_GOAL_FIND_RIVAL)
        handle_answer_as_owner(e, group, contention->has_deaf_contender);
    else if (p->goal == SL_GOAL_TAKE_OVER)
        handle_answer_as_successor(lease, group);
    else
        handle_answer_as_standby(p, group->report.owner_id != 0);
}

bool sl_address_probe_must_stop(const struct sl_lease *lease, const struct sl_group *group)
{
    const struct sl_address_probe *p = &group->probe;
    const bool is_new = lease->now_ns - group->report.since_ns < NEW_OWNER_NS;
    const uint32_t limit = (is_new ? ANSWERS_TO_STOP_NEW : ANSWERS_TO_STOP_ESTABLISHED) +
                           (p->answer.own_mac < p->answer.mac ? ANSWERS_FOR_LOWER_MAC : 0);
    return p->may_have_unseen_owner && p->answer.mac != 0 && p->replies.misses == 0 &&
           p->replies.hits >= limit;
}

/* ---- Schedule ---- */

static uint64_t interval_ns(const struct sl_address_probe *p)
{
    if (p->goal == SL_GOAL_WATCH_OWNER)
        return p->replies.misses > 0 && !p->is_unanswered ? RETRY_INTERVAL_NS : IDLE_INTERVAL_NS;
    if (p->goal == SL_GOAL_TAKE_OVER)
        return p->replies.hits == 0 && p->replies.misses < MISSES_TO_FREE ? 0 : INTERVAL_NS;
    if (p->claims.hits > 0)
        return p->claims.misses > 0 ? INTERVAL_NS / 2 : INTERVAL_NS;
    if (!p->may_have_unseen_owner)
        return IDLE_INTERVAL_NS;
    const uint64_t silence_ns = p->sent_ns - SL_MIN(p->silent_since_ns, p->sent_ns);
    return SL_MIN(SL_MAX(silence_ns / SLOWDOWN_DIVISOR, INTERVAL_NS), SLOW_INTERVAL_NS);
}

/* Send a probe if one is due, and return when the next step is. */
static uint64_t probe_for_goal(const struct sl_lease *lease, struct sl_group *group,
                               enum sl_address_probe_goal goal)
{
    struct sl_address_probe *p = &group->probe;
    if (goal != p->goal)
        sl_address_probe_reset(group);
    p->goal = goal;
    if (p->state == SL_ADDRESS_PROBE_SENT)
        return p->collect_ns;
    const bool is_first = p->state == SL_ADDRESS_PROBE_OFF;
    const uint64_t next_ns = p->sent_ns + interval_ns(p);
    if (!is_first && lease->now_ns < next_ns)
        return next_ns;
    p->prober.send(p->prober.context, sl_lease_group_index(lease, group), is_first);
    p->state = SL_ADDRESS_PROBE_SENT;
    p->sent_ns = lease->now_ns;
    p->collect_ns = lease->now_ns + answer_wait_ns(lease);
    return p->collect_ns;
}

uint64_t sl_address_probe_send(const struct sl_lease *lease, struct sl_group *group,
                               const struct sl_votes *votes, const struct sl_contention *contention)
{
    if (group->probe.prober.send == NULL)
        return SL_LEASE_NEVER;
    if (group->state == SL_GROUP_OWNER) {
        /* Let an owner that started at the same time add the addresses. */
        const uint64_t first_ns = group->report.since_ns + answer_wait_ns(lease);
        return lease->now_ns < first_ns ? first_ns
                                        : probe_for_goal(lease, group, SL_GOAL_FIND_RIVAL);
    }
    if (group->state == SL_GROUP_INELIGIBLE || group->config->quorum == SL_QUORUM_REQUIRED) {
        sl_address_probe_reset(group);
        return SL_LEASE_NEVER;
    }
    /*
     * Time the probes so that a standby has their result just when the owner that it knows from
     * lease records expires.
     */
    const uint64_t owned_until_ns = SL_MAX(votes->contender_ns, contention->owner_ns);
    const uint64_t takeover_ns =
        SL_MAX(owned_until_ns, group->listen_ns) - MISSES_TO_FREE * answer_wait_ns(lease);
    if (lease->now_ns >= takeover_ns)
        return probe_for_goal(lease, group, SL_GOAL_TAKE_OVER);
    const uint64_t next_ns = probe_for_goal(lease, group, SL_GOAL_WATCH_OWNER);
    return SL_MIN(next_ns, takeover_ns);
}
