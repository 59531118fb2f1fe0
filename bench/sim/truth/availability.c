/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/availability.h"

#include <sys/param.h>

#include "bench/sim/world/world.h"

/* Round trips allowed for a failover: staggered attempts, and a retry after a split vote. */
#define FAILOVER_ROUND_TRIPS 24

/* Time allowed for address probes to find that an owner has stopped, and to end a conflict. */
#define PROBE_TAKEOVER_NS (1500 * SL_MILLISECOND_NS)
#define PROBE_CONFLICT_NS (4000 * SL_MILLISECOND_NS)

/* The 5 s of sl_group_set_blocker(), by a clock that is 10% fast, less one sample. */
#define APART_NS (4500 * SL_MILLISECOND_NS - SIM_SAMPLE_NS)

/* One group at the current time. */
struct group {
    struct sim_world *world;
    const struct sl_group_config *config;
    struct sim_vip_client *client;
    uint32_t index;
};

static const struct sim_node *candidate(const struct group *g, uint32_t i)
{
    return &g->world->nodes[g->world->scenario->owners.candidates[g->index][i]];
}

static bool is_running_normally(const struct sim_node *node)
{
    if (node->state != SIM_NODE_UP || node->is_starved || node->ring < SIM_RING_MAX)
        return false;
    if (node->is_misadvertised || sim_is_recently_revoked(node->world, node->number))
        return false;
    return sl_word_is_live(node->word) && node->joined_ns != SIM_NEVER;
}

static bool has_settled(const struct sim_node *node)
{
    const uint64_t now_ns = node->world->now_ns;
    /* Allow for a clock that is 10% slow. */
    return is_running_normally(node) && now_ns >= node->clog_until_ns &&
           now_ns - node->started_ns > SL_FAILOVER_LEASE_NS_MAX / 9 * 10;
}

static const struct sim_path *path(const struct sim_node *from, const struct sim_node *to)
{
    return sim_path_between_nodes(&from->world->network.segments, from->number, to->number);
}

static uint64_t round_trip_ns(const struct sim_node *a, const struct sim_node *b)
{
    return path(a, b)->delay_ns + path(a, b)->jitter_ns + path(b, a)->delay_ns +
           path(b, a)->jitter_ns;
}

/* Other invariants limit how long a node may take to learn the address of a new generation. */
static bool knows_address(const struct sim_node *viewer, const struct sim_node *member)
{
    const uint64_t id = viewer->world->directory.entries[member->number].id;
    return viewer->engine != NULL &&
           sl_word_generation(sl_view_word(sl_engine_view(viewer->engine), id)) ==
               sl_word_generation(member->word);
}

static uint32_t failed_planes(const struct sim_node *a, const struct sim_node *b)
{
    return a->unplugged | b->unplugged | path(a, b)->blocked | path(b, a)->blocked;
}

/* Return true if two running nodes have a lossless path that is short enough for the lease. */
static bool are_connected(const struct sim_node *a, const struct sim_node *b)
{
    const struct sim_world *world = a->world;
    if (a == b)
        return true;
    const bool is_dual = sim_selector_has_node(&world->scenario->planes, a->number) &&
                         sim_selector_has_node(&world->scenario->planes, b->number);
    if (((is_dual ? 3u : 1u) & ~failed_planes(a, b)) == 0 || !knows_address(a, b) ||
        !knows_address(b, a))
        return false;
    return sim_path_is_healthy(&world->network, a->number, b->number) &&
           round_trip_ns(a, b) <= sim_lease_duration_ns(world) / 4;
}

bool sim_nodes_work_together(const struct sim_node *a, const struct sim_node *b)
{
    const uint64_t now_ns = a->world->now_ns;
    return is_running_normally(a) && is_running_normally(b) && now_ns >= a->clog_until_ns &&
           now_ns >= b->clog_until_ns && are_connected(a, b);
}

