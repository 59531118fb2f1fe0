/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/repairs.h"

#include "bench/sim/network/machine.h"
#include "bench/sim/world/world.h"
#include "lib/api/macros.h"

/* Tries of one request, and the fewest members that one request of a range sync asks for
 * (lib/gossip/sync/). */
#define TRIES         6
#define TURNS         12
#define RANGE_MEMBERS 16
/* Time to wait in turn for room in the byte cap. */
#define ROOM_NS       60000000000ull
#define BARE_TRY_NS   SL_SECOND_NS

static uint64_t patience_ns(const struct sl_config *c)
{
    return (c->probe_tries * c->probe_try_interval_ns + c->probe_helper_wait_ns) * 9 / 8;
}

/* An opening, and a range sync without any answer: at worst its ranges are asked one after the
 * other. */
uint64_t sim_repair_bound_ns(const struct sim_world *w)
{
    uint64_t ranges = w->scenario->node_count / RANGE_MEMBERS + 2;
    return (TURNS + TRIES + TRIES * ranges) * patience_ns(&w->scenario->options.config) + ROOM_NS;
}

/* All faults are over, and their consequences have spread. */
static bool is_quiet(const struct sim_world *w)
{
    uint64_t spread_ns = w->scenario->options.config.spread_ns;
    if (w->scenario->has_adversary && !w->scenario->signs_claims)
        spread_ns += SIM_FORGERIES_ECHO_NS;
    return sim_world_ns(w) > w->watch.last_action_ns + spread_ns;
}

static uint64_t life_of(const struct sim_world *w, uint32_t viewer, uint32_t member)
{
    const struct sl_view *view = sl_engine_view(w->nodes[viewer].engine);
    uint64_t word = sl_view_word(view, w->directory.entries[member].id);
    return sl_word_is_live(word) ? sl_word_incarnation(word) : 0;
}

static bool is_cut_from(const struct sim_world *w, uint32_t a, uint32_t b)
{
    return sim_places_between(&w->network.places, a, b)->cut ||
           sim_places_between(&w->network.places, b, a)->cut;
}

/* Others refuse what a revoked node sends, and send it nothing. */
static bool has_revoked(const struct sim_world *w, const struct sim_repair *r, uint32_t member)
{
    return sim_authority_revokes(w, member) || sim_authority_revokes(w, r->node) ||
           sim_authority_revokes(w, r->peer);
}

/* A cut still separates the member from one of the two, which therefore accuses it again and again;
 * or two nodes claim to be the member. */
static bool keeps_changing(const struct sim_world *w, const struct sim_repair *r, uint32_t member)
{
    const struct sim_node *claimant = &w->nodes[member];
    bool restless = is_cut_from(w, member, r->node) || is_cut_from(w, member, r->peer) ||
                    (claimant->state != SIM_NODE_DOWN && sim_node_is_doubled(claimant));
    bool is_one_of_them = member == r->node || member == r->peer;
    for (uint32_t i = 0; i < w->scenario->node_count && is_one_of_them && !restless; i++)
        restless = is_cut_from(w, member, i);
    return restless;
}

static void follow(struct sim_node *node, uint32_t peer, uint64_t number)
{
    struct sim_world *w = node->world;
    struct sim_repair *r = &w->repairs.followed[w->repairs.count];
    *r = (struct sim_repair){
        .node = node->number,
        .peer = peer,
        .life = node->life,
        .peer_life = w->nodes[peer].life,
        .number = number,
        .failed = sl_engine_stats(node->engine)->syncs_failed,
        .began_ns = w->now_ns,
    };
    for (uint32_t i = 0; i < w->scenario->node_count && r->count < SIM_REPAIR_MEMBERS_MAX; i++) {
        if (life_of(w, r->node, i) != life_of(w, peer, i) && !has_revoked(w, r, i) &&
            !keeps_changing(w, r, i))
            r->members[r->count++] = i;
    }
    w->repairs.count += r->count > 0;
}

/* A node without an answer may ask another peer: then the session is no longer between these
 * two. */
static void forget_others(struct sim_repairs *repairs, uint32_t node, uint32_t peer)
{
    for (uint32_t i = 0; i < repairs->count; i++) {
        struct sim_repair *r = &repairs->followed[i];
        if (r->node == node && r->peer != peer && r->ended_ns == 0)
            *r = repairs->followed[--repairs->count];
    }
}

