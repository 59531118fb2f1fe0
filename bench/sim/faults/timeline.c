/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/faults/timeline.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/faults/forgeries.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/joins.h"
#include "bench/sim/truth/picking.h"
#include "lib/api/macros.h"
#include "lib/api/soft_state.h"
#include "lib/api/user_event.h"
#include "lib/modules/aggregate/aggregate.h"

/* ---- operator actions: leave, update, remove, kv writes and events ---- */

/* Format the key name. A pattern such as load*100 cycles through its keys across repetitions. */
static void write_key(const struct sim_world *w, const struct sim_action *a, uint32_t time,
                      struct sl_soft_write *write)
{
    uint64_t repetition = a->every_ns == 0 ? 0 : (sim_world_elapsed_ns(w) - a->at_ns) / a->every_ns;
    int bytes = a->keys == 0 ? snprintf(write->bytes, sizeof(write->bytes), "%s", a->text)
                             : snprintf(write->bytes, sizeof(write->bytes), "%s%u", a->text,
                                        (uint32_t)((repetition * a->times + time) % a->keys));
    write->key_bytes = (uint8_t)bytes;
}

/*
 * Model load as the product of three uniform variables. The mean is greatest / 8, and the standard
 * deviation is 1.17 times the mean.
 */
static int64_t draw_skewed_load(struct sl_prng *prng, uint32_t greatest)
{
    uint64_t value = greatest;
    for (int i = 0; i < 3; i++)
        value = value * (sl_prng_next(prng) >> 32) >> 32;
    return (int64_t)value;
}

static void write_value(const struct sim_node *node, const struct sim_action *a,
                        struct sl_soft_write *write)
{
    struct sl_prng prng = {sl_hash_mix(node->number, node->world->now_ns)};
    if (a->values != SIM_VALUES_BYTES) {
        write->type = SL_VALUE_NUMBER;
        write->number = a->values == SIM_VALUES_SKEWED ? draw_skewed_load(&prng, a->number)
                                                       : sl_prng_below(&prng, a->number + 1);
        return;
    }
    for (uint32_t i = 0; i < a->number; i++)
        write->bytes[write->key_bytes + i] = (char)sl_prng_next(&prng);
    write->value_bytes = (uint16_t)a->number;
}

/* Sets or deletes keys, as the action says. */
static void node_write(struct sim_node *node, const struct sim_action *a)
{
    struct sl_soft_write write = {.type = SL_VALUE_BYTES, .ttl_ns = a->duration_ns};
    uint64_t own_ns = sim_node_now_ns(node);
    for (uint32_t i = 0; i < a->times; i++) {
        write_key(node->world, a, i, &write);
        if (a->verb == SIM_SET)
            write_value(node, a, &write);
        int error = a->verb == SIM_SET
                        ? sl_soft_set(node->engine, own_ns, &write, sizeof(write))
                        : sl_soft_delete(node->engine, own_ns, &write, sizeof(write));
        sim_metric_add(node->world, SIM_METRIC_state_written, error == 0);
        sim_metric_add(node->world, SIM_METRIC_state_refused, error != 0 && a->verb == SIM_SET);
    }
    sim_node_step(node, NULL);
}

static void node_send_event(struct sim_node *node, const char *name)
{
    struct sl_user_event event = {.name_bytes = (uint8_t)strlen(name)};
    memcpy(event.bytes, name, event.name_bytes);
    int error = sl_user_event_send(node->engine, sim_node_now_ns(node), &event, sizeof(event));
    sim_metric_add(node->world, SIM_METRIC_events_sent, error == 0);
    sim_node_step(node, NULL);
}

static void node_request_aggregate(struct sim_node *node, const char *key)
{
    (void)sl_aggregate_request(node->engine, sim_node_now_ns(node), key, (uint32_t)strlen(key));
    sim_node_step(node, NULL);
}

static void node_leave(struct sim_node *node)
{
    if (sl_engine_leave(node->engine, sim_node_now_ns(node)) == 0)
        sim_node_step(node, NULL);
}

/* Exclude nodes that already know of the member's removal from the incident's statistics. */
static void exclude_informed_viewers(const struct sim_world *w, uint64_t id,
                                     struct sim_incident *incident)
{
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        uint64_t word = 0;
        if (w->nodes[i].state == SIM_NODE_DOWN)
            continue;
        const struct sl_view *view = sl_engine_view(w->nodes[i].engine);
        uint32_t slot = sl_view_find(view, id, &word);
        if (slot != SL_SLOT_NONE && sl_word_status(word) == SL_LEFT &&
            sl_view_is_removed(view, slot))
            sim_incident_exclude_viewer(incident, i);
    }
}