static bool reaches_quorum(const struct group *g, uint32_t index)
{
    const struct sim_node *node = candidate(g, index);
    const struct sim_owners *owners = &node->world->scenario->owners;
    uint32_t count = 0;
    for (uint32_t i = 0; i < owners->lists[0].count; i++) {
        const struct sim_node *voter = &node->world->nodes[owners->voters[0][i]];
        count += has_settled(voter) && are_connected(node, voter) &&
                 sim_lists_would_vote(voter, g->index, index);
    }
    return count > owners->lists[0].count / 2;
}

/* Even without a quorum, a candidate does not serve against the lists of the voters. */
static bool is_refused(const struct group *g, uint32_t index)
{
    const struct sim_owners *owners = &g->world->scenario->owners;
    bool has_refusal = false;
    for (uint32_t i = 0; i < owners->lists[0].count; i++) {
        const struct sim_node *voter = &g->world->nodes[owners->voters[0][i]];
        has_refusal |=
            voter->state != SIM_NODE_DOWN && !sim_lists_would_vote(voter, g->index, index);
    }
    return has_refusal && !reaches_quorum(g, index);
}

static bool drops_ip(const struct sim_node *node)
{
    return node->world->now_ns < node->leases.fault_until_ns[SIM_FAULT_IP];
}

static bool answers_probes(const struct group *g, uint32_t i)
{
    return sim_fences_is_serving(g->world, g->index, i) && !drops_ip(candidate(g, i));
}

static bool hear_each_others_arp(const struct sim_node *a, const struct sim_node *b)
{
    return sim_hosts_exchange_arp(a, b) &&
           sim_path_is_healthy(&a->world->network, a->number, b->number);
}

static bool has_two_owners(const struct group *g)
{
    uint32_t owners = 0;
    for (uint32_t i = 0; i < g->config->candidate_count; i++)
        owners += sim_fences_is_serving(g->world, g->index, i);
    return owners > 1;
}

/* Return true if no majority excludes the node, as in a pair. */
static bool has_veto(const struct sim_node *node)
{
    const struct sim_owners *owners = &node->world->scenario->owners;
    uint32_t others = 0;
    for (uint32_t i = 0; i < owners->lists[0].count; i++)
        others += owners->voters[0][i] != node->number;
    return others <= owners->lists[0].count / 2;
}

/* Return true if a firewall keeps the rival from both `node` and a majority. */
static bool is_gossip_filtered(const struct sim_node *node, const struct sim_node *rival)
{
    const bool is_blocked = path(node, rival)->blocked != 0 || path(rival, node)->blocked != 0;
    return rival->world->now_ns < rival->leases.fault_until_ns[SIM_FAULT_FIREWALL] ||
           (is_blocked && !are_connected(node, rival) && has_veto(node));
}

static bool lacks_gateway(const struct sim_node *node)
{
    return (node->leases.blockers & 1u << SL_GROUP_BLOCKER_NO_GATEWAY) != 0;
}

/*
 * Record whether candidate `i` has lost its tracked address apart from the other candidates: it has
 * had contact with one since, or they had all left or been out of reach for long before.
 */
static void track_gateway_loss(const struct group *g, uint32_t i)
{
    const struct sim_node *node = candidate(g, i);
    bool has_contact = false, have_others_left = true;
    for (uint32_t k = 0; k < g->config->candidate_count; k++) {
        has_contact |= k != i && sim_nodes_work_together(node, candidate(g, k));
        have_others_left &= k == i || sl_word_status(candidate(g, k)->word) == SL_LEFT;
    }
    if (has_contact)
        g->client->contact_ns[i] = g->world->now_ns;
    bool *is_apart = &g->client->lost_gateway_apart[i];
    if (lacks_gateway(node))
        *is_apart |= has_contact;
    else
        *is_apart = have_others_left || g->world->now_ns > g->client->contact_ns[i] + APART_NS;
}

/* Return true if candidate `i` has just started, by a clock that is 10% fast, or may be deaf. */
static bool needs_majority(const struct group *g, uint32_t i)
{
    const struct sim_node *node = candidate(g, i);
    return g->world->now_ns - node->started_ns < SL_FAILOVER_LEASE_NS_MAX / 11 * 10 ||
           (lacks_gateway(node) && !g->client->lost_gateway_apart[i]);
}

