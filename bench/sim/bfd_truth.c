/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the verdicts of BFD sessions with what happened to their nodes and paths. */
#include "bench/sim/bfd.h"
#include "bench/sim/settings.h"
#include "bench/sim/world.h"

/* Allowance for ticks and for hosts that are a little late. */
#define SLACK_NS    2000000u
/* Clocks drift by less than a hundredth. */
#define DRIFT_SHARE 100
/* How often a fast neighbour's timeout restarts while this node cannot send
 * (lib/modules/fastprobe/verdict.c). */
#define EXCUSES     16
/* The time that a fast neighbour's first answer may take. */
#define FIRST_NS    1000000000u
#define NS_OF_SLOW  (1000ull * SL_BFD_SLOW_US)

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static struct sim_side *peer_of(const struct sim_world *w, const struct sim_side *side)
{
    return &w->sessions.sides[(side - w->sessions.sides) ^ 1];
}

static const struct sim_way *way_to(const struct sim_world *w, const struct sim_side *side)
{
    return sim_places_between(&w->network.places, side->other, side->node);
}

/* Returns the other node's longest pause that a session must survive: all but one of its intervals
 * may lack a packet. Ticks make each pause a little longer. */
static uint64_t promised_ns(const struct sim_side *side)
{
    uint64_t interval_ns = side->asked->interval_ns;
    return sim_side_is_by_gossip(side)
               ? 0
               : (side->asked->multiplier - 1) * interval_ns + interval_ns / SIM_MOMENTS;
}

/* ---- faults ---- */

static uint64_t clogged_since_ns(const struct sim_world *w, const struct sim_node *node)
{
    bool is_clogged = w->now_ns >= node->clog_from_ns && w->now_ns < node->clog_until_ns;
    return is_clogged ? node->clog_from_ns : SIM_NEVER;
}

/* Returns since when no packet can reach this side; SIM_NEVER: packets can. */
static uint64_t deaf_since_ns(const struct sim_world *w, const struct sim_side *side)
{
    const struct sim_node *other = &w->nodes[side->other];
    const struct sim_way *way = way_to(w, side);
    uint64_t since_ns =
        least(clogged_since_ns(w, other), clogged_since_ns(w, &w->nodes[side->node]));
    if (way->cut)
        since_ns = least(since_ns, way->cut_ns);
    if (other->state == SIM_NODE_DOWN)
        since_ns = least(since_ns, other->down_ns);
    if (other->state == SIM_NODE_PAUSED && w->now_ns - other->paused_ns > promised_ns(side))
        since_ns = least(since_ns, other->paused_ns);
    return since_ns;
}

/* A starved node gets its usual pace back only at its first poll after the end. */
static uint64_t starved_until_ns(const struct sim_node *node)
{
    return node->starved_until_ns + node->poll_every_ns;
}

/* Returns when the node recovered from its last fault. */
static uint64_t whole_since_ns(const struct sim_node *node, uint64_t promise_ns)
{
    bool was_long = node->resumed_ns > node->paused_ns + promise_ns;
    uint64_t since_ns = most(node->born_ns, was_long ? node->resumed_ns : 0);
    return most(since_ns, most(node->clog_until_ns, starved_until_ns(node)));
}

/* When the last fault of the session's path and nodes has ended, or will end. */
static uint64_t good_since_ns(const struct sim_world *w, const struct sim_side *side)
{
    uint64_t nodes_ns = most(whole_since_ns(&w->nodes[side->node], promised_ns(side)),
                             whole_since_ns(&w->nodes[side->other], promised_ns(side)));
    return most(nodes_ns, most(way_to(w, side)->healed_ns, way_to(w, peer_of(w, side))->healed_ns));
}

static uint64_t fault_since_ns(const struct sim_world *w, const struct sim_side *side)
{
    return least(deaf_since_ns(w, side), deaf_since_ns(w, peer_of(w, side)));
}

