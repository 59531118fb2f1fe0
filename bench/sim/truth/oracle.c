/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/oracle.h"

#include "bench/sim/base/trace.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/connectivity.h"
#include "bench/sim/world/world.h"
#include "lib/host/planes.h"

/* ---- dual-plane failures ---- */

static bool selects_one_node(const struct sim_selector *pick)
{
    return pick->kind == SIM_PICK_RANGES && pick->count == 1 &&
           pick->ranges[0].first == pick->ranges[0].last;
}

void sim_planes_track_path_failover(struct sim_world *world)
{
    struct sim_planes *planes = &world->planes;
    const struct sl_engine *engine = planes->pair.from->engine;
    if (planes->pair.is_used)
        planes->pair.moved_ns = world->now_ns - planes->pair.blocked_ns;
    planes->pair.is_used =
        engine != NULL &&
        sl_engine_member_endpoint_by_id(engine, planes->pair.to_id).plane == planes->pair.plane;
}

void sim_planes_record_action(struct sim_world *world, const struct sim_action *action)
{
    const bool breaks = action->verb == SIM_BLOCK || action->verb == SIM_UNPLUG;
    *(breaks ? &world->planes.broken_ns : &world->planes.recovered_ns) = world->now_ns;
    world->planes.broken |= 1u << action->number;
    if (action->verb != SIM_BLOCK || !selects_one_node(&action->a) || !selects_one_node(&action->b))
        return;
    world->planes.pair.from = &world->nodes[action->a.ranges[0].first];
    world->planes.pair.to_id = world->directory.entries[action->b.ranges[0].first].id;
    world->planes.pair.plane = (uint32_t)action->number;
    world->planes.pair.blocked_ns = world->now_ns;
    world->planes.pair.moved_ns = 0;
    sim_planes_track_path_failover(world);
}

void sim_planes_report_links(struct sim_node *node)
{
    node->reported_unplugged = node->unplugged;
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        sl_engine_set_link(node->engine, sim_node_now_ns(node), plane,
                           (node->unplugged >> plane & 1) == 0);
}

static void handle_plane_event(struct sim_world *world, const struct sl_event *event)
{
    struct sim_planes *planes = &world->planes;
    const uint32_t plane = event->user.name[0] == 'b';
    if (event->type == SL_EVENT_PLANE_DOWN)
        sim_times_add(&planes->down, world->now_ns - planes->broken_ns);
    else if (event->type == SL_EVENT_PLANE_UP)
        sim_times_add(&planes->up, world->now_ns - planes->recovered_ns);
    else
        sim_metric_add(
            world, event->type == SL_EVENT_PATH_DOWN ? SIM_METRIC_paths_down : SIM_METRIC_paths_up,
            1);
    if ((event->type == SL_EVENT_PLANE_DOWN || event->type == SL_EVENT_PATH_DOWN) &&
        (planes->broken >> plane & 1) == 0)
        sim_metric_add(world, SIM_METRIC_planes_false_down, 1);
}

void sim_planes_set_metrics(struct sim_world *world)
{
    uint64_t *values = world->metrics.values;
    struct sim_planes *planes = &world->planes;
    values[SIM_METRIC_planes_down] = planes->down.count;
    values[SIM_METRIC_planes_up] = planes->up.count;
    values[SIM_METRIC_plane_down_p50] = sim_times_percentile(&planes->down, 50);
    values[SIM_METRIC_plane_down_max] = sim_times_percentile(&planes->down, 100);
    values[SIM_METRIC_plane_up_max] = sim_times_percentile(&planes->up, 100);
    values[SIM_METRIC_pair_moved] = planes->pair.is_used ? SIM_NEVER : planes->pair.moved_ns;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const struct sl_engine *engine = world->nodes[i].engine;
        const struct sl_engine_stats *stats = engine != NULL ? sl_engine_stats(engine) : NULL;
        if (stats != NULL)
            values[SIM_METRIC_planes_left_down] += stats->plane_a_down + stats->plane_b_down;
    }
}

void sim_planes_destroy(struct sim_planes *planes)
{
    sim_times_destroy(&planes->down);
    sim_times_destroy(&planes->up);
}

/* ---- member events ---- */

static bool is_path_partitioned(const struct sim_world *world, uint32_t from, uint32_t to)
{
    const struct sim_path *path = sim_path_between_nodes(&world->network.segments, from, to);
    bool is_recent =
        path->healed_ns != 0 && world->now_ns - path->healed_ns < sim_fault_aftermath_ns(world);
    return path->is_partitioned || is_recent;
}

