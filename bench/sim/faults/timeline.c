/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/faults/timeline.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/faults/forgeries.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/availability.h"
#include "bench/sim/truth/joins.h"
#include "bench/sim/truth/picking.h"
#include "lib/base/macros.h"
#include "lib/host/kv_state.h"
#include "lib/host/user_event.h"

/* ---- operator actions: leave, update, remove, kv writes and events ---- */

/* Format the key name. A pattern such as load*100 cycles through its keys across repetitions. */
static void format_key_name(const struct sim_world *world, const struct sim_action *action,
                            uint32_t time, struct sl_kv_write *write)
{
    uint64_t repetition = action->every_ns == 0
                              ? 0
                              : (sim_world_elapsed_ns(world) - action->at_ns) / action->every_ns;
    int bytes = action->keys == 0
                    ? snprintf(write->bytes, sizeof(write->bytes), "%s", action->text)
                    : snprintf(write->bytes, sizeof(write->bytes), "%s%u", action->text,
                               (uint32_t)((repetition * action->times + time) % action->keys));
    write->key_bytes = (uint8_t)bytes;
}

/*
 * Return a random load value, modeled as the product of three uniform variables. The mean is
 * greatest / 8, and the standard deviation is 1.17 times the mean.
 */
static int64_t random_skewed_load(struct sl_prng *prng, uint32_t greatest)
{
    uint64_t value = greatest;
    for (int i = 0; i < 3; i++)
        value = value * (sl_prng_next(prng) >> 32) >> 32;
    return (int64_t)value;
}

static void generate_value(const struct sim_node *node, const struct sim_action *action,
                           struct sl_kv_write *write)
{
    struct sl_prng prng = {sl_hash_mix(node->number, node->world->now_ns)};
    if (action->values != SIM_VALUES_BYTES) {
        const int64_t number = action->values == SIM_VALUES_SKEWED
                                   ? random_skewed_load(&prng, action->number)
                                   : sl_prng_below(&prng, action->number + 1);
        write->value_bytes = (uint16_t)snprintf(write->bytes + write->key_bytes, SL_VALUE_BYTES_MAX,
                                                "%lld", (long long)number);
        return;
    }
    for (uint32_t i = 0; i < action->number; i++)
        write->bytes[write->key_bytes + i] = (char)sl_prng_next(&prng);
    write->value_bytes = (uint16_t)action->number;
}

/* Apply a `set` or `delete` action to the node's kv state. */
static void node_write_kv(struct sim_node *node, const struct sim_action *action)
{
    struct sl_kv_write write = {.ttl_ns = action->duration_ns};
    uint64_t own_ns = sim_node_now_ns(node);
    for (uint32_t i = 0; i < action->times; i++) {
        format_key_name(node->world, action, i, &write);
        if (action->verb == SIM_SET)
            generate_value(node, action, &write);
        int error = action->verb == SIM_SET
                        ? sl_kv_set(node->engine, own_ns, &write, sizeof(write))
                        : sl_kv_delete(node->engine, own_ns, &write, sizeof(write));
        sim_metric_add(node->world, SIM_METRIC_state_written, error == 0);
        sim_metric_add(node->world, SIM_METRIC_state_refused,
                       error != 0 && action->verb == SIM_SET);
    }
    sim_node_run_engine(node, NULL);
}

static void node_send_event(struct sim_node *node, const char *name)
{
    struct sl_user_event event = {.name_bytes = (uint8_t)strlen(name)};
    memcpy(event.bytes, name, event.name_bytes);
    int error = sl_user_event_send(node->engine, sim_node_now_ns(node), &event, sizeof(event));
    sim_metric_add(node->world, SIM_METRIC_events_sent, error == 0);
    sim_node_run_engine(node, NULL);
}

static void node_leave(struct sim_node *node)
{
    if (sl_engine_leave(node->engine, sim_node_now_ns(node)) == 0)
        sim_node_run_engine(node, NULL);
}

