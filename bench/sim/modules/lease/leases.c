/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/lease/leases.h"

#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/gossip/node/core.h"
#include "lib/host/command.h"
#include "lib/wire/lease_record.h"

#define RELOAD_TIMEOUT_NS   SL_SECOND_NS /* timeout of a configuration reload, as in starlingd */
#define REANNOUNCE_NS       (4 * SL_SECOND_NS) /* interval of gratuitous ARP, as in starlingd */
#define PINGS_PER_CLAIM     6                  /* as in starlingd */
/* Time allowed for a node to rely on a link after carrier returns. */
#define CARRIER_RECOVERY_NS (3 * SL_SECOND_NS / 2)

static const struct sl_check_config service_check = {
    .pid_file = "/run/service.pid", .interval_ns = SL_SECOND_NS, .rise = 2};

static bool has_fault(const struct sim_node *node, enum sim_host_fault fault)
{
    return node->world->now_ns < node->leases.fault_until_ns[fault];
}

/* ---- fences: which nodes serve each group ---- */

static const struct sim_node *candidate_node(const struct sim_world *world, uint32_t group,
                                             uint32_t candidate)
{
    return &world->nodes[world->scenario->owners.candidates[group][candidate]];
}

static uint32_t candidate_index(const struct sim_node *node, uint32_t group)
{
    uint32_t index = 0;
    while (candidate_node(node->world, group, index) != node)
        index++;
    return index;
}

static uint32_t count_candidates(const struct sim_world *world, uint32_t group)
{
    return world->scenario->owners.groups[group].candidate_count;
}

/*
 * Return the simulator time at which the candidate's fence closes and it stops serving the VIP.
 * Return 0 if the host is frozen, or if the fence closed before the last change of clock rate.
 */
static uint64_t fence_close_ns(const struct sim_world *world, uint32_t group, uint32_t candidate)
{
    const struct sim_node *node = candidate_node(world, group, candidate);
    const uint64_t until_ns = world->fences.groups[group].fences[candidate].until_ns;
    return node->frozen_at_ns != 0 || until_ns <= node->drift_at_ns
               ? 0
               : sim_node_to_world_ns(node, until_ns);
}

static void update_group_stats(struct sim_world *world, uint32_t group)
{
    struct sim_group_ownership *ownership = &world->fences.groups[group];
    uint64_t *longest_ns = &world->metrics.values[SIM_METRIC_two_owners_max];
    uint64_t last_ns = 0, second_ns = 0;
    for (uint32_t i = 0; i < count_candidates(world, group); i++) {
        uint64_t at_ns = ownership->fences[i].is_crashed ? 0 : fence_close_ns(world, group, i);
        at_ns = SL_MIN(at_ns, world->now_ns);
        if (at_ns > second_ns)
            second_ns = SL_MIN(at_ns, last_ns);
        last_ns = SL_MAX(at_ns, last_ns);
    }
    if (last_ns > ownership->served_ns)
        ownership->served_ns = last_ns;
    if (second_ns > ownership->seen_ns)
        ownership->twice_ns += second_ns - ownership->seen_ns;
    *longest_ns = SL_MAX(ownership->twice_ns, *longest_ns);
    if (second_ns < world->now_ns)
        ownership->twice_ns = 0;
    ownership->seen_ns = world->now_ns;
}

void sim_fences_update_stats(struct sim_world *world)
{
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++)
        update_group_stats(world, group);
}

bool sim_fences_is_serving(const struct sim_world *world, uint32_t group, uint32_t candidate)
{
    return !world->fences.groups[group].fences[candidate].is_crashed &&
           fence_close_ns(world, group, candidate) > world->now_ns;
}

/*
 * Return true if the candidate holds a lease that counts for the single-owner invariant. Leases
 * requested before a VM freeze are exempt, because the host cannot tell that they expired.
 */
static bool has_nonexempt_lease(const struct sim_world *world, uint32_t group, uint32_t candidate)
{
    return fence_close_ns(world, group, candidate) > world->now_ns &&
           world->fences.groups[group].fences[candidate].until_ns >
               candidate_node(world, group, candidate)->leases.exempt_until_ns;
}

static void check_single_owner(struct sim_world *world, uint32_t group, uint32_t candidate)
{
    const struct sl_group_config *config = &world->scenario->owners.groups[group];
    if (config->quorum != SL_QUORUM_REQUIRED || !has_nonexempt_lease(world, group, candidate))
        return;
    for (uint32_t i = 0; i < config->candidate_count; i++) {
        if (i != candidate)
            sim_check_one_owner(&world->invariants, sim_world_elapsed_ns(world), config->name,
                                candidate_node(world, group, candidate)->number,
                                candidate_node(world, group, i)->number,
                                has_nonexempt_lease(world, group, i));
    }
}