/*
 * Return true if `node` still treats `member` as revoked. A node may learn late that a revocation
 * was lifted, if the relays cannot reach the authority's store.
 */
static bool node_considers_revoked(const struct sim_world *world, uint32_t node, uint32_t member)
{
    return world->nodes[node].state != SIM_NODE_DOWN &&
           sl_engine_is_revoked(world->nodes[node].engine, world->directory.entries[member].id);
}

/*
 * Return true if two nodes are partitioned, or were so recently that the resulting DEAD records are
 * still being gossiped. A revocation counts as a partition.
 */
static bool are_partitioned(const struct sim_world *world, uint32_t a, uint32_t b)
{
    uint32_t zone_a = world->directory.entries[a].zone, zone_b = world->directory.entries[b].zone;
    bool is_recent = world->healed_ns != 0 && zone_a != zone_b &&
                     world->now_ns - world->healed_ns < sim_fault_aftermath_ns(world);
    return is_recent || is_path_partitioned(world, a, b) || is_path_partitioned(world, b, a) ||
           sim_is_recently_revoked(world, a) || sim_is_recently_revoked(world, b) ||
           node_considers_revoked(world, a, b) || node_considers_revoked(world, b, a);
}

static bool is_death_justified(const struct sim_node *member)
{
    const struct sim_world *world = member->world;
    uint64_t tolerated = world->scenario->options.config.max_pause_ns;
    bool paused = member->state == SIM_NODE_PAUSED && world->now_ns - member->paused_ns > tolerated;
    return paused || world->now_ns < member->exempt_until_ns;
}

/*
 * Return true if the retention time has passed since `ended_ns`. After that, a stale packet may
 * legitimately resurrect the member for a while.
 */
static bool is_past_retention(const struct sim_world *world, uint64_t ended_ns)
{
    const struct sl_config *config = &world->scenario->options.config;
    uint64_t kept_ns = SL_MIN(config->dead_retention_ns, config->left_retention_ns);
    return world->now_ns - ended_ns > kept_ns;
}

/*
 * Return when the generation of this state word ended, or SIM_ENDLESS if it is running or unknown.
 * Two nodes with the same name can share a generation number.
 */
static uint64_t generation_end_ns(const struct sim_world *world, uint32_t member, uint64_t word)
{
    uint64_t generation = sl_word_generation(word);
    uint32_t other = world->directory.entries[member].same_name_node;
    uint64_t ended_ns = sim_generation_ended_ns(&world->history, member, generation);
    uint64_t others_ns =
        other == SIM_NODE_NONE ? 0 : sim_generation_ended_ns(&world->history, other, generation);
    ended_ns = SL_MAX(ended_ns, others_ns);
    return ended_ns == 0 ? SIM_ENDLESS : ended_ns;
}

/* Return true if any running node has a DEAD or LEFT record that supersedes this state word. */
static bool is_known_dead_or_left(const struct sim_world *world, uint32_t member, uint64_t word)
{
    uint64_t id = world->directory.entries[member].id;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const struct sim_node *n = &world->nodes[i];
        uint64_t held = n->state == SIM_NODE_DOWN ? 0 : sl_view_word(sl_engine_view(n->engine), id);
        if (held > word && !sl_word_is_live(held))
            return true;
    }
    return false;
}

uint64_t sim_time_since_generation_end(const struct sim_world *world, uint32_t viewer,
                                       uint32_t member, uint64_t word)
{
    uint64_t ended_ns = generation_end_ns(world, member, word);
    uint64_t joined_ns = world->nodes[viewer].joined_ns;
    /* Skip the check if either node is revoked, because it gets no updates and is not probed. */
    if (sim_is_revoked(world, viewer) || sim_is_revoked(world, member))
        return 0;
    if (ended_ns == SIM_ENDLESS || joined_ns == SIM_NEVER || is_past_retention(world, ended_ns))
        return 0;
    uint64_t from_ns = SL_MAX(ended_ns, joined_ns);
    if (world->now_ns < world->nodes[member].maintained_ns)
        return 0;
    from_ns = SL_MAX(from_ns, world->nodes[member].maintained_ns);
    if (world->now_ns - from_ns <= sim_resurrection_grace_ns(world))
        return world->now_ns - from_ns;
    /*
     * A replayed packet restarts the grace period if the observing node cannot know that the packet
     * is stale.
     */
    if (world->replayed_ns > from_ns &&
        (joined_ns > ended_ns || !is_known_dead_or_left(world, member, word)))
        return world->now_ns - world->replayed_ns;
    return sim_history_connected_ns(&world->history, world->directory.entries[member].zone, from_ns,
                                    world->now_ns);
}

