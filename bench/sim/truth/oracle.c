/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/oracle.h"

#include "bench/sim/base/trace.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/connectivity.h"
#include "bench/sim/world/world.h"
#include "lib/api/planes.h"
#include "lib/modules/authority/policy_api.h"

/* ---- planes ---- */

static bool selects_one_node(const struct sim_pick *pick)
{
    return pick->kind == SIM_PICK_RANGES && pick->count == 1 &&
           pick->ranges[0].first == pick->ranges[0].last;
}

void sim_planes_watch_pair(struct sim_world *w)
{
    struct sim_planes *p = &w->planes;
    const struct sl_engine *engine = p->pair.from->engine;
    if (p->pair.is_used)
        p->pair.moved_ns = w->now_ns - p->pair.blocked_ns;
    p->pair.is_used = engine != NULL &&
                      sl_engine_member_endpoint_by_id(engine, p->pair.to_id).plane == p->pair.plane;
}

void sim_planes_record_action(struct sim_world *w, const struct sim_action *a)
{
    const bool breaks = a->verb == SIM_BLOCK || a->verb == SIM_UNPLUG;
    *(breaks ? &w->planes.broken_ns : &w->planes.recovered_ns) = w->now_ns;
    w->planes.broken |= 1u << a->number;
    if (a->verb != SIM_BLOCK || !selects_one_node(&a->a) || !selects_one_node(&a->b))
        return;
    w->planes.pair.from = &w->nodes[a->a.ranges[0].first];
    w->planes.pair.to_id = w->directory.entries[a->b.ranges[0].first].id;
    w->planes.pair.plane = (uint32_t)a->number;
    w->planes.pair.blocked_ns = w->now_ns;
    w->planes.pair.moved_ns = 0;
    sim_planes_watch_pair(w);
}

void sim_planes_report_links(struct sim_node *node)
{
    node->reported_unplugged = node->unplugged;
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        sl_engine_set_link(node->engine, sim_node_now_ns(node), plane,
                           (node->unplugged >> plane & 1) == 0);
}

static void handle_plane_event(struct sim_world *w, const struct sl_event *event)
{
    struct sim_planes *p = &w->planes;
    const uint32_t plane = event->user.name[0] == 'b';
    if (event->type == SL_EVENT_PLANE_DOWN)
        sim_times_add(&p->down, w->now_ns - p->broken_ns);
    else if (event->type == SL_EVENT_PLANE_UP)
        sim_times_add(&p->up, w->now_ns - p->recovered_ns);
    else
        sim_metric_add(
            w, event->type == SL_EVENT_PATH_DOWN ? SIM_METRIC_paths_down : SIM_METRIC_paths_up, 1);
    if ((event->type == SL_EVENT_PLANE_DOWN || event->type == SL_EVENT_PATH_DOWN) &&
        (p->broken >> plane & 1) == 0)
        sim_metric_add(w, SIM_METRIC_planes_false_down, 1);
}

void sim_planes_finish(struct sim_world *w)
{
    uint64_t *values = w->metrics.values;
    struct sim_planes *p = &w->planes;
    values[SIM_METRIC_planes_down] = p->down.count;
    values[SIM_METRIC_planes_up] = p->up.count;
    values[SIM_METRIC_plane_down_p50] = sim_times_percentile(&p->down, 50);
    values[SIM_METRIC_plane_down_max] = sim_times_percentile(&p->down, 100);
    values[SIM_METRIC_plane_up_max] = sim_times_percentile(&p->up, 100);
    values[SIM_METRIC_pair_moved] = p->pair.is_used ? SIM_NEVER : p->pair.moved_ns;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const struct sl_engine *engine = w->nodes[i].engine;
        const struct sl_engine_stats *stats = engine != NULL ? sl_engine_stats(engine) : NULL;
        if (stats != NULL)
            values[SIM_METRIC_planes_left_down] += stats->plane_a_down + stats->plane_b_down;
    }
}

void sim_planes_destroy(struct sim_planes *p)
{
    sim_times_destroy(&p->down);
    sim_times_destroy(&p->up);
}

/* ---- members ---- */

static bool is_path_partitioned(const struct sim_world *w, uint32_t from, uint32_t to)
{
    const struct sim_path *path = sim_path_between_nodes(&w->network.segments, from, to);
    bool is_recent =
        path->healed_ns != 0 && w->now_ns - path->healed_ns < sim_fault_aftermath_ns(w);
    return path->is_partitioned || is_recent;
}