/* Terms follow the wall clocks of the candidates. */
static void compare_wall_clocks(struct sim_world *world)
{
    const uint64_t allowed_us =
        (SL_FAILOVER_LEASE_NS_MAX - sim_lease_duration_ns(world)) / 10 * 9 / 1000;
    uint64_t lowest_us = UINT64_MAX, highest_us = 0;
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < count_candidates(world, group); i++) {
            const struct sim_node *node = candidate_node(world, group, i);
            if (node->state != SIM_NODE_UP && node->state != SIM_NODE_PAUSED)
                continue;
            const uint64_t wall_us = node->engine->wall_us + sim_node_now_ns(node) / 1000;
            lowest_us = SL_MIN(lowest_us, wall_us);
            highest_us = SL_MAX(highest_us, wall_us);
        }
    }
    world->fences.have_clocks_differed |= highest_us > lowest_us + allowed_us;
}

static void check_term(struct sim_node *node, uint32_t group)
{
    struct sim_world *world = node->world;
    struct sim_group_ownership *ownership = &world->fences.groups[group];
    const struct sl_group_config *config = &world->scenario->owners.groups[group];
    const uint64_t term = sl_ownership_term(node->engine, group);
    compare_wall_clocks(world);
    const bool may_be_forgotten =
        world->fences.have_clocks_differed && world->fences.voters_changed_ns >= ownership->term_ns;
    if (config->quorum == SL_QUORUM_REQUIRED && term <= ownership->term && !may_be_forgotten)
        sim_record_term_violation(&world->invariants, sim_world_elapsed_ns(world), config->name,
                                  node->number, term, ownership->term);
    ownership->term = term;
    ownership->term_ns = world->now_ns;
}

static bool reaches_client(const struct sim_node *node)
{
    return !has_fault(node, SIM_FAULT_CARRIER) && !has_fault(node, SIM_FAULT_GATEWAY) &&
           !has_fault(node, SIM_FAULT_IP);
}

/* A firewall spares ARP, and so does the wait for an ARP retry after carrier has returned. */
static bool passes_arp(const struct sim_node *node)
{
    const uint64_t now_ns = node->world->now_ns, *until_ns = node->leases.fault_until_ns;
    const bool is_clogged = now_ns >= node->clog_from_ns && now_ns < node->clog_until_ns;
    const bool is_only_gossip_cut =
        node->clog_until_ns == until_ns[SIM_FAULT_FIREWALL] ||
        node->clog_until_ns == until_ns[SIM_FAULT_CARRIER] + SIM_ARP_RETRY_NS;
    return !has_fault(node, SIM_FAULT_CARRIER) && (!is_clogged || is_only_gossip_cut);
}

bool sim_hosts_exchange_arp(const struct sim_node *a, const struct sim_node *b)
{
    return passes_arp(a) && passes_arp(b);
}

/* The clients' network shares partitions and loss with gossip, but not the failure of a plane. */
static bool is_arp_delivered(const struct sim_node *from, const struct sim_node *to)
{
    struct sim_world *world = from->world;
    const struct sim_path *path =
        sim_path_between_nodes(&world->network.segments, from->number, to->number);
    return sim_hosts_exchange_arp(from, to) && !path->is_partitioned &&
           (path->loss == 0 || sl_prng_below(&world->prng, SIM_MILLION) >= path->loss);
}

/* Order the MAC addresses differently in each group, so that they favor no candidate. */
static uint64_t mac_address(const struct sim_node *node, uint32_t group)
{
    return 1 + (node->number ^ group % 4);
}

/* Make the prober of `node` hear that candidate `i` claims the VIP. */
static void hear_claim(const struct sim_node *node, uint32_t group, uint32_t i)
{
    struct sim_prober *prober =
        &node->world->fences.groups[group].probers[candidate_index(node, group)];
    prober->answer.mac = mac_address(candidate_node(node->world, group, i), group);
    prober->pings_left[i] = PINGS_PER_CLAIM;
}