/*
 * Make `node` remove member `number`, unless it does not know the member or considers it alive.
 * Errors are ignored.
 */
static void node_remove(struct sim_node *node, uint32_t number)
{
    struct sim_world *w = node->world;
    struct sim_node *member = &w->nodes[number];
    uint64_t id = w->directory.entries[number].id;
    char name[SL_NAME_BYTES_MAX + 1];
    uint32_t name_bytes = sim_node_name(member, name);
    uint64_t held = sl_view_word(sl_engine_view(node->engine), id);
    if (held == 0 || sl_word_is_live(held))
        return;
    struct sim_incident incident = {
        .at_ns = sim_world_elapsed_ns(w),
        .word = sl_word_with_status(held, SL_LEFT),
        .node = number,
        .earlier = member->removal,
    };
    exclude_informed_viewers(w, id, &incident);
    /* Record the incident first, because sl_engine_remove_member() reports the event synchronously.
     */
    member->removal = sim_record_incident(&w->watch, SIM_INCIDENT_REMOVAL, &incident);
    (void)sl_engine_remove_member(node->engine, sim_node_now_ns(node), name, name_bytes);
    sim_node_step(node, NULL);
}

/* Make the node issue an ALIVE record with a higher incarnation, and track its dissemination. */
static void node_update(struct sim_node *node, bool fails_check)
{
    struct sim_world *w = node->world;
    const uint64_t now_ns = sim_node_now_ns(node), before = sl_engine_self_word(node->engine);
    const int rc = fails_check ? sl_service_set_failed_checks(node->engine, now_ns, "web", 3)
                               : sl_engine_announce(node->engine, now_ns);
    if (rc != 0 || (fails_check && sl_engine_self_word(node->engine) == before))
        return;
    struct sim_incident incident = {
        .at_ns = sim_world_elapsed_ns(w),
        .word = sl_engine_self_word(node->engine),
        .node = node->number,
        .earlier = node->update,
    };
    node->update = sim_record_incident(&w->watch, SIM_INCIDENT_UPDATE, &incident);
    sim_node_step(node, NULL);
}

/* ---- the effect of each action on one node ---- */

/* Position of a node among those that an action selected. */
struct sim_rank {
    uint32_t index, count;
};

static void schedule_task(struct sim_node *node, enum sim_task chore, uint64_t in_ns)
{
    struct sim_world *w = node->world;
    node->task = chore;
    sim_wheel_set(&w->wheel, &node->task_timer, sim_tick_at(w->now_ns + in_ns));
}

/*
 * Exclude nodes that do not consider the crashed node alive from the detection statistics. If
 * another node is running under the same name, exclude all nodes.
 */
static void exclude_unaffected_viewers(const struct sim_node *crashed,
                                       struct sim_incident *incident)
{
    const struct sim_world *w = crashed->world;
    uint64_t id = w->directory.entries[crashed->number].id;
    bool goes_on = sim_node_has_name_conflict(crashed);
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (w->nodes[i].state != SIM_NODE_DOWN &&
            (goes_on || !sl_word_is_live(sl_view_word(sl_engine_view(w->nodes[i].engine), id))))
            sim_incident_exclude_viewer(incident, i);
    }
}

static void crash_node(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)a, (void)rank;
    struct sim_world *w = node->world;
    struct sim_incident incident = {.at_ns = sim_world_elapsed_ns(w), .node = node->number};
    sim_node_stop(node);
    incident.earlier = SIM_INCIDENT_NONE;
    exclude_unaffected_viewers(node, &incident);
    node->crash = sim_record_incident(&w->watch, SIM_INCIDENT_CRASH, &incident);
    sim_metric_add(w, SIM_METRIC_resurrection_chances, 1);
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
static void clog_links(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    struct sim_world *w = node->world;
    uint64_t quarter_ns = a->duration_ns / 4;
    node->clog_from_ns = w->now_ns + quarter_ns * rank.index / rank.count;
    node->clog_until_ns = w->now_ns + 3 * quarter_ns + sl_prng_next(&w->prng) % (quarter_ns + 1);
    node->exempt_until_ns = node->clog_until_ns + sim_fault_aftermath_ns(w);
    record_blackout(node, node->clog_from_ns, node->clog_until_ns);
}