/*
 * Return true if `node` still treats `member` as revoked. A node may learn late that a revocation
 * was lifted, if the relays cannot reach the authority's store.
 */
static bool is_still_denied(const struct sim_world *w, uint32_t node, uint32_t member)
{
    return w->nodes[node].state != SIM_NODE_DOWN &&
           sl_engine_is_revoked(w->nodes[node].engine, w->directory.entries[member].id);
}

/*
 * Return true if two nodes are partitioned, or were so recently that the resulting DEAD records are
 * still being gossiped. A revocation counts as a partition.
 */
static bool are_partitioned(const struct sim_world *w, uint32_t a, uint32_t b)
{
    uint32_t zone_a = w->directory.entries[a].zone, zone_b = w->directory.entries[b].zone;
    bool is_recent = w->healed_ns != 0 && zone_a != zone_b &&
                     w->now_ns - w->healed_ns < sim_fault_aftermath_ns(w);
    return is_recent || is_path_partitioned(w, a, b) || is_path_partitioned(w, b, a) ||
           sim_is_recently_revoked(w, a) || sim_is_recently_revoked(w, b) ||
           is_still_denied(w, a, b) || is_still_denied(w, b, a);
}

static bool is_exempt(const struct sim_node *member)
{
    const struct sim_world *w = member->world;
    uint64_t tolerated = w->scenario->options.config.max_pause_ns;
    bool paused = member->state == SIM_NODE_PAUSED && w->now_ns - member->paused_ns > tolerated;
    return paused || w->now_ns < member->exempt_until_ns;
}

/*
 * Return true if the retention time has passed since `ended_ns`. After that, a stale packet may
 * legitimately resurrect the member for a while.
 */
static bool is_past_retention(const struct sim_world *w, uint64_t ended_ns)
{
    const struct sl_config *c = &w->scenario->options.config;
    uint64_t kept_ns =
        c->dead_retention_ns < c->left_retention_ns ? c->dead_retention_ns : c->left_retention_ns;
    return w->now_ns - ended_ns > kept_ns;
}

/*
 * Return when the generation of this state word ended, or SIM_ENDLESS if it is running or unknown.
 * Two nodes with the same name can share a generation number.
 */
static uint64_t generation_end_ns(const struct sim_world *w, uint32_t member, uint64_t word)
{
    uint64_t generation = sl_word_generation(word);
    uint32_t other = w->directory.entries[member].namesake;
    uint64_t ended_ns = sim_generation_ended_ns(&w->history, member, generation);
    uint64_t others_ns =
        other == SIM_NODE_NONE ? 0 : sim_generation_ended_ns(&w->history, other, generation);
    ended_ns = ended_ns > others_ns ? ended_ns : others_ns;
    return ended_ns == 0 ? SIM_ENDLESS : ended_ns;
}

/* Return true if any running node has a DEAD or LEFT record that supersedes this state word. */
static bool is_known_gone(const struct sim_world *w, uint32_t member, uint64_t word)
{
    uint64_t id = w->directory.entries[member].id;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const struct sim_node *n = &w->nodes[i];
        uint64_t held = n->state == SIM_NODE_DOWN ? 0 : sl_view_word(sl_engine_view(n->engine), id);
        if (held > word && !sl_word_is_live(held))
            return true;
    }
    return false;
}

uint64_t sim_time_since_generation_end(const struct sim_world *w, uint32_t viewer, uint32_t member,
                                       uint64_t word)
{
    uint64_t ended_ns = generation_end_ns(w, member, word);
    uint64_t joined_ns = w->nodes[viewer].joined_ns;
    /* Skip the check if either node is revoked, because it gets no updates and is not probed. */
    if (sim_is_revoked(w, viewer) || sim_is_revoked(w, member))
        return 0;
    if (ended_ns == SIM_ENDLESS || joined_ns == SIM_NEVER || is_past_retention(w, ended_ns))
        return 0;
    uint64_t from_ns = ended_ns > joined_ns ? ended_ns : joined_ns;
    if (w->now_ns < w->nodes[member].maintained_ns)
        return 0;
    if (from_ns < w->nodes[member].maintained_ns)
        from_ns = w->nodes[member].maintained_ns;
    if (w->now_ns - from_ns <= sim_world_grace_ns(w))
        return w->now_ns - from_ns;
    /*
     * A replayed packet restarts the grace period if the observing node cannot know that the packet
     * is stale.
     */
    if (w->replayed_ns > from_ns && (joined_ns > ended_ns || !is_known_gone(w, member, word)))
        return w->now_ns - w->replayed_ns;
    return sim_history_connected_ns(&w->history, w->directory.entries[member].zone, from_ns,
                                    w->now_ns);
}

