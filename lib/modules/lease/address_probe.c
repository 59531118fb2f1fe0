/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Address conflict detection (after RFC 5227) for groups that need no quorum. Gossip can be silent
 * for many reasons, but a working owner answers ARP and ND, and its fence stops those answers when
 * its lease ends. Anybody can forge an answer, so it never restrains a candidate with a majority.
 * Engine thread only.
 */
#include "lib/modules/lease/lease_private.h"

/* Probes are broadcasts, so only a node that cannot reach a contender sends them this often. */
#define INTERVAL_NS       (200 * SL_MILLISECOND_NS)
/* Interval between the probes of any other owner, which serve only the duplicate-vip alarm. */
#define IDLE_INTERVAL_NS  (4 * SL_SECOND_NS)
/* Consecutive unanswered probes after which the addresses are free (RFC 5227's PROBE_NUM). */
#define MISSES_TO_FREE    3
/* The same once a host has answered, so that packet loss does not displace a working owner. */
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
#define ANSWERS_TO_STOP_ESTABLISHED 9u
#define NEW_OWNER_NS                (1500 * SL_MILLISECOND_NS)
/*
 * Additional answers for the owner with the lower MAC address. It too must stop eventually, because
 * the other never will if it has a majority.
 */
#define ANSWERS_FOR_LOWER_MAC       4u

/* The impairments that a lack of gossip cannot explain. */
#define OWN_FAULTS \
    (1u << SL_OWNER_NO_GATEWAY | 1u << SL_OWNER_NOT_ASSIGNED | 1u << SL_OWNER_DEGRADED)

void sl_ownership_set_prober(struct sl_engine *e, uint32_t group, struct sl_address_prober prober)
{
    e->lease->groups[group].probe.prober = prober;
}

/*
 * Return the time to wait for an answer. MISSES_TO_FREE waits fit in the fifth of a lease between
 * the closing of a hung owner's fence and the expiry of its votes, so they delay no takeover.
 */
static uint64_t answer_wait_ns(const struct sl_lease *lease)
{
    return SL_MIN(lease->duration_ns / 20, INTERVAL_NS / 4);
}

static void publish_other_mac(struct sl_group *group, uint64_t mac)
{
    __atomic_store_n(&group->report.other_mac, mac, __ATOMIC_RELAXED);
}

void sl_address_probe_reset(struct sl_group *group)
{
    struct sl_address_probe *p = &group->probe;
    p->state = SL_ADDRESS_PROBE_OFF;
    p->answer = (struct sl_address_answer){.mac = 0};
    p->answers = p->misses = 0;
    p->has_heard_rival = false;
    p->accepted_faults = group->blockers;
    publish_other_mac(group, 0);
}

void sl_address_probe_assume_free(const struct sl_lease *lease, struct sl_group *group)
{
    group->probe.free_until_ns = lease->now_ns + 2 * INTERVAL_NS;
}

bool sl_address_probe_is_free(const struct sl_lease *lease, const struct sl_group *group)
{
    return group->probe.prober.send == NULL || lease->now_ns < group->probe.free_until_ns;
}

static void handle_answer(struct sl_group *group)
{
    struct sl_address_probe *p = &group->probe;
    p->misses = 0;
    p->free_until_ns = 0;
    p->has_heard_rival |= p->may_have_unseen_owner;
    if (++p->answers >= ANSWERS_TO_REPORT)
        publish_other_mac(group, p->answer.mac);
}

static void handle_miss(struct sl_engine *e, struct sl_group *group)
{
    struct sl_address_probe *p = &group->probe;
    /* The other owner has stopped, but clients may still have its MAC address. */
    if (p->has_heard_rival)
        sl_group_announce(e, group);
    if (++p->misses < (p->answers > 0 ? MISSES_TO_FORGET : MISSES_TO_FREE))
        return;
    p->answers = 0;
    publish_other_mac(group, 0);
    if (group->state != SL_GROUP_OWNER)
        sl_address_probe_assume_free(e->lease, group);
}