/* Exclude nodes that already know of the member's removal from the incident's statistics. */
static void exclude_informed_observers(const struct sim_world *world, uint64_t id,
                                       struct sim_incident *incident)
{
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        uint64_t word = 0;
        if (world->nodes[i].state == SIM_NODE_DOWN)
            continue;
        const struct sl_view *view = sl_engine_view(world->nodes[i].engine);
        uint32_t slot = sl_view_find(view, id, &word);
        if (slot != SL_SLOT_NONE && sl_word_status(word) == SL_LEFT &&
            sl_view_is_removed(view, slot))
            sim_incident_exclude_observer(incident, i);
    }
}

/*
 * Make `node` remove member `number`, unless it does not know the member or considers it alive.
 * Errors are ignored.
 */
static void node_remove_member(struct sim_node *node, uint32_t number)
{
    struct sim_world *world = node->world;
    struct sim_node *member = &world->nodes[number];
    uint64_t id = world->directory.entries[number].id;
    char name[SL_NAME_BYTES_MAX + 1];
    uint32_t name_bytes = sim_node_name(member, name);
    uint64_t held = sl_view_word(sl_engine_view(node->engine), id);
    if (held == 0 || sl_word_is_live(held))
        return;
    struct sim_incident incident = {
        .at_ns = sim_world_elapsed_ns(world),
        .word = sl_word_with_status(held, SL_LEFT),
        .node = number,
        .earlier = member->removal,
    };
    exclude_informed_observers(world, id, &incident);
    /*
     * Record the incident first, because sl_engine_remove_member() reports the event synchronously.
     */
    member->removal = sim_record_incident(&world->watch, SIM_INCIDENT_REMOVAL, &incident);
    (void)sl_engine_remove_member(node->engine, sim_node_now_ns(node), name, name_bytes);
    sim_node_run_engine(node, NULL);
}

/* Make the node issue an ALIVE record with a higher incarnation, and track its dissemination. */
static void node_announce_update(struct sim_node *node, bool fails_check)
{
    struct sim_world *world = node->world;
    const uint64_t now_ns = sim_node_now_ns(node), before = sl_engine_self_word(node->engine);
    const int rc = fails_check ? sl_service_set_failed_checks(node->engine, now_ns, "web", 3)
                               : sl_engine_announce(node->engine, now_ns);
    if (rc != 0 || (fails_check && sl_engine_self_word(node->engine) == before))
        return;
    struct sim_incident incident = {
        .at_ns = sim_world_elapsed_ns(world),
        .word = sl_engine_self_word(node->engine),
        .node = node->number,
        .earlier = node->update,
    };
    node->update = sim_record_incident(&world->watch, SIM_INCIDENT_UPDATE, &incident);
    if (fails_check)
        sim_leases_set_healthy(node, false);
    sim_node_run_engine(node, NULL);
}

/* ---- the effect of each action on one node ---- */

/* Position of a node among those that an action selected. */
struct sim_rank {
    uint32_t index, count;
};

static void schedule_task(struct sim_node *node, enum sim_task task, uint64_t in_ns)
{
    struct sim_world *world = node->world;
    node->task = task;
    sim_wheel_arm_timer(&world->wheel, &node->task_timer, sim_ns_to_tick(world->now_ns + in_ns));
}

/*
 * Exclude nodes that do not consider the crashed node alive from the detection statistics. If
 * another node is running under the same name, exclude all nodes.
 */
static void exclude_unaffected_observers(const struct sim_node *crashed,
                                         struct sim_incident *incident)
{
    const struct sim_world *world = crashed->world;
    uint64_t id = world->directory.entries[crashed->number].id;
    bool name_still_in_use = sim_node_has_name_conflict(crashed);
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (world->nodes[i].state != SIM_NODE_DOWN &&
            (name_still_in_use ||
             !sl_word_is_live(sl_view_word(sl_engine_view(world->nodes[i].engine), id))))
            sim_incident_exclude_observer(incident, i);
    }
}

