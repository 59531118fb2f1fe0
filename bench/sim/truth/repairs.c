/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/repairs.h"

#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/api/macros.h"

/* Retry limits and minimum range size of the sync protocol (lib/gossip/sync/). */
#define TRIES             6
#define ROUNDS            12
#define RANGE_MEMBERS     16
/* Time that a session may spend waiting for bandwidth. */
#define BANDWIDTH_WAIT_NS 60000000000ull
#define BARE_TRY_NS       SL_SECOND_NS

static uint64_t request_timeout_ns(const struct sl_config *c)
{
    return (c->probe_tries * c->probe_try_interval_ns + c->probe_helper_wait_ns) * 9 / 8;
}

/* In the worst case, the opening exchange and then each range time out in sequence. */
uint64_t sim_repair_bound_ns(const struct sim_world *w)
{
    uint64_t ranges = w->scenario->node_count / RANGE_MEMBERS + 2;
    return (ROUNDS + TRIES + TRIES * ranges) * request_timeout_ns(&w->scenario->options.config) +
           BANDWIDTH_WAIT_NS;
}

/* Return true if the effects of the last action have had time to propagate. */
static bool has_last_action_settled(const struct sim_world *w)
{
    uint64_t dissemination_ns = w->scenario->options.config.dissemination_ns;
    if (w->scenario->has_adversary && !w->scenario->signs_claims)
        dissemination_ns += SIM_FORGERIES_ECHO_NS;
    return sim_world_elapsed_ns(w) > w->watch.last_action_ns + dissemination_ns;
}

static uint64_t live_incarnation(const struct sim_world *w, uint32_t viewer, uint32_t member)
{
    const struct sl_view *view = sl_engine_view(w->nodes[viewer].engine);
    uint64_t word = sl_view_word(view, w->directory.entries[member].id);
    return sl_word_is_live(word) ? sl_word_incarnation(word) : 0;
}

static bool are_partitioned(const struct sim_world *w, uint32_t a, uint32_t b)
{
    return sim_path_between_nodes(&w->network.segments, a, b)->is_partitioned ||
           sim_path_between_nodes(&w->network.segments, b, a)->is_partitioned;
}

/*
 * Return true if the member or either sync partner is revoked. Peers neither accept frames from a
 * revoked node nor send it any.
 */
static bool involves_revoked_node(const struct sim_world *w, const struct sim_repair *r,
                                  uint32_t member)
{
    return sim_is_revoked(w, member) || sim_is_revoked(w, r->node) || sim_is_revoked(w, r->peer);
}

/*
 * Return true if the views of this member cannot converge, because a partition causes repeated
 * accusations or two nodes use its name.
 */
static bool is_unstable(const struct sim_world *w, const struct sim_repair *r, uint32_t member)
{
    const struct sim_node *claimant = &w->nodes[member];
    bool unstable = are_partitioned(w, member, r->node) || are_partitioned(w, member, r->peer) ||
                    (claimant->state != SIM_NODE_DOWN && sim_node_has_name_conflict(claimant));
    bool is_one_of_them = member == r->node || member == r->peer;
    for (uint32_t i = 0; i < w->scenario->node_count && is_one_of_them && !unstable; i++)
        unstable = are_partitioned(w, member, i);
    return unstable;
}

static void track_session(struct sim_node *node, uint32_t peer, uint64_t number)
{
    struct sim_world *w = node->world;
    struct sim_repair *r = &w->repairs.followed[w->repairs.count];
    *r = (struct sim_repair){
        .node = node->number,
        .peer = peer,
        .start_count = node->start_count,
        .peer_start_count = w->nodes[peer].start_count,
        .number = number,
        .failed = sl_engine_stats(node->engine)->syncs_failed,
        .began_ns = w->now_ns,
    };
    for (uint32_t i = 0; i < w->scenario->node_count && r->count < SIM_REPAIR_MEMBERS_MAX; i++) {
        if (live_incarnation(w, r->node, i) != live_incarnation(w, peer, i) &&
            !involves_revoked_node(w, r, i) && !is_unstable(w, r, i))
            r->members[r->count++] = i;
    }
    w->repairs.count += r->count > 0;
}

/* Stop tracking a session when the node switches to a different peer. */
static void untrack_if_peer_changed(struct sim_repairs *repairs, uint32_t node, uint32_t peer)
{
    for (uint32_t i = 0; i < repairs->count; i++) {
        struct sim_repair *r = &repairs->followed[i];
        if (r->node == node && r->peer != peer && r->ended_ns == 0)
            *r = repairs->followed[--repairs->count];
    }
}