static void count_death(struct sim_world *w, const struct sim_node *viewer,
                        const struct sim_node *member, enum sim_metric metric)
{
    sim_metric_add(w, metric, 1);
    sim_tallies_increment_metric(w, viewer, member, metric);
}

/*
 * Return true if the state word belongs to a previous run of the member. If two runs share a
 * generation number, assume the previous one until the member has joined.
 */
static bool is_previous_generation(const struct sim_world *w, const struct sim_node *member,
                                   uint64_t word)
{
    return generation_end_ns(w, member->number, word) != SIM_ENDLESS ||
           (member->joined_ns == SIM_NEVER &&
            sim_generation_is_reused(&w->history, member->number, sl_word_generation(word)));
}

static void handle_member_dead(struct sim_world *w, const struct sim_node *viewer,
                               struct sim_node *member, const struct sl_event *event)
{
    count_death(w, viewer, member, SIM_METRIC_dead_seen);
    if (member->state == SIM_NODE_DOWN) {
        if (member->crash != SIM_INCIDENT_NONE)
            sim_record_observation(&w->watch.incidents[SIM_INCIDENT_CRASH].all[member->crash],
                                   sim_world_elapsed_ns(w), viewer->number);
        return;
    }
    if (is_previous_generation(w, member, event->word))
        return;
    uint32_t accuser = sim_directory_find(&w->directory, event->accuser_id);
    if (accuser == SIM_NODE_NONE)
        accuser = viewer->number;
    bool known = event->word <= member->partition_word;
    sim_tallies_on_false_death(w, viewer, member);
    if (event->accuser_id == sim_non_member_id(&w->directory) || w->nodes[accuser].has_forged) {
        count_death(w, viewer, member, SIM_METRIC_forged_dead);
    } else if (known || are_partitioned(w, accuser, member->number) ||
               are_partitioned(w, viewer->number, member->number)) {
        member->partition_word = known ? member->partition_word : event->word;
        count_death(w, viewer, member, SIM_METRIC_partition_dead);
    } else if (!is_exempt(member)) {
        count_death(w, viewer, member, SIM_METRIC_false_dead);
        bool own = event->accuser_id == w->directory.entries[viewer->number].id;
        if (own)
            count_death(w, viewer, member, SIM_METRIC_false_declared);
    }
}

/*
 * Record an observation for each update that this event covers. A node that learns of an update has
 * implicitly learned of the earlier ones.
 */
static void record_observed_updates(struct sim_world *w, const struct sim_node *viewer,
                                    const struct sim_node *member, const struct sl_event *event)
{
    struct sim_incident *all = w->watch.incidents[SIM_INCIDENT_UPDATE].all;
    for (uint32_t i = member->update; i != SIM_INCIDENT_NONE; i = all[i].earlier) {
        if (all[i].word <= event->previous_word)
            return;
        if (all[i].word <= event->word)
            sim_record_observation(&all[i], sim_world_elapsed_ns(w), viewer->number);
    }
}

static void handle_member_removed(struct sim_world *w, const struct sim_node *viewer,
                                  const struct sim_node *member, const struct sl_event *event)
{
    struct sim_incident *all = w->watch.incidents[SIM_INCIDENT_REMOVAL].all;
    bool is_alive = member->state != SIM_NODE_DOWN &&
                    generation_end_ns(w, member->number, event->word) == SIM_ENDLESS;
    /* A forged removal of a crashed member counts as a detection. */
    if (w->scenario->has_adversary && member->state == SIM_NODE_DOWN &&
        member->crash != SIM_INCIDENT_NONE)
        sim_record_observation(&w->watch.incidents[SIM_INCIDENT_CRASH].all[member->crash],
                               sim_world_elapsed_ns(w), viewer->number);
    sim_metric_add(w, SIM_METRIC_removed_seen, 1);
    sim_metric_add(w, SIM_METRIC_removed_living, is_alive && sl_word_is_live(event->previous_word));
    for (uint32_t i = member->removal; i != SIM_INCIDENT_NONE; i = all[i].earlier) {
        if (all[i].word < event->previous_word)
            return;
        if (all[i].word <= event->word)
            sim_record_observation(&all[i], sim_world_elapsed_ns(w), viewer->number);
    }
}