static void crash_node(struct sim_node *node, const struct sim_action *action, struct sim_rank rank)
{
    (void)rank;
    struct sim_world *world = node->world;
    struct sim_incident incident = {.at_ns = sim_world_elapsed_ns(world), .node = node->number};
    if (action->verb == SIM_KILL)
        sim_node_send_crash_notice(node);
    sim_node_stop(node);
    node->kernel.outlives_process = action->verb == SIM_KILL;
    incident.earlier = SIM_INCIDENT_NONE;
    exclude_unaffected_observers(node, &incident);
    node->crash = sim_record_incident(&world->watch, SIM_INCIDENT_CRASH, &incident);
    sim_metric_add(world, SIM_METRIC_resurrection_chances, 1);
}

/*
 * Record a period in which the node misses updates. Ignore periods up to max_pause, because the
 * node soon catches up after those.
 */
static void record_blackout(struct sim_node *node, uint64_t from_ns, uint64_t until_ns)
{
    if (until_ns - from_ns <= node->world->scenario->options.config.max_pause_ns)
        return;
    struct sim_blackout blackout = {from_ns, until_ns, SIM_BLACKOUT_NODE, node->number, 0};
    sim_blackout_start(&node->world->history, &blackout);
}

/*
 * Drop all of the node's traffic for part of the action's duration. The selected nodes lose
 * connectivity one by one in the first quarter, and regain it in random order in the last.
 */
static void schedule_link_outage(struct sim_node *node, const struct sim_action *action,
                                 struct sim_rank rank)
{
    struct sim_world *world = node->world;
    uint64_t quarter_ns = action->duration_ns / 4;
    node->clog_from_ns = world->now_ns + quarter_ns * rank.index / rank.count;
    node->clog_until_ns =
        world->now_ns + 3 * quarter_ns + sl_prng_next(&world->prng) % (quarter_ns + 1);
    node->exempt_until_ns = node->clog_until_ns + sim_fault_aftermath_ns(world);
    record_blackout(node, node->clog_from_ns, node->clog_until_ns);
}

static void leave_cluster(struct sim_node *node, const struct sim_action *action,
                          struct sim_rank rank)
{
    (void)action, (void)rank;
    node->crash = SIM_INCIDENT_NONE;
    sim_joins_stop_timing(node);
    node_leave(node);
}

static void schedule_start(struct sim_node *node, const struct sim_action *action,
                           struct sim_rank rank)
{
    sim_metric_add(node->world, SIM_METRIC_resurrection_chances, 1);
    schedule_task(node, SIM_TASK_START, action->duration_ns * rank.index / rank.count);
}

static void pause_node(struct sim_node *node, const struct sim_action *action, struct sim_rank rank)
{
    (void)rank;
    record_blackout(node, node->world->now_ns, node->world->now_ns + action->duration_ns);
    node->kernel.outlives_process = action->verb == SIM_STALL;
    if (action->verb == SIM_FREEZE)
        sim_node_freeze(node);
    else
        sim_node_pause(node);
    schedule_task(node, SIM_TASK_RESUME, action->duration_ns);
}

static void starve_node_cpu(struct sim_node *node, const struct sim_action *action,
                            struct sim_rank rank)
{
    (void)rank;
    uint64_t until_ns = node->world->now_ns + action->duration_ns;
    record_blackout(node, node->world->now_ns, until_ns);
    sim_node_starve_cpu(node, action->millionths, until_ns);
}

static void start_adversary(struct sim_node *node, const struct sim_action *action,
                            struct sim_rank rank)
{
    (void)rank;
    if (action->forgery_mode >= SIM_ABOUT_MEMBERS)
        sim_attack_start(node->world, node->number, action);
    else
        sim_forgeries_add_adversary(node->world, node->number,
                                    node->world->now_ns + action->duration_ns,
                                    action->forgery_mode);
}

static void step_wall_clock(struct sim_node *node, const struct sim_action *action,
                            struct sim_rank rank)
{
    (void)rank;
    int64_t step_s = (int64_t)(action->duration_ns / SL_SECOND_NS);
    node->clock_s += action->back ? -step_s : step_s;
}