void sim_repairs_record_request(struct sim_node *node, uint32_t peer)
{
    struct sim_world *w = node->world;
    const struct sl_engine_stats *stats = sl_engine_stats(node->engine);
    if (stats->syncs_started == node->sync_number) {
        untrack_if_peer_changed(&w->repairs, node->number, peer);
        return;
    }
    node->sync_number = stats->syncs_started;
    node->sync_began_ns = w->now_ns;
    if (stats->phase == SL_PHASE_MEMBER && w->repairs.count < SIM_REPAIRS_MAX &&
        has_last_action_settled(w) && peer < w->scenario->node_count &&
        w->nodes[peer].state == SIM_NODE_UP)
        track_session(node, peer, node->sync_number);
}

static uint32_t count_differences(const struct sim_world *w, const struct sim_repair *r)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->count; i++)
        count += live_incarnation(w, r->node, r->members[i]) !=
                 live_incarnation(w, r->peer, r->members[i]);
    return count;
}

/*
 * Return how long a session may need to have an effect. A member that the peer considers dead is
 * probed, suspected and probed again, which takes twice as long with poor local health. Retries to
 * an address that has never replied are one second apart.
 */
static uint64_t effect_deadline_ns(const struct sl_config *c)
{
    uint64_t probe_ns = c->probe_tries * c->probe_try_interval_ns +
                        (c->probe_helper_rounds + 1) * c->probe_helper_wait_ns;
    uint64_t bare_ns = (c->probe_tries - 1) * BARE_TRY_NS;
    return 2 * (2 * probe_ns + c->suspicion_max_ns + c->dissemination_ns) + 2 * bare_ns;
}

/* Return true if the path MTU is smaller than the largest frame. */
static bool loses_long_frames(const struct sim_world *w, uint32_t from, uint32_t to)
{
    uint32_t mtu = sim_path_between_nodes(&w->network.segments, from, to)->mtu_bytes;
    return mtu != 0 && mtu < w->scenario->options.config.frame_bytes;
}

/*
 * Return true if the node may reject new members: its table has overflowed, or it is still joining
 * and therefore limits provisional members.
 */
static bool refuses_members(const struct sim_node *node)
{
    return node->was_full || node->joined_ns == SIM_NEVER;
}

/*
 * Return true if the session may be unable to repair the views, because a node rejects new members
 * or the path MTU drops long frames.
 */
static bool is_capacity_limited(const struct sim_world *w, const struct sim_repair *r)
{
    return refuses_members(&w->nodes[r->node]) || refuses_members(&w->nodes[r->peer]) ||
           loses_long_frames(w, r->node, r->peer) || loses_long_frames(w, r->peer, r->node);
}

/* Return true once the session no longer needs to be tracked. */
static bool evaluate_session(struct sim_world *w, struct sim_repair *r)
{
    const struct sim_node *node = &w->nodes[r->node], *peer = &w->nodes[r->peer];
    if (node->state != SIM_NODE_UP || peer->state != SIM_NODE_UP ||
        node->start_count != r->start_count || peer->start_count != r->peer_start_count ||
        !has_last_action_settled(w) || is_capacity_limited(w, r))
        return true;
    const struct sl_engine_stats *stats = sl_engine_stats(node->engine);
    if (stats->syncs_finished < r->number)
        return false;
    if (r->ended_ns == 0) {
        r->ended_ns = w->now_ns;
        if (stats->syncs_failed > r->failed)
            return true; /* a failed session need not make progress */
    }
    uint32_t left = count_differences(w, r);
    bool late = w->now_ns - r->ended_ns > effect_deadline_ns(&w->scenario->options.config);
    if (left == r->count && !late)
        return false;
    w->repairs.checked++;
    sim_check_repair(&w->invariants, sim_world_elapsed_ns(w), r->node, r->peer, r->count, left);
    return true;
}

void sim_repairs_run(struct sim_world *w)
{
    struct sim_repairs *repairs = &w->repairs;
    for (uint32_t i = 0; i < repairs->count;) {
        if (evaluate_session(w, &repairs->followed[i]))
            repairs->followed[i] = repairs->followed[--repairs->count];
        else
            i++;
    }
}

void sim_repairs_check_termination(struct sim_world *w)
{
    uint64_t bound_ns = sim_repair_bound_ns(w);
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        struct sim_node *node = &w->nodes[i];
        if (node->sync_began_ns == 0)
            continue;
        bool is_over = node->state == SIM_NODE_DOWN ||
                       sl_engine_stats(node->engine)->syncs_finished >= node->sync_number;
        if (node->state == SIM_NODE_PAUSED || node->is_starved)
            node->sync_began_ns = w->now_ns;
        else if (is_over || !sim_check_sync_duration(&w->invariants, sim_world_elapsed_ns(w), i,
                                                     w->now_ns - node->sync_began_ns, bound_ns))
            node->sync_began_ns = 0; /* stop checking, so that a violation is reported only once */
    }
}