/* Return true if candidate `i` may serve without being able to coordinate with `node`. */
static bool may_split_brain(const struct group *g, const struct sim_node *node, uint32_t i)
{
    const struct sim_node *rival = candidate(g, i);
    if (rival->frozen_at_ns != 0)
        return true;
    if (g->config->quorum == SL_QUORUM_REQUIRED)
        return false;
    /* Behind a firewall, only its probes tell a standby that the owner has failed. */
    if (is_gossip_filtered(node, rival) && !answers_probes(g, i) &&
        g->world->now_ns < g->client->answered_ns[i] + PROBE_TAKEOVER_NS)
        return true;
    if (rival->state != SIM_NODE_UP)
        return false;
    if (has_veto(node) && needs_majority(g, i))
        return false;
    /* A host that drops all IP must not keep another from starting. VIP_UNIQUE limits the rest. */
    if (drops_ip(rival) && hear_each_others_arp(node, rival))
        return has_two_owners(g);
    if (is_gossip_filtered(node, rival) && hear_each_others_arp(node, rival))
        return answers_probes(g, i);
    /* A node can see that it has lost carrier, so that outage is no excuse. */
    const uint64_t carrier_ns = rival->leases.fault_until_ns[SIM_FAULT_CARRIER];
    if (g->world->now_ns < rival->clog_until_ns)
        return rival->clog_until_ns != carrier_ns + SIM_ARP_RETRY_NS;
    return !is_running_normally(rival) || !are_connected(node, rival);
}

/* An elected owner without its tracked address can hand over only to a node that it reaches. */
static bool cannot_hand_over(const struct group *g, uint32_t i, const struct sim_node *to)
{
    const struct sim_node *owner = candidate(g, i);
    return sim_fences_is_serving(g->world, g->index, i) && lacks_gateway(owner) &&
           reaches_quorum(g, i) && !are_connected(owner, to);
}

/* Return true if the candidate is eligible and works. Hold-downs are deliberately ignored. */
static bool is_able_to_serve(const struct group *g, uint32_t index)
{
    const struct sim_node *node = candidate(g, index);
    if (!sim_lists_is_active(g->world, g->index, index) || !has_settled(node) ||
        !sim_leases_has_recovered(node) || sl_engine_stats(node->engine)->unreachable != 0)
        return false;
    if (sl_engine_is_leaving(node->engine) ||
        node->leases.planned.operation != SIM_OPERATION_NONE ||
        sl_service_get_state(node->engine, sl_engine_self_id(node->engine)) != SL_SERVICE_SERVING)
        return false;
    for (uint32_t i = 0; i < g->config->candidate_count; i++) {
        const uint32_t planes = g->world->scenario->owners.planes[g->index];
        if (may_split_brain(g, node, i) || cannot_hand_over(g, i, node) ||
            (failed_planes(node, candidate(g, i)) & planes) != 0)
            return false;
    }
    return g->config->quorum == SL_QUORUM_OPTIONAL ? !is_refused(g, index)
                                                   : reaches_quorum(g, index);
}

static uint64_t failover_timeout_ns(const struct sim_node *node)
{
    const struct sim_world *world = node->world;
    const struct sim_owners *owners = &world->scenario->owners;
    uint64_t rtt_ns = 0;
    for (uint32_t i = 0; i < owners->lists[0].count; i++)
        rtt_ns = MAX(rtt_ns, round_trip_ns(node, &world->nodes[owners->voters[0][i]]));
    return 2 * sim_lease_duration_ns(world) + FAILOVER_ROUND_TRIPS * rtt_ns + 2 * SIM_SAMPLE_NS;
}

/* Return true if preemption, a request, or a change may take the group from a working owner. */
static bool may_be_moved(const struct group *g, uint32_t owner)
{
    for (uint32_t i = 0; i < g->config->candidate_count; i++) {
        if (i != owner && candidate(g, i)->leases.invited_until_ns > g->world->now_ns)
            return true;
    }
    const bool has_lists = g->world->scenario->owners.files[g->index].count > 0;
    const uint64_t moved_ns = g->world->fences.groups[g->index].moved_ns;
    return (g->config->preempt_delay_ns != 0 && (owner != 0 || has_lists)) ||
           (moved_ns != 0 && moved_ns + SIM_SAMPLE_NS >= g->world->now_ns) ||
           !(sim_lists_listed(candidate(g, owner), g->index) >> owner & 1);
}