static void set_clock_drift(struct sim_node *node, const struct sim_action *action,
                            struct sim_rank rank)
{
    (void)rank;
    sim_node_set_clock_drift(node, action->back ? -(int32_t)action->millionths
                                                : (int32_t)action->millionths);
}

static void move_or_update_node(struct sim_node *node, const struct sim_action *action,
                                struct sim_rank rank)
{
    (void)rank;
    if (action->verb == SIM_MOVE)
        sim_node_schedule_address_change(node, action->number);
    else
        node_announce_update(node, action->verb == SIM_FAIL_CHECK);
}

static void advertise_wrong_address(struct sim_node *node, const struct sim_action *action,
                                    struct sim_rank rank)
{
    (void)action, (void)rank;
    node->misadvertises_next = true;
}

static void start_drain_or_maintenance(struct sim_node *node, const struct sim_action *action,
                                       struct sim_rank rank)
{
    (void)rank;
    const struct sl_service_command command = {
        action->duration_ns,
        action->verb == SIM_DRAIN ? SL_SERVICE_DRAINING : SL_SERVICE_MAINTENANCE, 0};
    if (node->state != SIM_NODE_UP ||
        sl_service_announce(node->engine, sim_node_now_ns(node), &command, sizeof(command)) != 0)
        return;
    if (action->verb == SIM_MAINTAIN)
        node->maintained_ns = node->world->now_ns + action->duration_ns;
    /*
     * Record the announcement so that the simulator can check that peers honor it. Stop checking
     * after 7/8 of its duration, because a peer with a fast clock sees it expire early.
     */
    node->away =
        (struct sim_out_of_service){.service = command.service,
                                    .word = sl_engine_self_word(node->engine),
                                    .until_ns = node->world->now_ns + action->duration_ns / 8 * 7};
    sim_node_run_engine(node, NULL);
}

static void set_rx_ring_size(struct sim_node *node, const struct sim_action *action,
                             struct sim_rank rank)
{
    (void)rank;
    node->ring = action->number;
}

static void change_key(struct sim_node *node, const struct sim_action *action, struct sim_rank rank)
{
    (void)rank;
    sim_sealing_change_key(node, action->change, action->number);
}

static void rewind_counter(struct sim_node *node, const struct sim_action *action,
                           struct sim_rank rank)
{
    (void)rank;
    sim_sealing_rewind_counter(node, action->number);
}

static void write_kv_keys(struct sim_node *node, const struct sim_action *action,
                          struct sim_rank rank)
{
    (void)rank;
    node_write_kv(node, action);
}

static void send_event(struct sim_node *node, const struct sim_action *action, struct sim_rank rank)
{
    (void)rank;
    node_send_event(node, action->text);
}

static void commit_policy(struct sim_node *node, const struct sim_action *action,
                          struct sim_rank rank)
{
    (void)rank;
    sim_authority_commit_policy(node->world, node->number, action->verb == SIM_REVOKE);
}

static void start_store_outage(struct sim_node *node, const struct sim_action *action,
                               struct sim_rank rank)
{
    (void)rank;
    sim_authority_start_outage(node->world, node->number,
                               node->world->now_ns + action->duration_ns);
}

static void run_failover_action(struct sim_node *node, const struct sim_action *action,
                                struct sim_rank rank)
{
    (void)rank;
    struct sim_node *by =
        action->from == SIM_FROM_OUTSIDER ? node : &node->world->nodes[action->from];
    if (by->state != SIM_NODE_UP)
        return;
    if (action->verb == SIM_HANDOVER)
        sim_leases_handover(by, node->number);
    else if (action->verb == SIM_PROPOSE_VOTERS)
        sim_leases_propose_next_voters(node);
    else if (action->verb == SIM_EDIT)
        sim_leases_set_random_voters(node);
    else
        sim_leases_set_healthy(node, action->verb == SIM_HEALTHY);
    sim_node_run_engine(by, NULL);
}

