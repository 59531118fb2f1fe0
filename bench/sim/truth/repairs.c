/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/repairs.h"

#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/base/macros.h"

/* Retry limits and minimum range size of the sync protocol (lib/gossip/sync/). */
#define TRIES                6
#define ROUNDS               12
#define RANGE_MEMBERS        16
/* Time that a session may spend waiting for bandwidth. */
#define BANDWIDTH_WAIT_NS    (60 * SL_SECOND_NS)
#define UNVALIDATED_RETRY_NS SL_SECOND_NS
/* With more loss, the probes and pushes that follow a session are likely to fail. */
#define LOSS_MAX_PPM         750000

static uint64_t request_timeout_ns(const struct sl_config *config)
{
    return (config->probe_tries * config->probe_try_interval_ns + config->probe_helper_wait_ns) *
           9 / 8;
}

/* In the worst case, a sync session's opening exchange and then each ID range time out in turn. */
uint64_t sim_max_sync_duration_ns(const struct sim_world *world)
{
    uint64_t ranges = world->scenario->node_count / RANGE_MEMBERS + 2;
    return (ROUNDS + TRIES + TRIES * ranges) *
               request_timeout_ns(&world->scenario->options.config) +
           BANDWIDTH_WAIT_NS;
}

/* Return true if the effects of the last action have had time to propagate. */
static bool has_last_action_settled(const struct sim_world *world)
{
    uint64_t dissemination_ns = world->scenario->options.config.dissemination_ns;
    if (world->scenario->has_adversary && !world->scenario->signs_claims)
        dissemination_ns += SIM_FORGERY_AFTERMATH_NS;
    return sim_world_elapsed_ns(world) > world->watch.last_action_ns + dissemination_ns;
}

static uint64_t live_incarnation(const struct sim_world *world, uint32_t viewer, uint32_t member)
{
    const struct sl_view *view = sl_engine_view(world->nodes[viewer].engine);
    uint64_t word = sl_view_word(view, world->directory.entries[member].id);
    return sl_word_is_live(word) ? sl_word_incarnation(word) : 0;
}

static bool lacks_carrier(const struct sim_node *node)
{
    return node->world->now_ns < node->leases.fault_until_ns[SIM_FAULT_CARRIER];
}

static bool are_partitioned(const struct sim_world *world, uint32_t a, uint32_t b)
{
    return lacks_carrier(&world->nodes[a]) || lacks_carrier(&world->nodes[b]) ||
           sim_path_between_nodes(&world->network.segments, a, b)->is_partitioned ||
           sim_path_between_nodes(&world->network.segments, b, a)->is_partitioned;
}

/*
 * Return true if the member or either sync partner is revoked. Peers neither accept frames from a
 * revoked node nor send it any.
 */
static bool involves_revoked_node(const struct sim_world *world, const struct sim_repair *repair,
                                  uint32_t member)
{
    return sim_is_revoked(world, member) || sim_is_revoked(world, repair->node) ||
           sim_is_revoked(world, repair->peer);
}

/*
 * Return true if the views of this member cannot converge, because a partition causes repeated
 * accusations or two nodes use its name.
 */
static bool is_member_unstable(const struct sim_world *world, const struct sim_repair *repair,
                               uint32_t member)
{
    const struct sim_node *claimant = &world->nodes[member];
    bool unstable = are_partitioned(world, member, repair->node) ||
                    are_partitioned(world, member, repair->peer) ||
                    (claimant->state != SIM_NODE_DOWN && sim_node_has_name_conflict(claimant));
    bool is_sync_partner = member == repair->node || member == repair->peer;
    for (uint32_t i = 0; i < world->scenario->node_count && is_sync_partner && !unstable; i++)
        unstable = are_partitioned(world, member, i);
    return unstable;
}

static void track_session(struct sim_node *node, uint32_t peer, uint64_t number)
{
    struct sim_world *world = node->world;
    struct sim_repair *repair = &world->repairs.followed[world->repairs.count];
    *repair = (struct sim_repair){
        .node = node->number,
        .peer = peer,
        .start_count = node->start_count,
        .peer_start_count = world->nodes[peer].start_count,
        .number = number,
        .failed = sl_engine_stats(node->engine)->syncs_failed,
        .began_ns = world->now_ns,
    };
    for (uint32_t i = 0; i < world->scenario->node_count && repair->count < SIM_REPAIR_MEMBERS_MAX;
         i++) {
        if (live_incarnation(world, repair->node, i) != live_incarnation(world, peer, i) &&
            !involves_revoked_node(world, repair, i) && !is_member_unstable(world, repair, i))
            repair->members[repair->count++] = i;
    }
    world->repairs.count += repair->count > 0;
}

/* Stop tracking a session when the node switches to a different peer. */
static void untrack_if_peer_changed(struct sim_repairs *repairs, uint32_t node, uint32_t peer)
{
    for (uint32_t i = 0; i < repairs->count; i++) {
        struct sim_repair *repair = &repairs->followed[i];
        if (repair->node == node && repair->peer != peer && repair->ended_ns == 0)
            *repair = repairs->followed[--repairs->count];
    }
}