static void count_death(struct sim_world *world, const struct sim_node *viewer,
                        const struct sim_node *member, enum sim_metric metric)
{
    sim_metric_add(world, metric, 1);
    sim_tallies_increment_metric(world, viewer, member, metric);
}

/*
 * Return true if the state word belongs to a previous run of the member. If two runs share a
 * generation number, assume the previous one until the member has joined.
 */
static bool is_previous_generation(const struct sim_world *world, const struct sim_node *member,
                                   uint64_t word)
{
    return generation_end_ns(world, member->number, word) != SIM_ENDLESS ||
           (member->joined_ns == SIM_NEVER &&
            sim_generation_is_reused(&world->history, member->number, sl_word_generation(word)));
}

/*
 * A tombstone that raises a dead member's incarnation names its sender as the accuser, even if it
 * originated from an adversary. The member's original death has been classified separately.
 */
static bool is_forged_death(const struct sim_world *world, const struct sim_node *member,
                            const struct sl_event *event, uint32_t accuser)
{
    return event->accuser_id == sim_non_member_id(&world->directory) ||
           world->nodes[accuser].has_forged ||
           (event->word <= member->forged_dead && sl_word_status(event->previous_word) == SL_DEAD);
}

static void handle_member_dead(struct sim_world *world, const struct sim_node *viewer,
                               struct sim_node *member, const struct sl_event *event)
{
    count_death(world, viewer, member, SIM_METRIC_dead_seen);
    if (member->state == SIM_NODE_DOWN) {
        if (member->crash != SIM_INCIDENT_NONE)
            sim_record_observation(&world->watch.incidents[SIM_INCIDENT_CRASH].all[member->crash],
                                   sim_world_elapsed_ns(world), viewer->number);
        return;
    }
    if (is_previous_generation(world, member, event->word))
        return;
    uint32_t accuser = sim_directory_find(&world->directory, event->accuser_id);
    if (accuser == SIM_NODE_NONE)
        accuser = viewer->number;
    bool known = event->word <= member->partition_word;
    sim_tallies_on_false_death(world, viewer, member);
    if (is_forged_death(world, member, event, accuser)) {
        member->forged_dead = sl_word_merge(member->forged_dead, event->word);
        count_death(world, viewer, member, SIM_METRIC_forged_dead);
    } else if (known || are_partitioned(world, accuser, member->number) ||
               are_partitioned(world, viewer->number, member->number)) {
        member->partition_word = known ? member->partition_word : event->word;
        count_death(world, viewer, member, SIM_METRIC_partition_dead);
    } else if (!is_death_justified(member)) {
        count_death(world, viewer, member, SIM_METRIC_false_dead);
        bool own = event->accuser_id == world->directory.entries[viewer->number].id;
        if (own)
            count_death(world, viewer, member, SIM_METRIC_false_declared);
    }
}

/*
 * Record an observation for each update that this event covers. A node that learns of an update has
 * implicitly learned of the earlier ones.
 */
static void record_observed_updates(struct sim_world *world, const struct sim_node *viewer,
                                    const struct sim_node *member, const struct sl_event *event)
{
    struct sim_incident *all = world->watch.incidents[SIM_INCIDENT_UPDATE].all;
    for (uint32_t i = member->update; i != SIM_INCIDENT_NONE; i = all[i].earlier) {
        if (all[i].word <= event->previous_word)
            return;
        if (all[i].word <= event->word)
            sim_record_observation(&all[i], sim_world_elapsed_ns(world), viewer->number);
    }
}

static void handle_member_removed(struct sim_world *world, const struct sim_node *viewer,
                                  const struct sim_node *member, const struct sl_event *event)
{
    struct sim_incident *all = world->watch.incidents[SIM_INCIDENT_REMOVAL].all;
    bool is_alive = member->state != SIM_NODE_DOWN &&
                    generation_end_ns(world, member->number, event->word) == SIM_ENDLESS;
    /* A forged removal of a crashed member counts as a detection. */
    if (world->scenario->has_adversary && member->state == SIM_NODE_DOWN &&
        member->crash != SIM_INCIDENT_NONE)
        sim_record_observation(&world->watch.incidents[SIM_INCIDENT_CRASH].all[member->crash],
                               sim_world_elapsed_ns(world), viewer->number);
    sim_metric_add(world, SIM_METRIC_removed_seen, 1);
    sim_metric_add(world, SIM_METRIC_removed_living,
                   is_alive && sl_word_is_live(event->previous_word));
    for (uint32_t i = member->removal; i != SIM_INCIDENT_NONE; i = all[i].earlier) {
        if (all[i].word < event->previous_word)
            return;
        if (all[i].word <= event->word)
            sim_record_observation(&all[i], sim_world_elapsed_ns(world), viewer->number);
    }
}