static void run_operator_action(struct sim_node *node, const struct sim_action *action,
                                [[maybe_unused]] struct sim_rank rank)
{
    if (action->verb == SIM_STOP)
        sim_operator_stop(node, action->duration_ns);
    else
        sim_operator_drain(node, action->duration_ns);
    if (node->leases.planned.operation >= SIM_OPERATION_STOPPING)
        sim_joins_stop_timing(node);
    sim_node_run_engine(node, NULL);
}

static void deploy_file(struct sim_node *node, const struct sim_action *action,
                        [[maybe_unused]] struct sim_rank rank)
{
    sim_lists_deploy(node, action->number, action->verb == SIM_DEPLOY);
    if (sim_leases_poll_host(node))
        sim_node_run_engine(node, NULL);
}

static void start_host_fault(struct sim_node *node, const struct sim_action *action,
                             struct sim_rank rank)
{
    (void)rank;
    const struct sim_world *world = node->world;
    const uint64_t until_ns = world->now_ns + action->duration_ns;
    uint64_t *ends_ns = node->leases.fault_until_ns;
    ends_ns[action->verb - SIM_DISCONNECT] = until_ns;
    ends_ns[SIM_FAULT_FIREWALL] = SL_MAX(ends_ns[SIM_FAULT_FIREWALL], ends_ns[SIM_FAULT_IP]);
    if (action->verb != SIM_LOSE_GATEWAY && action->verb != SIM_STOP_SERVICE) {
        node->clog_from_ns = world->now_ns;
        node->clog_until_ns =
            SL_MAX(ends_ns[SIM_FAULT_CARRIER] + SIM_ARP_RETRY_NS, ends_ns[SIM_FAULT_FIREWALL]);
        node->exempt_until_ns = node->clog_until_ns + sim_fault_aftermath_ns(world);
        record_blackout(node, node->clog_from_ns, node->clog_until_ns);
    }
    if (sim_leases_poll_host(node))
        sim_node_run_engine(node, NULL);
}

static void apply_node_action(struct sim_node *node, const struct sim_action *action,
                              struct sim_rank rank)
{
    static void (*const acts[])(struct sim_node *, const struct sim_action *, struct sim_rank) = {
        [SIM_CRASH] = crash_node,
        [SIM_KILL] = crash_node,
        [SIM_RESTART] = schedule_start,
        [SIM_PAUSE] = pause_node,
        [SIM_STALL] = pause_node,
        [SIM_LEAVE] = leave_cluster,
        [SIM_JOIN] = schedule_start,
        [SIM_CLOCK] = step_wall_clock,
        [SIM_DRIFT] = set_clock_drift,
        [SIM_UPDATE] = move_or_update_node,
        [SIM_FAIL_CHECK] = move_or_update_node,
        [SIM_MOVE] = move_or_update_node,
        [SIM_CLOG] = schedule_link_outage,
        [SIM_STARVE] = starve_node_cpu,
        [SIM_RING] = set_rx_ring_size,
        [SIM_KEY] = change_key,
        [SIM_ATTACK] = start_adversary,
        [SIM_SET] = write_kv_keys,
        [SIM_DELETE] = write_kv_keys,
        [SIM_EVENT] = send_event,
        [SIM_REVOKE] = commit_policy,
        [SIM_ALLOW] = commit_policy,
        [SIM_OUTAGE] = start_store_outage,
        [SIM_REWIND] = rewind_counter,
        [SIM_FREEZE] = pause_node,
        [SIM_UNHEALTHY] = run_failover_action,
        [SIM_HEALTHY] = run_failover_action,
        [SIM_DISCONNECT] = start_host_fault,
        [SIM_LOSE_GATEWAY] = start_host_fault,
        [SIM_STOP_SERVICE] = start_host_fault,
        [SIM_FIREWALL] = start_host_fault,
        [SIM_DROP_IP] = start_host_fault,
        [SIM_HANDOVER] = run_failover_action,
        [SIM_STOP] = run_operator_action,
        [SIM_TRY_DRAIN] = run_operator_action,
        [SIM_PROPOSE_VOTERS] = run_failover_action,
        [SIM_EDIT] = run_failover_action,
        [SIM_DEPLOY] = deploy_file,
        [SIM_STAGE] = deploy_file,
        [SIM_DRAIN] = start_drain_or_maintenance,
        [SIM_MAINTAIN] = start_drain_or_maintenance,
        [SIM_MISADVERTISE] = advertise_wrong_address,
    };
    acts[action->verb](node, action, rank);
}