static void announce_vip(struct sim_world *world, uint32_t group, uint32_t candidate)
{
    struct sim_vip_client *client = &world->fences.groups[group].client;
    client->announced_ns[candidate] = world->now_ns;
    if (has_fault(candidate_node(world, group, candidate), SIM_FAULT_CARRIER))
        return;
    client->was_interrupted |= client->target != candidate;
    client->target = candidate;
    for (uint32_t i = 0; i < count_candidates(world, group); i++) {
        const struct sim_node *other = candidate_node(world, group, i);
        if (i != candidate && is_arp_delivered(candidate_node(world, group, candidate), other))
            hear_claim(other, group, candidate);
    }
}

bool sim_vip_client_send_request(struct sim_world *world, uint32_t group)
{
    struct sim_vip_client *client = &world->fences.groups[group].client;
    for (uint32_t i = 0; i < count_candidates(world, group); i++) {
        if (!sim_fences_is_serving(world, group, i) ||
            world->now_ns < client->announced_ns[i] + REANNOUNCE_NS)
            continue;
        if (world->fences.groups[group].fences[i].keeps_quiet)
            client->announced_ns[i] = world->now_ns;
        else
            announce_vip(world, group, i);
    }
    const struct sim_node *node = candidate_node(world, group, client->target);
    if (!sim_fences_is_serving(world, group, client->target) || !reaches_client(node) ||
        has_fault(node, SIM_FAULT_SERVICE))
        return false;
    client->served_ns = world->now_ns;
    return true;
}

void sim_fences_set_deadline(struct sim_node *node, uint32_t group, uint64_t until_ns)
{
    struct sim_world *world = node->world;
    struct sim_group_ownership *ownership = &world->fences.groups[group];
    const uint32_t self = candidate_index(node, group);
    update_group_stats(world, group);
    const bool was_open = sim_fences_is_serving(world, group, self);
    if (was_open && until_ns == ownership->fences[self].until_ns)
        announce_vip(world, group, self);
    ownership->fences[self] = (struct sim_fence){
        .until_ns = until_ns, .keeps_quiet = sl_ownership_should_keep_quiet(node->engine, group)};
    check_single_owner(world, group, self);
    if (was_open || !sim_fences_is_serving(world, group, self))
        return;
    if (ownership->served_ns != 0) {
        sim_times_add(&world->fences.gaps, world->now_ns - ownership->served_ns);
        sim_metric_add(world, SIM_METRIC_failovers, ownership->owner != self);
    }
    ownership->owner = self;
    announce_vip(world, group, self);
    ownership->client.was_interrupted |= ownership->client.target == self;
    sim_vip_client_send_request(world, group);
}

void sim_fences_on_node_stop(struct sim_node *node)
{
    struct sim_world *world = node->world;
    sim_fences_update_stats(world);
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < count_candidates(world, group); i++) {
            struct sim_fence *fence = &world->fences.groups[group].fences[i];
            if (candidate_node(world, group, i) == node)
                *fence =
                    (struct sim_fence){node->frozen_at_ns != 0 ? 0 : fence->until_ns, true, false};
        }
    }
}

bool sim_fences_is_owner(const struct sim_node *node)
{
    const struct sim_world *world = node->world;
    bool is_owner = false;
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++) {
        for (uint32_t i = 0; i < count_candidates(world, group); i++)
            is_owner |=
                candidate_node(world, group, i) == node && sim_fences_is_serving(world, group, i);
    }
    return is_owner;
}

void sim_vip_compute_ownership_metrics(struct sim_world *world)
{
    uint64_t *values = world->metrics.values;
    sim_fences_update_stats(world);
    for (uint32_t group = 0; group < world->scenario->owners.group_count; group++) {
        uint32_t owners = 0;
        for (uint32_t i = 0; i < count_candidates(world, group); i++)
            owners += sim_fences_is_serving(world, group, i);
        values[SIM_METRIC_groups_unserved] += owners == 0;
        values[SIM_METRIC_groups_doubled] += owners > 1;
        values[SIM_METRIC_groups_at_best] += sim_fences_is_serving(world, group, 0);
    }
    values[SIM_METRIC_owner_gap_p50] = sim_times_percentile(&world->fences.gaps, 50);
    values[SIM_METRIC_owner_gap_p99] = sim_times_percentile(&world->fences.gaps, 99);
    values[SIM_METRIC_owner_gap_max] = sim_times_percentile(&world->fences.gaps, 100);
}

/* ---- address probes ---- */

static bool is_round_trip_delivered(const struct sim_node *from, const struct sim_node *to)
{
    return is_arp_delivered(from, to) && is_arp_delivered(to, from);
}