static void check_candidate(const struct group *g, uint32_t i, bool serves_client)
{
    struct sim_world *world = g->world;
    struct sim_vip_client *client = g->client;
    const struct sim_node *node = candidate(g, i);
    const bool is_able = is_able_to_serve(g, i);
    /*
     * A second owner that stops while it is cut off leaves the client to the periodic announcement.
     */
    const bool has_stale_arp = sim_fences_is_serving(world, g->index, i) &&
                               !sim_fences_is_serving(world, g->index, client->target);
    const bool is_cut_off = !is_able || !has_settled(candidate(g, client->target));
    client->awaits_announcement[i] =
        has_stale_arp && (is_cut_off || client->awaits_announcement[i]);
    if (is_able && client->awaits_announcement[i])
        client->awaited_ns = world->now_ns;
    if (!is_able || client->awaits_announcement[i]) {
        client->unable_ns[i] = client->unsteady_ns[i] = world->now_ns;
        return;
    }
    const uint64_t overdue_ns = world->now_ns - failover_timeout_ns(node);
    if (client->unable_ns[i] < overdue_ns &&
        SL_MAX(client->served_ns, client->awaited_ns) < overdue_ns)
        sim_record_vip_violation(&world->invariants, SIM_RULE_VIP_SERVED,
                                 sim_world_elapsed_ns(world), g->config->name, node->number);
    const bool is_exempt = may_be_moved(g, i) || world->replayed_ns > overdue_ns;
    const bool is_steady = serves_client && !client->was_interrupted;
    if (!is_steady && !is_exempt && client->unsteady_ns[i] < overdue_ns)
        sim_record_vip_violation(&world->invariants, SIM_RULE_VIP_STEADY,
                                 sim_world_elapsed_ns(world), g->config->name, node->number);
    if (!is_steady || is_exempt)
        client->unsteady_ns[i] = world->now_ns;
}

static bool is_running_owner(const struct group *g, uint32_t i)
{
    return sim_fences_is_serving(g->world, g->index, i) && candidate(g, i)->state == SIM_NODE_UP &&
           !candidate(g, i)->is_starved;
}

static bool has_audible_conflict(const struct group *g)
{
    for (uint32_t i = 0; i < g->config->candidate_count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (is_running_owner(g, i) && is_running_owner(g, k) &&
                hear_each_others_arp(candidate(g, i), candidate(g, k)) &&
                !(drops_ip(candidate(g, i)) && drops_ip(candidate(g, k))))
                return true;
        }
    }
    return false;
}

static void check_conflict(const struct group *g)
{
    struct sim_world *world = g->world;
    const uint64_t timeout_ns = 2 * sim_lease_duration_ns(world) + PROBE_CONFLICT_NS;
    if (!has_audible_conflict(g))
        g->client->undisputed_ns = world->now_ns;
    else if (world->now_ns > g->client->undisputed_ns + timeout_ns)
        sim_record_vip_conflict(&world->invariants, sim_world_elapsed_ns(world), g->config->name);
}

void sim_availability_check(struct sim_world *world)
{
    const struct sim_owners *owners = &world->scenario->owners;
    /* Nodes with different voter lists need not have a quorum, and an adversary can deny one. */
    if (owners->list_count != 1 || world->scenario->has_adversary)
        return;
    for (uint32_t index = 0; index < owners->group_count; index++) {
        const struct group g = {world, &owners->groups[index], &world->fences.groups[index].client,
                                index};
        const bool is_served = sim_vip_client_send_request(world, index);
        for (uint32_t i = 0; i < g.config->candidate_count; i++) {
            if (answers_probes(&g, i))
                g.client->answered_ns[i] = world->now_ns;
            track_gateway_loss(&g, i);
        }
        check_conflict(&g);
        for (uint32_t i = 0; i < g.config->candidate_count; i++)
            check_candidate(&g, i, is_served && g.client->target == i);
        g.client->was_interrupted = false;
    }
}