static void handle_policy_event(struct sim_world *world, const struct sim_node *viewer,
                                const struct sim_node *member, const struct sl_event *event)
{
    struct sim_incident *all = world->watch.incidents[SIM_INCIDENT_REVOCATION].all;
    if (event->type == SL_EVENT_REVOKED)
        sim_record_observation(&all[member->revocation], sim_world_elapsed_ns(world),
                               viewer->number);
    else if (!sim_was_unrevoked(world, member->number))
        sim_metric_add(world, SIM_METRIC_unrevoked, 1);
    /* This node has only now lifted the revocation, so extend the grace period. */
    else if (!sim_is_revoked(world, member->number))
        world->authority.refused_until_ns[member->number] =
            world->now_ns + sim_fault_aftermath_ns(world);
}

/* Return the highest state word that was issued or forged under the member's name. */
static uint64_t max_issued_word(const struct sim_node *member)
{
    const struct sim_node *other = sim_node_with_same_name(member);
    uint64_t issued = sl_word_merge(member->issued, member->forged);
    return other == NULL ? issued
                         : sl_word_merge(issued, sl_word_merge(other->issued, other->forged));
}

static void check_out_of_service(struct sim_world *world, const struct sim_node *viewer,
                                 const struct sim_node *member, const struct sl_event *event)
{
    const struct sim_out_of_service *away = &member->away;
    if (world->now_ns >= away->until_ns || !away->is_known || member->forged != 0 ||
        sim_node_with_same_name(member) != NULL)
        return;
    if (event->type == SL_EVENT_MEMBER_UP)
        sim_record_violation(&world->invariants, SIM_RULE_STAYS_AWAY, sim_world_elapsed_ns(world),
                             viewer->number, member->number);
    /*
     * A node must not suspect a member in maintenance. Skip this check if the accusation may have
     * been forged with the node's ID.
     */
    if (event->type == SL_EVENT_MEMBER_SUSPECT && away->service == SL_SERVICE_MAINTENANCE &&
        event->accuser_id == world->directory.entries[viewer->number].id && !viewer->has_forged)
        sim_record_violation(&world->invariants, SIM_RULE_EXEMPT, sim_world_elapsed_ns(world),
                             viewer->number, member->number);
}

static void handle_member_change(struct sim_world *world, const struct sim_node *viewer,
                                 struct sim_node *member, const struct sl_event *event)
{
    struct sim_change change = {
        .at_ns = sim_world_elapsed_ns(world),
        .viewer = viewer->number,
        .member = member->number,
        .word = event->word,
        .previous = event->previous_word,
        .issued = max_issued_word(member),
        .gone_ns =
            sim_time_since_generation_end(world, viewer->number, member->number, event->word),
        .grace_ns = sim_resurrection_grace_ns(world),
    };
    bool forged = sl_word_incarnation(event->word) > sl_word_incarnation(member->issued);
    sim_metric_add(world, SIM_METRIC_forged_held, forged && member->forged != 0);
    if (sim_member_can_be_impersonated(world, member->number))
        sim_check_state_word_monotonic(&world->invariants, change.at_ns, change.viewer,
                                       change.member, change.previous, change.word);
    else
        sim_check_member_change(&world->invariants, &change);
    if (event->type == SL_EVENT_MEMBER_DEAD && event->word > member->dead_word) {
        member->dead_word = event->word;
        member->dead_word_ns = world->now_ns;
    }
    if (viewer->is_adversary || member->is_adversary)
        return;
    if (world->scenario->has_adversary && sl_word_status(event->word) == SL_LEFT &&
        sl_word_is_live(member->word) && event->word > member->word)
        count_death(world, viewer, member, SIM_METRIC_forged_dead);
    check_out_of_service(world, viewer, member, event);
    /*
     * Count a restart at a new address as one change, although an UPDATED event follows the ALIVE.
     */
    if (event->type != SL_EVENT_MEMBER_UPDATED || event->word != event->previous_word)
        sim_tallies_on_event(world, viewer, member, event);
    if (sl_word_status(event->word) == SL_LEFT)
        sim_fastprobe_reset_flaps(world, viewer, member);
    if (event->type == SL_EVENT_MEMBER_DEAD)
        handle_member_dead(world, viewer, member, event);
    else
        sim_tallies_on_member_change(world, viewer, member, event);
    record_observed_updates(world, viewer, member, event);
}