/* ---- network actions ---- */

static void record_zone_incident(struct sim_world *world, enum sim_incident_kind kind,
                                 uint32_t zone)
{
    struct sim_incident incident = {.at_ns = sim_world_elapsed_ns(world),
                                    .node = zone,
                                    .of_zone = true,
                                    .earlier = SIM_INCIDENT_NONE};
    sim_record_incident(&world->watch, kind, &incident);
}

static uint32_t count_selected(const uint8_t *set, uint32_t first, uint32_t count)
{
    uint32_t sum = 0;
    for (uint32_t i = 0; i < count; i++)
        sum += set[first + i] != 0;
    return sum;
}

/* Record an incident when a whole zone becomes isolated or is reconnected. */
static void record_zone_reachability(struct sim_world *world, const struct sim_action *action,
                                     const uint8_t *set_a, const uint8_t *set_b)
{
    const struct sim_scenario *scenario = world->scenario;
    uint32_t in_a = count_selected(set_a, 0, scenario->node_count);
    for (uint32_t zone = 0; zone < scenario->zone_count; zone++) {
        uint32_t first = scenario->zones[zone].first, count = scenario->zones[zone].count;
        uint32_t of_a = count_selected(set_a, first, count),
                 of_b = count_selected(set_b, first, count);
        bool partition = action->verb == SIM_PARTITION && !action->one_way &&
                         sim_selector_is_all(&action->b, scenario->node_count) && of_a == count &&
                         in_a == count;
        bool heals = action->verb == SIM_HEAL && world->is_isolated[zone] && of_a + of_b > 0;
        if (partition)
            record_zone_incident(world, SIM_INCIDENT_UNREACHABLE, zone);
        if (heals)
            record_zone_incident(world, SIM_INCIDENT_REACHABLE, zone);
        world->is_isolated[zone] = (world->is_isolated[zone] || partition) && !heals;
    }
}

/* Loss rate from which the invariants treat a path as partitioned. */
#define PARTITION_LOSS_PPM 500000u

static void find_partitions(const struct sim_world *world,
                            bool partitions[SIM_ZONES_MAX][SIM_ZONES_MAX])
{
    const struct sim_segments *segments = &world->network.segments;
    for (uint32_t from = 0; from < segments->count; from++) {
        for (uint32_t to = 0; to < segments->count; to++) {
            const struct sim_path *path = sim_segment_path(segments, from, to);
            if (!path->is_partitioned && path->loss < PARTITION_LOSS_PPM)
                continue;
            partitions[segments->zones[from]][segments->zones[to]] = true;
            partitions[segments->zones[to]][segments->zones[from]] = true;
        }
    }
}

/* For each pair of zones, record the start or end of a partition in the ground-truth history. */
static void record_partitions(struct sim_world *world)
{
    bool partitions[SIM_ZONES_MAX][SIM_ZONES_MAX] = {{false}};
    find_partitions(world, partitions);
    for (uint32_t a = 0; a < world->scenario->zone_count; a++) {
        for (uint32_t b = 0; b <= a; b++) {
            struct sim_blackout blackout = {world->now_ns, SIM_ENDLESS, SIM_BLACKOUT_PARTITION, a,
                                            b};
            if (partitions[a][b] && !world->is_partitioned[a][b])
                sim_blackout_start(&world->history, &blackout);
            if (!partitions[a][b] && world->is_partitioned[a][b])
                sim_blackout_end(&world->history, SIM_BLACKOUT_PARTITION, a, b, world->now_ns);
            world->is_partitioned[a][b] = partitions[a][b];
        }
    }
}

/* Set `all` to the complement of `others`. */
static void complement_set(uint8_t *all, const uint8_t *others, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        all[i] = others[i] == 0;
}