/* Like the real prober, ping only the hosts that claimed the VIP before, so a new one takes two. */
static void send_probe(void *context, uint32_t group, bool is_first)
{
    const struct sim_node *node = context;
    struct sim_world *world = node->world;
    struct sim_prober *prober = &world->fences.groups[group].probers[candidate_index(node, group)];
    if (is_first)
        prober->answer = (struct sl_address_answer){.mac = 0};
    prober->answer.own_mac = mac_address(node, group);
    for (uint32_t i = 0; i < count_candidates(world, group); i++) {
        const struct sim_node *other = candidate_node(world, group, i);
        const bool is_pinged = prober->pings_left[i] > 0;
        prober->pings_left[i] -= is_pinged;
        if (other == node || !sim_fences_is_serving(world, group, i))
            continue;
        if (is_pinged && !has_fault(other, SIM_FAULT_IP) && is_round_trip_delivered(node, other))
            prober->answer.echo = SL_ADDRESS_ECHO_COMPLETE;
        if (is_round_trip_delivered(node, other))
            hear_claim(node, group, i);
    }
}

static bool collect_answer(void *context, uint32_t group, struct sl_address_answer *out)
{
    const struct sim_node *node = context;
    struct sl_address_answer *own =
        &node->world->fences.groups[group].probers[candidate_index(node, group)].answer;
    *out = *own;
    *own = (struct sl_address_answer){.mac = 0};
    return true;
}

void sim_leases_start(struct sim_node *node)
{
    const struct sim_owners *owners = &node->world->scenario->owners;
    for (uint32_t i = 0; i < owners->group_count; i++) {
        sl_ownership_set_planes(node->engine, i, owners->planes[i]);
        sl_ownership_set_prober(node->engine, i,
                                (struct sl_address_prober){node, send_probe, collect_answer});
    }
}

/* ---- a node's configuration, traffic and commands ---- */

/* Offset the lease clock from the engine clock, to expose code that confuses the two. */
#define CLOCK_AHEAD_NS (1ull << 50)
#define HEADERS_BYTES  42 /* Ethernet, IPv4 and UDP */

struct sim_ownership {
    struct sl_failover_config base;
    struct sl_group_config groups[];
};

static uint64_t read_clock(void *context)
{
    return sim_node_now_ns(context) + CLOCK_AHEAD_NS;
}

static void set_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    struct sim_node *node = context;
    const uint32_t self = candidate_index(node, group);
    const struct sim_fence before = node->world->fences.groups[group].fences[self];
    sim_fences_set_deadline(node, group, until_ns == 0 ? 0 : until_ns - CLOCK_AHEAD_NS);
    if ((before.until_ns == 0 || before.is_crashed) &&
        has_nonexempt_lease(node->world, group, self))
        check_term(node, group);
}

static bool contains_node(const uint32_t *nodes, uint32_t count, uint32_t node)
{
    while (count > 0 && nodes[count - 1] != node)
        count--;
    return count > 0;
}

static bool is_voter(const struct sim_owners *owners, uint32_t node)
{
    bool is_found = false;
    for (uint32_t i = 0; i < owners->list_count; i++)
        is_found |= contains_node(owners->voters[i], owners->lists[i].count, node);
    return is_found;
}

static bool is_voter_or_candidate(const struct sim_owners *owners, uint32_t node)
{
    bool is_found = is_voter(owners, node);
    for (uint32_t i = 0; i < owners->group_count; i++)
        is_found |= contains_node(owners->candidates[i], owners->groups[i].candidate_count, node);
    return is_found;
}

/*
 * Turn a failover group's configuration into one of three variants. Any two variants share either
 * the name or one address.
 */
static void vary_group_config(struct sl_group_config *g, uint32_t index, uint32_t variant)
{
    if (variant == 0)
        snprintf(g->name, sizeof(g->name), "#%u", index);
    if (variant != 1)
        sl_be32_store(g->address4, 1 + index);
    if (variant != 2)
        sl_be32_store(g->address6 + 12, 1 + index);
}