static void leave_cluster(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)a, (void)rank;
    node->crash = SIM_INCIDENT_NONE;
    sim_joins_cancel(node);
    node_leave(node);
}

static void schedule_start(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    sim_metric_add(node->world, SIM_METRIC_resurrection_chances, 1);
    schedule_task(node, SIM_TASK_START, a->duration_ns * rank.index / rank.count);
}

static void pause_node(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    record_blackout(node, node->world->now_ns, node->world->now_ns + a->duration_ns);
    if (a->verb == SIM_FREEZE)
        sim_node_freeze(node);
    else
        sim_node_pause(node);
    schedule_task(node, SIM_TASK_RESUME, a->duration_ns);
}

static void starve_node(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    uint64_t until_ns = node->world->now_ns + a->duration_ns;
    record_blackout(node, node->world->now_ns, until_ns);
    sim_node_starve(node, a->millionths, until_ns);
}

static void start_adversary(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    if (a->forgery_mode >= SIM_ABOUT_MEMBERS)
        sim_attack_start(node->world, node->number, a);
    else
        sim_forgeries_begin(node->world, node->number, node->world->now_ns + a->duration_ns,
                            a->forgery_mode);
}

static void change_clock(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    int64_t step_s = (int64_t)(a->duration_ns / SL_SECOND_NS);
    node->clock_s += a->back ? -step_s : step_s;
}

static void set_clock_drift(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_node_set_clock_drift(node, a->back ? -(int32_t)a->millionths : (int32_t)a->millionths);
}

static void move_or_update_node(struct sim_node *node, const struct sim_action *a,
                                struct sim_rank rank)
{
    (void)rank;
    if (a->verb == SIM_MOVE)
        sim_node_move(node, a->number);
    else
        node_update(node, a->verb == SIM_FAIL_CHECK);
}

static void misadvertise(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)a, (void)rank;
    node->misadvertises_next = true;
}

static void stop_serving(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    const struct sl_service_command command = {
        a->duration_ns, a->verb == SIM_DRAIN ? SL_SERVICE_DRAINING : SL_SERVICE_MAINTENANCE, 0};
    if (node->state != SIM_NODE_UP ||
        sl_service_announce(node->engine, sim_node_now_ns(node), &command, sizeof(command)) != 0)
        return;
    if (a->verb == SIM_MAINTAIN)
        node->maintained_ns = node->world->now_ns + a->duration_ns;
    /*
     * Record the announcement so that the simulator can check that peers honor it. Stop checking
     * after 7/8 of its duration, because a peer with a fast clock sees it expire early.
     */
    node->away = (struct sim_away){.service = command.service,
                                   .word = sl_engine_self_word(node->engine),
                                   .until_ns = node->world->now_ns + a->duration_ns / 8 * 7};
    sim_node_step(node, NULL);
}

static void set_rx_ring_size(struct sim_node *node, const struct sim_action *a,
                             struct sim_rank rank)
{
    (void)rank;
    node->ring = a->number;
}

static void change_key(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_sealing_change_key(node, a->change, a->number);
}

static void rewind_counter(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_sealing_rewind_counter(node, a->number);
}

static void write_kv_keys(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    node_write(node, a);
}

static void send_event(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    node_send_event(node, a->text);
}

static void request_aggregate(struct sim_node *node, const struct sim_action *a,
                              struct sim_rank rank)
{
    (void)rank;
    node_request_aggregate(node, a->text);
}

static void commit_policy(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_authority_commit(node->world, node->number, a->verb == SIM_REVOKE);
}

static void start_store_outage(struct sim_node *node, const struct sim_action *a,
                               struct sim_rank rank)
{
    (void)rank;
    sim_authority_start_outage(node->world, node->number, node->world->now_ns + a->duration_ns);
}

static void run_failover_action(struct sim_node *node, const struct sim_action *a,
                                struct sim_rank rank)
{
    (void)rank;
    struct sim_node *by = a->from == SIM_FROM_STRANGER ? node : &node->world->nodes[a->from];
    if (by->state != SIM_NODE_UP)
        return;
    if (a->verb == SIM_HANDOVER)
        sim_leases_handover(by, node->number);
    else if (a->verb == SIM_RELIST)
        sim_leases_propose_next_voters(node);
    else if (a->verb == SIM_EDIT)
        sim_leases_set_random_voters(node);
    else
        sim_leases_set_healthy(node, a->verb == SIM_FIT);
    sim_node_step(by, NULL);
}