static void handle_policy_event(struct sim_world *w, const struct sim_node *viewer,
                                const struct sim_node *member, const struct sl_event *event)
{
    struct sim_incident *all = w->watch.incidents[SIM_INCIDENT_REVOCATION].all;
    if (event->type == SL_EVENT_REVOKED)
        sim_record_observation(&all[member->revocation], sim_world_elapsed_ns(w), viewer->number);
    else if (!sim_was_unrevoked(w, member->number))
        sim_metric_add(w, SIM_METRIC_unrevoked, 1);
    /* This node has only now lifted the revocation, so extend the grace period. */
    else if (!sim_is_revoked(w, member->number))
        w->authority.refused_until_ns[member->number] = w->now_ns + sim_fault_aftermath_ns(w);
}

/* Return the highest state word that was issued or forged under the member's name. */
static uint64_t max_issued_word(const struct sim_node *member)
{
    const struct sim_node *other = sim_node_with_same_name(member);
    uint64_t issued = sl_word_merge(member->issued, member->forged);
    return other == NULL ? issued
                         : sl_word_merge(issued, sl_word_merge(other->issued, other->forged));
}

static void check_out_of_service(struct sim_world *w, const struct sim_node *viewer,
                                 const struct sim_node *member, const struct sl_event *event)
{
    const struct sim_away *away = &member->away;
    if (w->now_ns >= away->until_ns || !away->is_known || member->forged != 0 ||
        sim_node_with_same_name(member) != NULL)
        return;
    if (event->type == SL_EVENT_MEMBER_UP)
        sim_record_violation(&w->invariants, SIM_RULE_STAYS_AWAY, sim_world_elapsed_ns(w),
                             viewer->number, member->number);
    /* A forged accusation that names the viewer as accuser looks like the viewer's own. */
    if (event->type == SL_EVENT_MEMBER_SUSPECT && away->service == SL_SERVICE_MAINTENANCE &&
        event->accuser_id == w->directory.entries[viewer->number].id && !viewer->has_forged)
        sim_record_violation(&w->invariants, SIM_RULE_EXEMPT, sim_world_elapsed_ns(w),
                             viewer->number, member->number);
}

static void handle_member_change(struct sim_world *w, const struct sim_node *viewer,
                                 struct sim_node *member, const struct sl_event *event)
{
    struct sim_change change = {
        .at_ns = sim_world_elapsed_ns(w),
        .viewer = viewer->number,
        .member = member->number,
        .word = event->word,
        .previous = event->previous_word,
        .issued = max_issued_word(member),
        .gone_ns = sim_time_since_generation_end(w, viewer->number, member->number, event->word),
        .grace_ns = sim_world_grace_ns(w),
    };
    bool forged = sl_word_incarnation(event->word) > sl_word_incarnation(member->issued);
    sim_metric_add(w, SIM_METRIC_forged_held, forged && member->forged != 0);
    if (sim_world_may_be_forged(w, member->number))
        sim_check_word_monotonic(&w->invariants, change.at_ns, change.viewer, change.member,
                                 change.previous, change.word);
    else
        sim_check_member_change(&w->invariants, &change);
    if (viewer->is_adversary || member->is_adversary)
        return;
    if (w->scenario->has_adversary && sl_word_status(event->word) == SL_LEFT &&
        sl_word_is_live(member->word) && event->word > member->word)
        count_death(w, viewer, member, SIM_METRIC_forged_dead);
    check_out_of_service(w, viewer, member, event);
    /* A restart at a new address is one change, although `updated` follows `alive`. */
    if (event->type != SL_EVENT_MEMBER_UPDATED || event->word != event->previous_word)
        sim_tallies_on_event(w, viewer, member, event);
    if (sl_word_status(event->word) == SL_LEFT)
        sim_fastprobe_reset_flaps(w, viewer, member);
    if (event->type == SL_EVENT_MEMBER_DEAD)
        handle_member_dead(w, viewer, member, event);
    else
        sim_tallies_on_member_change(w, viewer, member, event);
    record_observed_updates(w, viewer, member, event);
}