/* ---- changes ---- */

static struct sim_lasting lasting(const struct sim_world *w, const struct sim_side *side,
                                  uint64_t lasted_ns, uint64_t bound_ns)
{
    return (struct sim_lasting){sim_world_ns(w), side->node, side->other, lasted_ns, bound_ns};
}

/* Returns how long the side has received nothing, without the time that its own node was paused. */
static uint64_t silent_ns(const struct sim_world *w, const struct sim_side *side)
{
    const struct sim_node *node = &w->nodes[side->node];
    uint64_t silent_ns = w->now_ns - side->heard_ns;
    if (node->resumed_ns <= side->heard_ns)
        return silent_ns;
    /* Only the time after the next timer's deadline counts as a pause. */
    uint64_t stood_ns = node->resumed_ns - most(node->paused_ns, side->heard_ns);
    return silent_ns - stood_ns + least(stood_ns, side->asked->interval_ns);
}

/* Counts a false alarm if the side timed out although its path was good. */
static void blame(struct sim_world *w, const struct sim_side *side)
{
    bool by_gossip = sim_side_is_by_gossip(side);
    uint64_t echo_ns = by_gossip ? sim_world_echo_ns(w) : side->detection_ns + 2 * side->delay_ns;
    if (w->now_ns < good_since_ns(w, side) + echo_ns || (!by_gossip && !peer_of(w, side)->is_up))
        return;
    if (w->nodes[side->other].has_left || sim_authority_revokes(w, side->other))
        return;
    sim_world_count(w, SIM_METRIC_sessions_false_down, 1);
    uint64_t calm_ns = w->now_ns - most(side->lost_ns, side->late_ns);
    if (!by_gossip && calm_ns > side->detection_ns + side->asked->interval_ns + echo_ns)
        sim_check_pause(&w->invariants, sim_world_ns(w), side->node, side->other);
}

static void went_down(struct sim_world *w, struct sim_side *side, bool is_silence)
{
    uint64_t fault_ns = fault_since_ns(w, side);
    if (is_silence && !sim_side_is_by_gossip(side)) {
        struct sim_lasting silence = lasting(w, side, silent_ns(w, side),
                                             side->detection_ns - side->detection_ns / DRIFT_SHARE);
        sim_check_silence(&w->invariants, &silence);
    }
    if (fault_ns != SIM_NEVER)
        sim_times_add(&w->sessions.down, w->now_ns - fault_ns);
    else if (is_silence)
        blame(w, side);
}

void sim_sessions_changed(struct sim_world *w, struct sim_side *side, bool is_up, bool is_silence)
{
    if (side->is_up == is_up)
        return;
    side->is_up = is_up;
    if (!is_up)
        went_down(w, side, is_silence);
    else if (side->changed_ns != 0 && good_since_ns(w, side) <= w->now_ns)
        sim_times_add(&w->sessions.up, w->now_ns - most(side->changed_ns, good_since_ns(w, side)));
    side->changed_ns = w->now_ns;
}

/* ---- what must hold at any time ---- */

/* Returns how long a side may stay up without receiving; SIM_NEVER: gossip decides, with no
 * bound. */
static uint64_t bearable_ns(const struct sim_world *w, const struct sim_side *side)
{
    const struct sl_near_config *near = sim_settings_near(w->scenario, side->node);
    uint64_t id = w->directory.entries[side->other].id;
    if (!sim_side_is_by_gossip(side))
        return side->detection_ns + side->detection_ns / DRIFT_SHARE + SLACK_NS;
    enum sl_near_state state = sl_near_state(w->nodes[side->node].engine, id);
    if (near == NULL || state == SL_NEAR_NONE)
        return SIM_NEVER;
    uint64_t window_ns = (near->multiplier + 1) * near->interval_ns;
    return (1 + EXCUSES) * (state == SL_NEAR_STARTING ? FIRST_NS : window_ns) + SLACK_NS;
}