static void act_on_node(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    static void (*const acts[])(struct sim_node *, const struct sim_action *, struct sim_rank) = {
        [SIM_CRASH] = crash_node,
        [SIM_RESTART] = schedule_start,
        [SIM_PAUSE] = pause_node,
        [SIM_LEAVE] = leave_cluster,
        [SIM_JOIN] = schedule_start,
        [SIM_CLOCK] = change_clock,
        [SIM_DRIFT] = set_clock_drift,
        [SIM_UPDATE] = move_or_update_node,
        [SIM_FAIL_CHECK] = move_or_update_node,
        [SIM_MOVE] = move_or_update_node,
        [SIM_CLOG] = clog_links,
        [SIM_STARVE] = starve_node,
        [SIM_RING] = set_rx_ring_size,
        [SIM_KEY] = change_key,
        [SIM_FORGERY] = start_adversary,
        [SIM_SET] = write_kv_keys,
        [SIM_DELETE] = write_kv_keys,
        [SIM_EVENT] = send_event,
        [SIM_REQUEST_AGGREGATE] = request_aggregate,
        [SIM_REVOKE] = commit_policy,
        [SIM_ALLOW] = commit_policy,
        [SIM_OUTAGE] = start_store_outage,
        [SIM_REWIND] = rewind_counter,
        [SIM_FREEZE] = pause_node,
        [SIM_UNFIT] = run_failover_action,
        [SIM_FIT] = run_failover_action,
        [SIM_HANDOVER] = run_failover_action,
        [SIM_RELIST] = run_failover_action,
        [SIM_EDIT] = run_failover_action,
        [SIM_DRAIN] = stop_serving,
        [SIM_MAINTAIN] = stop_serving,
        [SIM_MISADVERTISE] = misadvertise,
    };
    acts[a->verb](node, a, rank);
}

/* ---- network actions ---- */

static void record_zone_incident(struct sim_world *w, enum sim_incident_kind kind, uint32_t zone)
{
    struct sim_incident incident = {.at_ns = sim_world_elapsed_ns(w),
                                    .node = zone,
                                    .of_zone = true,
                                    .earlier = SIM_INCIDENT_NONE};
    sim_record_incident(&w->watch, kind, &incident);
}

static uint32_t count_selected(const uint8_t *set, uint32_t first, uint32_t count)
{
    uint32_t sum = 0;
    for (uint32_t i = 0; i < count; i++)
        sum += set[first + i] != 0;
    return sum;
}

/* Record an incident when a whole zone becomes isolated or is reconnected. */
static void record_zone_reachability(struct sim_world *w, const struct sim_action *a,
                                     const uint8_t *set_a, const uint8_t *set_b)
{
    const struct sim_scenario *s = w->scenario;
    uint32_t in_a = count_selected(set_a, 0, s->node_count);
    for (uint32_t zone = 0; zone < s->zone_count; zone++) {
        uint32_t first = s->zones[zone].first, count = s->zones[zone].count;
        uint32_t of_a = count_selected(set_a, first, count),
                 of_b = count_selected(set_b, first, count);
        bool partition = a->verb == SIM_PARTITION && !a->one_way &&
                         sim_pick_is_all(&a->b, s->node_count) && of_a == count && in_a == count;
        bool heals = a->verb == SIM_HEAL && w->is_isolated[zone] && of_a + of_b > 0;
        if (partition)
            record_zone_incident(w, SIM_INCIDENT_UNREACHABLE, zone);
        if (heals)
            record_zone_incident(w, SIM_INCIDENT_REACHABLE, zone);
        w->is_isolated[zone] = (w->is_isolated[zone] || partition) && !heals;
    }
}

/* Loss rate from which the invariants treat a path as partitioned. */
#define PARTITION_LOSS_PPM 500000u

static void find_partitions(const struct sim_world *w,
                            bool partitions[SIM_ZONES_MAX][SIM_ZONES_MAX])
{
    const struct sim_segments *p = &w->network.segments;
    for (uint32_t from = 0; from < p->count; from++) {
        for (uint32_t to = 0; to < p->count; to++) {
            const struct sim_path *path = sim_segment_path(p, from, to);
            if (!path->is_partitioned && path->loss < PARTITION_LOSS_PPM)
                continue;
            partitions[p->zones[from]][p->zones[to]] = true;
            partitions[p->zones[to]][p->zones[from]] = true;
        }
    }
}