void sim_repairs_record_request(struct sim_node *node, uint32_t peer)
{
    struct sim_world *world = node->world;
    const struct sl_engine_stats *stats = sl_engine_stats(node->engine);
    if (stats->syncs_started == node->sync_number) {
        untrack_if_peer_changed(&world->repairs, node->number, peer);
        return;
    }
    node->sync_number = stats->syncs_started;
    node->sync_began_ns = world->now_ns;
    if (stats->phase == SL_PHASE_MEMBER && world->repairs.count < SIM_REPAIRS_MAX &&
        has_last_action_settled(world) && peer < world->scenario->node_count &&
        world->nodes[peer].state == SIM_NODE_UP)
        track_session(node, peer, node->sync_number);
}

static uint32_t count_differences(const struct sim_world *world, const struct sim_repair *repair)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < repair->count; i++)
        count += live_incarnation(world, repair->node, repair->members[i]) !=
                 live_incarnation(world, repair->peer, repair->members[i]);
    return count;
}

/*
 * Return how long a session may need to have an effect. A member that the peer considers dead is
 * probed, suspected and probed again, which takes twice as long with poor local health. Retries to
 * an address that has never replied are one second apart.
 */
static uint64_t sync_effect_deadline_ns(const struct sl_config *config)
{
    uint64_t probe_ns = config->probe_tries * config->probe_try_interval_ns +
                        (config->probe_helper_rounds + 1) * config->probe_helper_wait_ns;
    uint64_t unvalidated_ns = (config->probe_tries - 1) * UNVALIDATED_RETRY_NS;
    return 2 * (2 * probe_ns + config->suspicion_max_ns + config->dissemination_ns) +
           2 * unvalidated_ns;
}

/* Return true if the path loses most frames, or all that have the maximum length. */
static bool is_path_impaired(const struct sim_world *world, uint32_t from, uint32_t to)
{
    const struct sim_path *path = sim_path_between_nodes(&world->network.segments, from, to);
    return path->loss > LOSS_MAX_PPM ||
           (path->mtu_bytes != 0 && path->mtu_bytes < world->scenario->options.config.frame_bytes);
}

/*
 * Return true if the node may reject new members: its table has overflowed, or it is still joining
 * and therefore limits the members that it learns from unsolicited gossip.
 */
static bool may_reject_new_members(const struct sim_node *node)
{
    return node->was_full || node->joined_ns == SIM_NEVER;
}

/*
 * Return true if the session may be unable to repair the views, because a node rejects new members
 * or the path is impaired.
 */
static bool is_capacity_limited(const struct sim_world *world, const struct sim_repair *repair)
{
    return may_reject_new_members(&world->nodes[repair->node]) ||
           may_reject_new_members(&world->nodes[repair->peer]) ||
           is_path_impaired(world, repair->node, repair->peer) ||
           is_path_impaired(world, repair->peer, repair->node);
}

/*
 * Check that a finished sync session reduced the difference between the two views. Return true once
 * the session no longer needs to be tracked.
 */
static bool evaluate_session(struct sim_world *world, struct sim_repair *repair)
{
    const struct sim_node *node = &world->nodes[repair->node], *peer = &world->nodes[repair->peer];
    if (node->state != SIM_NODE_UP || peer->state != SIM_NODE_UP ||
        node->start_count != repair->start_count || peer->start_count != repair->peer_start_count ||
        !has_last_action_settled(world) || is_capacity_limited(world, repair))
        return true;
    const struct sl_engine_stats *stats = sl_engine_stats(node->engine);
    if (stats->syncs_finished < repair->number)
        return false;
    if (repair->ended_ns == 0) {
        repair->ended_ns = world->now_ns;
        if (stats->syncs_failed > repair->failed)
            return true; /* a failed session need not make progress */
    }
    uint32_t left = count_differences(world, repair);
    bool late = world->now_ns - repair->ended_ns >
                sync_effect_deadline_ns(&world->scenario->options.config);
    if (left == repair->count && !late)
        return false;
    world->repairs.checked++;
    sim_check_sync_progress(&world->invariants, sim_world_elapsed_ns(world), repair->node,
                            repair->peer, repair->count, left);
    return true;
}

void sim_repairs_check_sessions(struct sim_world *world)
{
    struct sim_repairs *repairs = &world->repairs;
    for (uint32_t i = 0; i < repairs->count;) {
        if (evaluate_session(world, &repairs->followed[i]))
            repairs->followed[i] = repairs->followed[--repairs->count];
        else
            i++;
    }
}

void sim_repairs_check_termination(struct sim_world *world)
{
    uint64_t bound_ns = sim_max_sync_duration_ns(world);
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        struct sim_node *node = &world->nodes[i];
        if (node->sync_began_ns == 0)
            continue;
        bool is_over = node->state == SIM_NODE_DOWN ||
                       sl_engine_stats(node->engine)->syncs_finished >= node->sync_number;
        if (node->state == SIM_NODE_PAUSED || node->is_starved)
            node->sync_began_ns = world->now_ns;
        else if (is_over ||
                 !sim_check_sync_duration(&world->invariants, sim_world_elapsed_ns(world), i,
                                          world->now_ns - node->sync_began_ns, bound_ns))
            node->sync_began_ns = 0; /* stop checking, so that a violation is reported only once */
    }
}