static void check_up(struct sim_world *w, const struct sim_side *side)
{
    const struct sim_node *node = &w->nodes[side->node];
    uint64_t from_ns = most(node->born_ns, most(node->resumed_ns, starved_until_ns(node)));
    uint64_t heard_ns = sim_side_is_by_gossip(side) ? deaf_since_ns(w, side) : side->heard_ns;
    from_ns = most(from_ns, most(heard_ns, side->changed_ns));
    if (from_ns >= w->now_ns)
        return;
    struct sim_lasting deafness = lasting(w, side, w->now_ns - from_ns, bearable_ns(w, side));
    sim_check_heard(&w->invariants, &deafness);
}

/* Packets of sessions that are down come once a second: three are needed, and a side that has
 * received some may wait for more until it times out. If packets are authenticated, a node that
 * restarts is refused for up to two detection times (RFC 5880, 6.8.1, bfd.AuthSeqKnown). */
static uint64_t return_ns(const struct sim_world *w, const struct sim_side *side)
{
    uint64_t slow_ns = most(NS_OF_SLOW, side->asked->interval_ns);
    uint64_t way_ns = way_to(w, side)->delay_ns + way_to(w, peer_of(w, side))->delay_ns;
    uint32_t detections = w->scenario->is_sealed ? 3 : 1;
    return (3 + detections * side->asked->multiplier) * slow_ns + 3 * way_ns;
}

/* A session by gossip needs time for all views to agree. A fast neighbour needs time for its
 * longest back-off to end. */
static void check_unknown(struct sim_world *w, const struct sim_side *side)
{
    uint64_t calm_ns = sim_world_ns(w) - least(w->watch.last_action_ns, sim_world_ns(w));
    struct sim_lasting wait =
        lasting(w, side, calm_ns, sim_settle_ns(w->scenario) + SIM_HELD_NS_MAX);
    if (sim_network_is_good(&w->network, side->node, side->other) &&
        !sim_authority_revokes(w, side->node) && !sim_authority_revokes(w, side->other))
        sim_check_return(&w->invariants, &wait);
}

static void check_down(struct sim_world *w, const struct sim_side *side)
{
    uint64_t lost_ns = most(side->lost_ns, peer_of(w, side)->lost_ns);
    uint64_t from_ns = most(side->changed_ns, most(good_since_ns(w, side), lost_ns));
    if (from_ns >= w->now_ns || fault_since_ns(w, side) != SIM_NEVER)
        return;
    if (sim_side_is_by_gossip(side)) {
        check_unknown(w, side);
        return;
    }
    struct sim_lasting wait = lasting(w, side, w->now_ns - from_ns, return_ns(w, side));
    sim_check_return(&w->invariants, &wait);
}

void sim_sessions_check(struct sim_world *w)
{
    for (uint32_t i = 0; i < w->sessions.count; i++) {
        const struct sim_side *side = &w->sessions.sides[i];
        if (w->nodes[side->node].state != SIM_NODE_UP)
            continue;
        if (side->is_up)
            check_up(w, side);
        else
            check_down(w, side);
    }
}

/* ---- figures ---- */

void sim_sessions_finish(struct sim_world *w)
{
    struct sim_sessions *s = &w->sessions;
    uint64_t *values = w->metrics.values;
    for (uint32_t i = 0; i < s->count; i++)
        values[SIM_METRIC_sessions_up] += s->sides[i].is_up;
    values[SIM_METRIC_session_down_p50] = sim_times_percentile(&s->down, 50);
    values[SIM_METRIC_session_down_p99] = sim_times_percentile(&s->down, 99);
    values[SIM_METRIC_session_down_max] = sim_times_percentile(&s->down, 100);
    values[SIM_METRIC_session_up_p50] = sim_times_percentile(&s->up, 50);
    values[SIM_METRIC_session_up_max] = sim_times_percentile(&s->up, 100);
}