/* Start or end a blackout for each pair of zones whose partition state changed. */
static void record_partitions(struct sim_world *w)
{
    bool partitions[SIM_ZONES_MAX][SIM_ZONES_MAX] = {{false}};
    find_partitions(w, partitions);
    for (uint32_t a = 0; a < w->scenario->zone_count; a++) {
        for (uint32_t b = 0; b <= a; b++) {
            struct sim_blackout blackout = {w->now_ns, SIM_ENDLESS, SIM_BLACKOUT_PARTITION, a, b};
            if (partitions[a][b] && !w->is_partitioned[a][b])
                sim_blackout_start(&w->history, &blackout);
            if (!partitions[a][b] && w->is_partitioned[a][b])
                sim_blackout_end(&w->history, SIM_BLACKOUT_PARTITION, a, b, w->now_ns);
            w->is_partitioned[a][b] = partitions[a][b];
        }
    }
}

/* Set `all` to the complement of `others`. */
static void complement_set(uint8_t *all, const uint8_t *others, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        all[i] = others[i] == 0;
}

static void set_link_state(struct sim_world *w, const struct sim_action *a, const uint8_t *set)
{
    const uint8_t plane = (uint8_t)(1u << a->number);
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        struct sim_node *node = &w->nodes[i];
        if (set[i] == 0 || !sim_pick_has_node(&w->scenario->planes, i))
            continue;
        node->unplugged = a->verb == SIM_PLUG ? node->unplugged & ~plane : node->unplugged | plane;
        if (node->state == SIM_NODE_UP)
            sim_node_step(node, NULL);
    }
}

static void act_on_network(struct sim_world *w, const struct sim_action *a)
{
    uint32_t nodes = w->scenario->node_count;
    uint8_t *set_a = sim_world_pick_node_set(w, &a->a, a->verb);
    uint8_t *set_b = sim_world_pick_node_set(w, &a->b, a->verb);
    if (a->verb == SIM_PARTITION && sim_pick_is_all(&a->b, nodes))
        complement_set(set_b, set_a, nodes);
    else if (a->verb == SIM_PARTITION && sim_pick_is_all(&a->a, nodes))
        complement_set(set_a, set_b, nodes);
    if (a->verb >= SIM_BLOCK && a->verb <= SIM_PLUG)
        sim_planes_record_action(w, a);
    if (a->verb == SIM_UNPLUG || a->verb == SIM_PLUG)
        set_link_state(w, a, set_a);
    else
        sim_network_apply_action(&w->network, a, set_a, set_b, w->now_ns);
    record_zone_reachability(w, a, set_a, set_b);
    if (a->verb == SIM_HEAL)
        w->healed_ns = w->now_ns;
    record_partitions(w);
    free(set_a);
    free(set_b);
}

/* ---- scheduling ---- */

/* Queue the action for one node, staggering the nodes evenly over the action's duration. */
static void queue_staggered_action(struct sim_node *node, const struct sim_action *a,
                                   struct sim_rank rank)
{
    struct sim_world *w = node->world;
    uint64_t at_ns = sim_world_elapsed_ns(w) + a->duration_ns * rank.index / rank.count;
    w->staggered = sim_array_grow(w->staggered, w->staggered_count, &w->staggered_capacity,
                                  sizeof(*w->staggered));
    uint32_t i = w->staggered_count++;
    for (; i > 0 && w->staggered[i - 1].at_ns > at_ns; i--)
        w->staggered[i] = w->staggered[i - 1];
    w->staggered[i] = (struct sim_staggered_action){at_ns, node->number, a->verb};
}

static void run_staggered_actions(struct sim_world *w)
{
    uint32_t done = 0;
    for (; done < w->staggered_count && w->staggered[done].at_ns <= sim_world_elapsed_ns(w);
         done++) {
        struct sim_node *node = &w->nodes[w->staggered[done].node];
        enum sim_verb verb = w->staggered[done].verb;
        if (!sim_verb_applies_to_node(node, verb))
            continue;
        sim_record_action_time(&w->watch, sim_world_elapsed_ns(w));
        struct sim_action run_action = {.verb = verb};
        act_on_node(node, &run_action, (struct sim_rank){0, 1});
    }
    if (done == 0)
        return;
    w->staggered_count -= done;
    memmove(w->staggered, w->staggered + done, w->staggered_count * sizeof(*w->staggered));
}

static bool selects_whole_zone(const struct sim_world *w, const struct sim_pick *selector,
                               uint32_t zone)
{
    const struct sim_zone *z = &w->scenario->zones[zone];
    for (uint32_t i = 0; i < z->count; i++) {
        if (!sim_pick_has_node(selector, z->first + i))
            return false;
    }
    return true;
}