/* Record a node's report that another zone is unreachable, or reachable again. */
static void handle_zone_event(struct sim_world *w, const struct sim_node *viewer,
                              const struct sl_event *event)
{
    bool gone = event->type == SL_EVENT_ZONE_UNREACHABLE;
    struct sim_incident_list *list =
        &w->watch.incidents[gone ? SIM_INCIDENT_UNREACHABLE : SIM_INCIDENT_REACHABLE];
    if (event->cold == NULL) /* the reporting node has reaped all members of that zone */
        return;
    uint32_t zone = w->directory.entries[sim_directory_find(&w->directory, event->cold->id)].zone;
    sim_metric_add(w, gone ? SIM_METRIC_unreachable_seen : SIM_METRIC_reachable_seen, 1);
    for (uint32_t i = list->count; i-- > 0;) {
        if (list->all[i].node == zone) {
            sim_record_observation(&list->all[i], sim_world_elapsed_ns(w), viewer->number);
            return;
        }
    }
}

/* Find the node with this member ID. If two share a name, return the one that runs or ran last. */
static struct sim_node *find_member(const struct sim_world *w, uint64_t id)
{
    struct sim_node *first = &w->nodes[sim_directory_find(&w->directory, id)];
    struct sim_node *other = sim_node_with_same_name(first);
    if (other == NULL || first->state != SIM_NODE_DOWN)
        return first;
    return other->state != SIM_NODE_DOWN || other->down_ns > first->down_ns ? other : first;
}

void sim_oracle_handle_event(struct sim_world *w, struct sim_node *viewer,
                             const struct sl_event *event)
{
    w->trace = sim_trace_mix(w->trace, w->now_ns ^ (uint64_t)viewer->number << 40);
    w->trace = sim_trace_mix(w->trace, event->word ^ (uint64_t)event->type << 56);
    w->trace = sim_trace_mix(w->trace, event->id);
    viewer->has_events = true;
    if (sl_event_is_zone_reachability(event->type)) {
        handle_zone_event(w, viewer, event);
        return;
    }
    switch (event->type) {
    case SL_EVENT_MEMBER_REMOVED:
        handle_member_removed(w, viewer, find_member(w, event->id), event);
        handle_member_change(w, viewer, find_member(w, event->id), event);
        return;
    case SL_EVENT_MEMBER_ALIVE:
    case SL_EVENT_MEMBER_SUSPECT:
    case SL_EVENT_MEMBER_DEAD:
    case SL_EVENT_MEMBER_LEFT:
    case SL_EVENT_MEMBER_UPDATED:
        handle_member_change(w, viewer, find_member(w, event->id), event);
        return;
    case SL_EVENT_MEMBER_UP:
        viewer->up_sum += event->id;
        check_out_of_service(w, viewer, find_member(w, event->id), event);
        return;
    case SL_EVENT_MEMBER_DOWN:
        viewer->up_sum -= event->id;
        return;
    case SL_EVENT_SELF_JOINED:
        sim_node_mark_joined(viewer);
        sim_connectivity_check_join(viewer);
        w->watch.starts[viewer->start].took_ns =
            sim_world_elapsed_ns(w) - w->watch.starts[viewer->start].at_ns;
        return;
    case SL_EVENT_REVOKED:
    case SL_EVENT_UNREVOKED:
        handle_policy_event(w, viewer, find_member(w, event->id), event);
        return;
    case SL_EVENT_NEIGHBOR_UP:
    case SL_EVENT_NEIGHBOR_DOWN:
    case SL_EVENT_NEIGHBOR_DEGRADED:
        sim_fastprobe_event(w, viewer, find_member(w, event->id), event);
        return;
    case SL_EVENT_PLANE_DOWN:
    case SL_EVENT_PLANE_UP:
    case SL_EVENT_PATH_DOWN:
    case SL_EVENT_PATH_UP:
        handle_plane_event(w, event);
        return;
    case SL_EVENT_POLICY_STALE:
        sim_metric_add(w, SIM_METRIC_policies_stale, 1);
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