const struct sl_failover_config *sim_leases_build_config(struct sim_node *node)
{
    const struct sim_scenario *scenario = node->world->scenario;
    struct sim_leases *leases = &node->leases;
    leases->planned.operation = SIM_OPERATION_NONE;
    if (!is_voter_or_candidate(&scenario->owners, node->number))
        return NULL;
    const size_t bytes =
        sizeof(*leases->config) + scenario->owners.group_count * sizeof(*scenario->owners.groups);
    if (leases->config == NULL && (leases->config = malloc(bytes)) == NULL)
        errx(1, "out of memory for groups");
    struct sl_failover_config *c = &leases->config->base;
    *c = sim_scenario_ownership_config(scenario, leases->list);
    c->groups = leases->config->groups;
    c->context = node;
    c->read_clock = read_clock;
    c->set_deadline = set_deadline;
    if (is_voter(&scenario->owners, node->number))
        node->world->fences.voters_changed_ns = node->world->now_ns;
    leases->starts++;
    leases->is_unhealthy = false;
    leases->verdict = (struct sl_check_verdict){0};
    leases->check_due_ns = leases->blockers = 0;
    leases->reload_until_ns = 0;
    leases->files.loaded = leases->files.stored;
    sim_lists_read_file(node, leases->config->groups);
    for (uint32_t i = 0; i < c->group_count; i++) {
        if (scenario->owners.is_changing[i])
            vary_group_config(&leases->config->groups[i], i,
                              (node->number + leases->starts + i) % 3);
    }
    return c;
}

struct sl_failover_config sim_leases_largest_config(const struct sim_scenario *scenario,
                                                    struct sl_group_config *groups,
                                                    const char *name)
{
    struct sl_failover_config config = sim_scenario_ownership_config(scenario, 0);
    for (uint32_t i = 0; i < config.group_count; i++) {
        groups[i] = config.groups[i];
        strcpy(groups[i].candidates[0].name, name);
        const struct sim_group_files *files = &scenario->owners.files[i];
        if (files->count > 0)
            groups[i].table_max_keys <<= files->lists[files->count - 1].doublings;
    }
    config.groups = groups;
    return config;
}