static void record_zone_crashes(struct sim_world *w, const struct sim_action *a)
{
    bool at_once = a->verb == SIM_CRASH && a->duration_ns == 0;
    for (uint32_t zone = 0; at_once && zone < w->scenario->zone_count; zone++) {
        if (selects_whole_zone(w, &a->selector, zone))
            record_zone_incident(w, SIM_INCIDENT_UNREACHABLE, zone);
    }
}

static void remove_selected_members(struct sim_world *w, const struct sim_action *a)
{
    uint8_t *chosen = sim_world_pick_node_set(w, &a->selector, a->verb);
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (chosen[i] != 0 && w->nodes[a->from].state == SIM_NODE_UP)
            node_remove(&w->nodes[a->from], i);
    }
    free(chosen);
}

/*
 * Record the end of the latest fault. Churn and user actions are not faults, and loss is evaluated
 * separately by its rate.
 */
static void record_fault_time(struct sim_world *w, const struct sim_action *a)
{
    const bool is_usual = a->verb == SIM_CRASH || a->verb == SIM_RESTART || a->verb == SIM_JOIN ||
                          a->verb == SIM_LEAVE || a->verb == SIM_UPDATE || a->verb == SIM_LOSS ||
                          (a->verb >= SIM_SET && a->verb <= SIM_REQUEST_AGGREGATE);
    if (!is_usual && w->disturbed_ns < w->now_ns + a->duration_ns)
        w->disturbed_ns = w->now_ns + a->duration_ns;
}

static void run_action(struct sim_world *w, const struct sim_action *a)
{
    record_fault_time(w, a);
    if (a->verb >= SIM_PARTITION) {
        act_on_network(w, a);
        return;
    }
    if (a->verb == SIM_FORGE) {
        sim_run_forge_action(w, a);
        return;
    }
    if (a->verb == SIM_REMOVE) {
        remove_selected_members(w, a);
        return;
    }
    if (a->verb == SIM_RESTORE) {
        sim_authority_restore(w, a->duration_ns);
        return;
    }
    if (a->verb == SIM_READ) {
        sim_measure_aggregate_errors(w, a);
        return;
    }
    if (a->verb == SIM_PICK) {
        free(w->named[a->number]);
        w->named[a->number] = sim_world_pick_node_set(w, &a->selector, a->verb);
        return;
    }
    if (a->verb == SIM_CLOG || a->verb == SIM_STARVE || a->verb == SIM_FORGERY ||
        a->verb == SIM_OUTAGE)
        sim_record_action_time(&w->watch, sim_world_elapsed_ns(w) + a->duration_ns);
    record_zone_crashes(w, a);
    uint32_t *chosen = sim_check_alloc(malloc(w->scenario->node_count * sizeof(*chosen)));
    uint32_t count = sim_world_pick_nodes(w, &a->selector, a->verb, chosen);
    bool is_staggered = a->duration_ns != 0 && (a->verb == SIM_CRASH || a->verb == SIM_LEAVE);
    for (uint32_t i = 0; i < count; i++) {
        struct sim_rank rank = {i, count};
        if (is_staggered)
            queue_staggered_action(&w->nodes[chosen[i]], a, rank);
        else
            act_on_node(&w->nodes[chosen[i]], a, rank);
    }
    free(chosen);
}

void sim_timeline_start(struct sim_world *w)
{
    w->next_action_ns = 0;
    for (uint32_t i = 0; i < w->scenario->action_count; i++)
        w->action_due_ns[i] = w->scenario->actions[i].at_ns;
}

void sim_timeline_run(struct sim_world *w)
{
    uint64_t now_ns = sim_world_elapsed_ns(w);
    w->next_action_ns = SIM_NEVER;
    for (uint32_t i = 0; i < w->scenario->action_count; i++) {
        const struct sim_action *a = &w->scenario->actions[i];
        uint64_t *due_ns = &w->action_due_ns[i];
        if (*due_ns <= now_ns) {
            run_action(w, a);
            sim_record_action_time(&w->watch, now_ns);
            uint64_t next_ns = *due_ns + a->every_ns;
            *due_ns = a->every_ns == 0 || next_ns > a->until_ns ? SIM_NEVER : next_ns;
        }
        if (*due_ns < w->next_action_ns)
            w->next_action_ns = *due_ns;
    }
    run_staggered_actions(w);
    if (w->staggered_count > 0 && w->staggered[0].at_ns < w->next_action_ns)
        w->next_action_ns = w->staggered[0].at_ns;
}