static void set_link_state(struct sim_world *world, const struct sim_action *action,
                           const uint8_t *set)
{
    const uint8_t plane = (uint8_t)(1u << action->number);
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        struct sim_node *node = &world->nodes[i];
        if (set[i] == 0 || !sim_selector_has_node(&world->scenario->planes, i))
            continue;
        node->unplugged =
            action->verb == SIM_PLUG ? node->unplugged & ~plane : node->unplugged | plane;
        if (node->state == SIM_NODE_UP)
            sim_node_run_engine(node, NULL);
    }
}

static void apply_network_action(struct sim_world *world, const struct sim_action *action)
{
    uint32_t nodes = world->scenario->node_count;
    uint8_t *set_a = sim_world_pick_node_set(world, &action->a, action->verb);
    uint8_t *set_b = sim_world_pick_node_set(world, &action->b, action->verb);
    if (action->verb == SIM_PARTITION && sim_selector_is_all(&action->b, nodes))
        complement_set(set_b, set_a, nodes);
    else if (action->verb == SIM_PARTITION && sim_selector_is_all(&action->a, nodes))
        complement_set(set_a, set_b, nodes);
    if (action->verb >= SIM_BLOCK && action->verb <= SIM_PLUG)
        sim_planes_record_action(world, action);
    if (action->verb == SIM_UNPLUG || action->verb == SIM_PLUG)
        set_link_state(world, action, set_a);
    else
        sim_network_apply_action(&world->network, action, set_a, set_b, world->now_ns);
    record_zone_reachability(world, action, set_a, set_b);
    if (action->verb == SIM_HEAL)
        world->healed_ns = world->now_ns;
    record_partitions(world);
    free(set_a);
    free(set_b);
}

/* ---- scheduling ---- */

/* Queue the action for one node, staggering the nodes evenly over the action's duration. */
static void queue_staggered_action(struct sim_node *node, const struct sim_action *action,
                                   struct sim_rank rank)
{
    struct sim_world *world = node->world;
    uint64_t at_ns = sim_world_elapsed_ns(world) + action->duration_ns * rank.index / rank.count;
    world->staggered = sim_array_grow(world->staggered, world->staggered_count,
                                      &world->staggered_capacity, sizeof(*world->staggered));
    uint32_t i = world->staggered_count++;
    for (; i > 0 && world->staggered[i - 1].at_ns > at_ns; i--)
        world->staggered[i] = world->staggered[i - 1];
    world->staggered[i] = (struct sim_staggered_action){at_ns, node->number, action->verb};
}

static void run_staggered_actions(struct sim_world *world)
{
    uint32_t done = 0;
    for (; done < world->staggered_count &&
           world->staggered[done].at_ns <= sim_world_elapsed_ns(world);
         done++) {
        struct sim_node *node = &world->nodes[world->staggered[done].node];
        enum sim_verb verb = world->staggered[done].verb;
        if (!sim_action_applies_to_node(node, verb))
            continue;
        sim_record_action_time(&world->watch, sim_world_elapsed_ns(world));
        struct sim_action run_action = {.verb = verb};
        apply_node_action(node, &run_action, (struct sim_rank){0, 1});
    }
    if (done == 0)
        return;
    world->staggered_count -= done;
    memmove(world->staggered, world->staggered + done,
            world->staggered_count * sizeof(*world->staggered));
}

static bool selects_whole_zone(const struct sim_world *world, const struct sim_selector *selector,
                               uint32_t zone)
{
    const struct sim_zone *z = &world->scenario->zones[zone];
    for (uint32_t i = 0; i < z->count; i++) {
        if (!sim_selector_has_node(selector, z->first + i))
            return false;
    }
    return true;
}

static void record_zone_crashes(struct sim_world *world, const struct sim_action *action)
{
    bool at_once = sim_is_crash(action->verb) && action->duration_ns == 0;
    for (uint32_t zone = 0; at_once && zone < world->scenario->zone_count; zone++) {
        if (selects_whole_zone(world, &action->selector, zone))
            record_zone_incident(world, SIM_INCIDENT_UNREACHABLE, zone);
    }
}