void sim_repairs_asked(struct sim_node *node, uint32_t peer)
{
    struct sim_world *w = node->world;
    const struct sl_engine_stats *stats = sl_engine_stats(node->engine);
    if (stats->syncs_started == node->sync_number) {
        forget_others(&w->repairs, node->number, peer);
        return;
    }
    node->sync_number = stats->syncs_started;
    node->sync_began_ns = w->now_ns;
    if (stats->phase == SL_PHASE_MEMBER && w->repairs.count < SIM_REPAIRS_MAX && is_quiet(w) &&
        peer < w->scenario->node_count && w->nodes[peer].state == SIM_NODE_UP)
        follow(node, peer, node->sync_number);
}

static uint32_t differing(const struct sim_world *w, const struct sim_repair *r)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->count; i++)
        count += life_of(w, r->node, r->members[i]) != life_of(w, r->peer, r->members[i]);
    return count;
}

/* A member that the other view holds dead is probed, then suspected, then probed for the last time;
   this takes twice as long on a node with poor health. If the member has never answered the node,
   the tries of both probes are a second apart (lib/gossip/node/silent_addresses.h). */
static uint64_t effect_ns(const struct sl_config *c)
{
    uint64_t asked_ns = c->probe_tries * c->probe_try_interval_ns +
                        (c->probe_helper_rounds + 1) * c->probe_helper_wait_ns;
    uint64_t bare_ns = (c->probe_tries - 1) * BARE_TRY_NS;
    return 2 * (2 * asked_ns + c->suspicion_max_ns + c->spread_ns) + 2 * bare_ns;
}

/* Long frames may be lost on this way. */
static bool loses_long_frames(const struct sim_world *w, uint32_t from, uint32_t to)
{
    uint32_t mtu = sim_places_between(&w->network.places, from, to)->mtu_bytes;
    return mtu != 0 && mtu < w->scenario->options.config.frame_bytes;
}

/* A node that still joins has only a part of its table for members that others name unsolicited. */
static bool refuses_members(const struct sim_node *node)
{
    return node->was_full || node->joined_ns == SIM_NEVER;
}

/* No session can repair what had no room in a table or on the way. */
static bool lacks_room(const struct sim_world *w, const struct sim_repair *r)
{
    return refuses_members(&w->nodes[r->node]) || refuses_members(&w->nodes[r->peer]) ||
           loses_long_frames(w, r->node, r->peer) || loses_long_frames(w, r->peer, r->node);
}

/* Returns whether the session needs no further look. */
static bool judge(struct sim_world *w, struct sim_repair *r)
{
    const struct sim_node *node = &w->nodes[r->node], *peer = &w->nodes[r->peer];
    if (node->state != SIM_NODE_UP || peer->state != SIM_NODE_UP || node->life != r->life ||
        peer->life != r->peer_life || !is_quiet(w) || lacks_room(w, r))
        return true;
    const struct sl_engine_stats *stats = sl_engine_stats(node->engine);
    if (stats->syncs_finished < r->number)
        return false;
    if (r->ended_ns == 0) {
        r->ended_ns = w->now_ns;
        if (stats->syncs_failed > r->failed)
            return true; /* a lost answer may have been the one that mattered */
    }
    uint32_t left = differing(w, r);
    bool late = w->now_ns - r->ended_ns > effect_ns(&w->scenario->options.config);
    if (left == r->count && !late)
        return false;
    w->repairs.judged++;
    sim_check_repair(&w->invariants, sim_world_ns(w), r->node, r->peer, r->count, left);
    return true;
}

void sim_repairs_run(struct sim_world *w)
{
    struct sim_repairs *repairs = &w->repairs;
    for (uint32_t i = 0; i < repairs->count;) {
        if (judge(w, &repairs->followed[i]))
            repairs->followed[i] = repairs->followed[--repairs->count];
        else
            i++;
    }
}

void sim_repairs_check_ends(struct sim_world *w)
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
        else if (is_over || !sim_check_session(&w->invariants, sim_world_ns(w), i,
                                               w->now_ns - node->sync_began_ns, bound_ns))
            node->sync_began_ns = 0; /* reported once */
    }
}