bool sim_is_lease_frame(const uint8_t *frame, uint32_t length_bytes)
{
    return length_bytes > SL_HEADER_BYTES && frame[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP &&
           sl_is_lease_record(frame + SL_HEADER_BYTES, length_bytes - SL_HEADER_BYTES);
}

bool sim_leases_count_frame(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes,
                            bool is_received)
{
    if (!sim_is_lease_frame(frame, length_bytes))
        return false;
    node->leases.bytes[is_received] += HEADERS_BYTES + length_bytes;
    return true;
}

void sim_leases_collect_stats(struct sim_node *node)
{
    struct sim_world *world = node->world;
    uint64_t *bytes = node->leases.bytes;
    const uint64_t max = SL_MAX(bytes[0], bytes[1]);
    const uint64_t rate = max * 1000 / ((world->now_ns - node->started_ns) / SL_MILLISECOND_NS + 1);
    uint64_t *owner_bytes = &world->metrics.values[SIM_METRIC_owner_bytes];
    if (node->leases.config == NULL)
        sim_metric_add(world, SIM_METRIC_bystander_bytes, max);
    else if (rate > *owner_bytes && sim_fences_is_owner(node))
        *owner_bytes = rate;
    sim_metric_add(world, SIM_METRIC_leases_expired,
                   sl_engine_stats(node->engine)->group_leases_expired);
    bytes[0] = bytes[1] = 0;
}

uint64_t sim_lease_duration_ns(const struct sim_world *world)
{
    const struct sim_scenario *scenario = world->scenario;
    return scenario->owners.lease_duration_ns != 0
               ? scenario->owners.lease_duration_ns
               : sl_ownership_default_lease_ns(scenario->options.config.max_pause_ns);
}

void sim_leases_exempt_after_freeze(struct sim_node *node)
{
    node->leases.exempt_until_ns =
        sim_node_now_ns(node) + sim_lease_duration_ns(node->world) / 5 * 4;
}

static void report_blocker(struct sim_node *node, enum sl_group_blocker reason, bool is_present)
{
    const struct sl_owner_blocker blocker = {SL_GROUP_ALL, reason, is_present};
    if ((node->leases.blockers >> reason & 1) == is_present)
        return;
    node->leases.blockers ^= 1u << reason;
    (void)sl_ownership_set_blocker(node->engine, sim_node_now_ns(node), &blocker, sizeof(blocker));
}

static uint64_t invitation_end_ns(const struct sim_world *world)
{
    return world->now_ns + 2 * sim_lease_duration_ns(world);
}

bool sim_leases_poll_host(struct sim_node *node)
{
    struct sim_leases *leases = &node->leases;
    const uint64_t now_ns = node->world->now_ns;
    const uint32_t before = leases->blockers;
    /* An invitation waits in the RX ring of a stalled node. */
    if (now_ns < leases->invited_until_ns && (node->state == SIM_NODE_PAUSED || node->is_starved))
        leases->invited_until_ns = invitation_end_ns(node->world);
    if (node->state != SIM_NODE_UP || leases->config == NULL)
        return false;
    const bool has_reloaded = sim_lists_poll(node);
    if (has_reloaded)
        sim_leases_start(node);
    const bool is_running = !has_fault(node, SIM_FAULT_SERVICE);
    if (now_ns >= leases->check_due_ns || !is_running) {
        leases->check_due_ns = now_ns + service_check.interval_ns - SIM_SAMPLE_NS / 2;
        sl_check_record_result(&leases->verdict, &service_check, is_running, now_ns);
    }
    report_blocker(node, SL_GROUP_BLOCKER_CHECK_FAILED,
                   leases->is_unhealthy || !leases->verdict.is_working);
    report_blocker(node, SL_GROUP_BLOCKER_NO_GATEWAY, has_fault(node, SIM_FAULT_GATEWAY));
    report_blocker(node, SL_GROUP_BLOCKER_NO_CARRIER, has_fault(node, SIM_FAULT_CARRIER));
    return has_reloaded || leases->blockers != before;
}

bool sim_leases_has_recovered(const struct sim_node *node)
{
    const uint64_t now_ns = node->world->now_ns, *until_ns = node->leases.fault_until_ns;
    /* A paused host runs no checks, so a failed one starts to rise only when the host resumes. */
    const uint64_t resumed_ns = node->leases.verdict.is_working ? 0 : node->resumed_ns;
    const uint64_t rising_ns = SL_MAX(until_ns[SIM_FAULT_SERVICE], resumed_ns);
    return !node->leases.is_unhealthy && now_ns >= until_ns[SIM_FAULT_GATEWAY] &&
           now_ns >= until_ns[SIM_FAULT_CARRIER] + CARRIER_RECOVERY_NS &&
           now_ns >= rising_ns + service_check.rise * service_check.interval_ns;
}

void sim_leases_set_healthy(struct sim_node *node, bool is_healthy)
{
    node->leases.is_unhealthy = !is_healthy;
    sim_leases_poll_host(node);
}

void sim_leases_handover(struct sim_node *node, uint32_t to)
{
    struct sim_leases *target = &node->world->nodes[to].leases;
    /* A target whose service stays down must refuse, which excuses no interruption. */
    if (target->fault_until_ns[SIM_FAULT_SERVICE] < invitation_end_ns(node->world))
        target->invited_until_ns = invitation_end_ns(node->world);
    struct sl_owner_move move = {.group = 0};
    snprintf(move.to, sizeof(move.to), "n%u", to + 1);
    for (; move.group < node->world->scenario->owners.group_count; move.group++)
        (void)sl_ownership_move(node->engine, sim_node_now_ns(node), &move, sizeof(move));
}

static void submit_voter_list(struct sim_node *node, sl_command_run_fn run)
{
    struct sim_leases *leases = &node->leases;
    const struct sl_failover_voters *list =
        &node->world->scenario->owners.lists[leases->reload_list];
    const int result = run(node->engine, sim_node_now_ns(node), list, sizeof(*list));
    if (result != -EHOSTUNREACH)
        leases->reload_until_ns = 0;
    if (result == 0) {
        leases->list = leases->reload_list;
        node->world->fences.voters_changed_ns = node->world->now_ns;
    }
    sim_metric_add(node->world, SIM_METRIC_voter_changes, result == 0);
}

static void start_reload(struct sim_node *node, uint32_t list)
{
    if (list >= node->world->scenario->owners.list_count)
        return;
    node->leases.reload_list = list;
    node->leases.reload_until_ns = sim_node_now_ns(node) + RELOAD_TIMEOUT_NS;
    submit_voter_list(node, sl_ownership_propose_voters);
}

void sim_leases_poll_reload(struct sim_node *node)
{
    if (sim_node_now_ns(node) < node->leases.reload_until_ns)
        submit_voter_list(node, sl_ownership_set_voters);
    else
        node->leases.reload_until_ns = 0;
}

void sim_leases_propose_next_voters(struct sim_node *node)
{
    start_reload(node, node->leases.list + 1);
}

void sim_leases_set_random_voters(struct sim_node *node)
{
    node->leases.list = sl_prng_below(&node->world->prng, node->world->scenario->owners.list_count);
    start_reload(node, node->leases.list);
}