static void remove_selected_members(struct sim_world *world, const struct sim_action *action)
{
    uint8_t *chosen = sim_world_pick_node_set(world, &action->selector, action->verb);
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (chosen[i] != 0 && world->nodes[action->from].state == SIM_NODE_UP)
            node_remove_member(&world->nodes[action->from], i);
    }
    free(chosen);
}

/*
 * Record the end of the latest fault. Churn and user actions are not faults, and loss is evaluated
 * separately by its rate.
 */
static void record_fault_time(struct sim_world *world, const struct sim_action *action)
{
    const bool is_usual = sim_is_crash(action->verb) || action->verb == SIM_RESTART ||
                          action->verb == SIM_JOIN || action->verb == SIM_LEAVE ||
                          action->verb == SIM_UPDATE || action->verb == SIM_LOSS ||
                          (action->verb >= SIM_SET && action->verb <= SIM_EVENT);
    if (!is_usual && world->disturbed_ns < world->now_ns + action->duration_ns)
        world->disturbed_ns = world->now_ns + action->duration_ns;
}

static void run_action(struct sim_world *world, const struct sim_action *action)
{
    record_fault_time(world, action);
    if (action->verb >= SIM_PARTITION) {
        apply_network_action(world, action);
        return;
    }
    if (action->verb == SIM_FORGE) {
        sim_run_forge_action(world, action);
        return;
    }
    if (action->verb == SIM_REMOVE) {
        remove_selected_members(world, action);
        return;
    }
    if (action->verb == SIM_RESTORE) {
        sim_authority_roll_back_store(world, action->duration_ns);
        return;
    }
    if (action->verb == SIM_PICK) {
        free(world->named[action->number]);
        world->named[action->number] =
            sim_world_pick_node_set(world, &action->selector, action->verb);
        return;
    }
    if (action->verb == SIM_CLOG || action->verb == SIM_STARVE || action->verb == SIM_ATTACK ||
        action->verb == SIM_OUTAGE)
        sim_record_action_time(&world->watch, sim_world_elapsed_ns(world) + action->duration_ns);
    record_zone_crashes(world, action);
    uint32_t *chosen = sim_check_alloc(malloc(world->scenario->node_count * sizeof(*chosen)));
    uint32_t count = sim_world_pick_nodes(world, &action->selector, action->verb, chosen);
    bool is_staggered =
        action->duration_ns != 0 && (sim_is_crash(action->verb) || action->verb == SIM_LEAVE);
    for (uint32_t i = 0; i < count; i++) {
        struct sim_rank rank = {i, count};
        if (is_staggered)
            queue_staggered_action(&world->nodes[chosen[i]], action, rank);
        else
            apply_node_action(&world->nodes[chosen[i]], action, rank);
    }
    free(chosen);
}

void sim_timeline_start(struct sim_world *world)
{
    world->next_action_ns = 0;
    for (uint32_t i = 0; i < world->scenario->action_count; i++)
        world->action_due_ns[i] = world->scenario->actions[i].at_ns;
}

void sim_timeline_run(struct sim_world *world)
{
    uint64_t now_ns = sim_world_elapsed_ns(world);
    world->next_action_ns = SIM_NEVER;
    for (uint32_t i = 0; i < world->scenario->action_count; i++) {
        const struct sim_action *action = &world->scenario->actions[i];
        uint64_t *due_ns = &world->action_due_ns[i];
        if (*due_ns <= now_ns) {
            run_action(world, action);
            sim_availability_check(world);
            sim_record_action_time(&world->watch, now_ns);
            uint64_t next_ns = *due_ns + action->every_ns;
            *due_ns = action->every_ns == 0 || next_ns > action->until_ns ? SIM_NEVER : next_ns;
        }
        world->next_action_ns = SL_MIN(world->next_action_ns, *due_ns);
    }
    run_staggered_actions(world);
    if (world->staggered_count > 0 && world->staggered[0].at_ns < world->next_action_ns)
        world->next_action_ns = world->staggered[0].at_ns;
}