/* Record a node's report that another zone is unreachable, or reachable again. */
static void handle_zone_event(struct sim_world *world, const struct sim_node *viewer,
                              const struct sl_event *event)
{
    bool gone = event->type == SL_EVENT_ZONE_UNREACHABLE;
    struct sim_incident_list *list =
        &world->watch.incidents[gone ? SIM_INCIDENT_UNREACHABLE : SIM_INCIDENT_REACHABLE];
    if (event->cold == NULL) /* the reporting node has reaped all members of that zone */
        return;
    uint32_t zone =
        world->directory.entries[sim_directory_find(&world->directory, event->cold->id)].zone;
    sim_metric_add(world, gone ? SIM_METRIC_unreachable_seen : SIM_METRIC_reachable_seen, 1);
    for (uint32_t i = list->count; i-- > 0;) {
        if (list->all[i].node == zone) {
            sim_record_observation(&list->all[i], sim_world_elapsed_ns(world), viewer->number);
            return;
        }
    }
}

/* Find the node with this member ID. If two share a name, return the one that runs or ran last. */
static struct sim_node *find_member(const struct sim_world *world, uint64_t id)
{
    struct sim_node *first = &world->nodes[sim_directory_find(&world->directory, id)];
    struct sim_node *other = sim_node_with_same_name(first);
    if (other == NULL || first->state != SIM_NODE_DOWN)
        return first;
    return other->state != SIM_NODE_DOWN || other->down_ns > first->down_ns ? other : first;
}

void sim_oracle_handle_event(struct sim_world *world, struct sim_node *viewer,
                             const struct sl_event *event)
{
    world->trace = sim_trace_mix(world->trace, world->now_ns ^ (uint64_t)viewer->number << 40);
    world->trace = sim_trace_mix(world->trace, event->word ^ (uint64_t)event->type << 56);
    world->trace = sim_trace_mix(world->trace, event->id);
    if (sl_event_is_zone_reachability(event->type)) {
        handle_zone_event(world, viewer, event);
        return;
    }
    switch (event->type) {
    case SL_EVENT_MEMBER_REMOVED:
        handle_member_removed(world, viewer, find_member(world, event->id), event);
        handle_member_change(world, viewer, find_member(world, event->id), event);
        return;
    case SL_EVENT_MEMBER_ALIVE:
    case SL_EVENT_MEMBER_SUSPECT:
    case SL_EVENT_MEMBER_DEAD:
    case SL_EVENT_MEMBER_LEFT:
    case SL_EVENT_MEMBER_UPDATED:
        handle_member_change(world, viewer, find_member(world, event->id), event);
        return;
    case SL_EVENT_MEMBER_UP:
        viewer->up_sum += event->id;
        check_out_of_service(world, viewer, find_member(world, event->id), event);
        return;
    case SL_EVENT_MEMBER_DOWN:
        viewer->up_sum -= event->id;
        return;
    case SL_EVENT_SELF_JOINED:
        sim_node_mark_joined(viewer);
        sim_connectivity_check_join(viewer);
        world->watch.starts[viewer->start].took_ns =
            sim_world_elapsed_ns(world) - world->watch.starts[viewer->start].at_ns;
        return;
    case SL_EVENT_REVOKED:
    case SL_EVENT_UNREVOKED:
        handle_policy_event(world, viewer, find_member(world, event->id), event);
        return;
    case SL_EVENT_NEIGHBOR_UP:
    case SL_EVENT_NEIGHBOR_DOWN:
    case SL_EVENT_NEIGHBOR_DEGRADED:
        sim_fastprobe_handle_event(world, viewer, find_member(world, event->id), event);
        return;
    case SL_EVENT_PLANE_DOWN:
    case SL_EVENT_PLANE_UP:
    case SL_EVENT_PATH_DOWN:
    case SL_EVENT_PATH_UP:
        handle_plane_event(world, event);
        return;
    case SL_EVENT_POLICY_STALE:
        sim_metric_add(world, SIM_METRIC_policies_stale, 1);
        return;
    case SL_EVENT_USER:
        sim_items_on_user_event(viewer, event);
        return;
    case SL_EVENT_MEMBER_LIMIT:
        viewer->was_full = true;
        return;
    case SL_EVENT_NAME_IN_USE:
        viewer->crash = SIM_INCIDENT_NONE;
        viewer->has_left = true;
        return;
    case SL_EVENT_SELF_LEFT:
        viewer->has_left = true;
        return;
    default:
        return;
    }
}