void sl_address_probe_collect(struct sl_engine *e, struct sl_group *group,
                              const struct sl_contention *contention)
{
    const struct sl_lease *lease = e->lease;
    struct sl_address_probe *p = &group->probe;
    p->accepted_faults &= group->blockers;
    p->may_have_unseen_owner = group->config->quorum == SL_QUORUM_OPTIONAL &&
                               contention->has_lost_contact && contention->owner_id == 0;
    if (p->state != SL_ADDRESS_PROBE_SENT || lease->now_ns < p->collect_ns)
        return;
    if (!p->prober.collect(p->prober.context, sl_lease_group_index(lease, group), &p->answer)) {
        p->collect_ns = lease->now_ns + SL_MIN(lease->step_ns, answer_wait_ns(lease));
        return;
    }
    p->state = SL_ADDRESS_PROBE_COLLECTED;
    if (p->answer.mac != 0)
        handle_answer(group);
    else
        handle_miss(e, group);
}

/*
 * Return when this node should begin to probe. A standby needs the result just when the owner that
 * it knows from lease records expires. An owner lets one that started with it add the addresses.
 */
static uint64_t start_ns(const struct sl_lease *lease, const struct sl_group *group,
                         const struct sl_votes *votes, const struct sl_contention *contention)
{
    if (group->state == SL_GROUP_OWNER)
        return group->report.since_ns + answer_wait_ns(lease);
    if (group->state == SL_GROUP_INELIGIBLE || group->config->quorum == SL_QUORUM_REQUIRED)
        return SL_LEASE_NEVER;
    const uint64_t owned_until_ns = SL_MAX(votes->contender_ns, contention->owner_ns);
    return SL_MAX(owned_until_ns, group->listen_ns) - MISSES_TO_FREE * answer_wait_ns(lease);
}

static uint64_t interval_ns(const struct sl_group *group)
{
    const struct sl_address_probe *p = &group->probe;
    if (p->answers > 0)
        return p->misses > 0 ? INTERVAL_NS / 2 : INTERVAL_NS;
    if (group->state == SL_GROUP_OWNER)
        return p->may_have_unseen_owner ? INTERVAL_NS : IDLE_INTERVAL_NS;
    return p->misses < MISSES_TO_FREE ? 0 : INTERVAL_NS;
}

uint64_t sl_address_probe_send(const struct sl_lease *lease, struct sl_group *group,
                               const struct sl_votes *votes, const struct sl_contention *contention)
{
    struct sl_address_probe *p = &group->probe;
    if (p->prober.send == NULL)
        return SL_LEASE_NEVER;
    const uint64_t first_ns = start_ns(lease, group, votes, contention);
    if (lease->now_ns < first_ns) {
        sl_address_probe_reset(group);
        return first_ns;
    }
    if (p->state == SL_ADDRESS_PROBE_SENT)
        return p->collect_ns;
    const bool is_first = p->state == SL_ADDRESS_PROBE_OFF;
    const uint64_t next_ns = p->sent_ns + interval_ns(group);
    if (!is_first && lease->now_ns < next_ns)
        return next_ns;
    p->prober.send(p->prober.context, sl_lease_group_index(lease, group), is_first);
    p->state = SL_ADDRESS_PROBE_SENT;
    p->sent_ns = lease->now_ns;
    p->collect_ns = lease->now_ns + answer_wait_ns(lease);
    return p->collect_ns;
}

bool sl_address_probe_must_stop(const struct sl_lease *lease, const struct sl_group *group)
{
    const struct sl_address_probe *p = &group->probe;
    const bool is_new = lease->now_ns - group->report.since_ns < NEW_OWNER_NS;
    const uint32_t limit = (is_new ? ANSWERS_TO_STOP_NEW : ANSWERS_TO_STOP_ESTABLISHED) +
                           (p->answer.own_mac < p->answer.mac ? ANSWERS_FOR_LOWER_MAC : 0);
    /*
     * An elected owner that is one of two voters has kept its own vote ever since. Whoever answers
     * is therefore either not a candidate, or one that was not elected and will stop.
     */
    const bool has_precedence = group->was_elected && lease->is_voter && lease->voter_count == 2;
    const bool has_lost_conflict = !has_precedence && p->answer.mac != 0 && p->answers >= limit;
    /*
     * An impaired owner still answers ARP, which would keep a working standby waiting. It makes way
     * only for a fault that arose while it served, so that a shared fault moves the group once.
     */
    const bool has_new_fault = (group->blockers & OWN_FAULTS & ~p->accepted_faults) != 0;
    return p->may_have_unseen_owner &&
           (has_lost_conflict || (has_new_fault && p->answer.is_awaited));
}
