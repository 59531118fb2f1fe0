/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/gateway.h"

/*
 * A slow tree may be behind a full link, where a pull would only take its bandwidth, or behind a
 * faulty relay, which only a pull gets around. Pulls therefore get a *turn* of 1/TURN_SHARE of each
 * period. The wall clock times it, so that the turns of all logs and members coincide.
 */
#define PERIOD_REPAIRS 4
#define TURN_SHARE     8
/* Members that use each turn: the gateway, and its predecessor in case the gateway is faulty. */
#define TURN_MEMBERS   2
/*
 * In repair delays, how long the gateway waits for the tree's next range, and how far behind a log
 * must be to use a turn. On a full link, a log waits for those of many other writers.
 */
#define WAIT_REPAIRS   2

/*
 * A version that is much older than the log's newest shows a backlog, in which the next range of
 * any other log may be far away.
 */
void sl_gateway_await_tree(const struct sl_engine *e, struct sl_log *log, uint64_t version)
{
    const bool is_late = version + e->config.dissemination_ns / SL_MICROSECOND_NS < log->highest;
    if (!sl_log_is_complete(log))
        log->pull.tree_until_ns = e->now_ns + WAIT_REPAIRS * e->config.repair_delay_ns;
    if (is_late && sl_member_is_remote(e, log->writer_slot))
        e->logs->late_until_ns = e->now_ns + e->config.dissemination_ns;
}

void sl_gateway_await_zone(const struct sl_engine *e, struct sl_log *log)
{
    log->pull.zone_until_ns = e->now_ns + e->config.dissemination_ns;
}

/* Return the number of neighbors in this zone up to the writer's ID, which is 0 for the gateway. */
static uint32_t find_rank(const struct sl_engine *e, const struct sl_log *log)
{
    const struct sl_overlay_ring *ring = &e->overlay.rings[SL_RING_MEMBERS];
    uint32_t rank = 0;
    while (rank < ring->count && ring->all[rank].distance <= log->head.writer_id - e->self_id)
        rank++;
    return rank;
}

static uint64_t period_ns(const struct sl_engine *e)
{
    return PERIOD_REPAIRS * e->config.repair_delay_ns;
}

static bool has_turn(const struct sl_engine *e, const struct sl_log *log)
{
    const uint64_t phase_ns = sl_engine_wall_us(e) * SL_MICROSECOND_NS % period_ns(e);
    return phase_ns < period_ns(e) / TURN_SHARE &&
           e->now_ns - log->lag.since_ns >= WAIT_REPAIRS * e->config.repair_delay_ns;
}

/* If nobody supplies the log, the members further from the gateway join the turns one by one. */
static bool may_cross(const struct sl_engine *e, const struct sl_log *log, uint32_t rank)
{
    const bool is_alone = e->overlay.rings[SL_RING_MEMBERS].count == 0;
    const uint64_t awaited_ns =
        SL_MAX(log->pull.tree_until_ns, is_alone ? 0 : log->pull.zone_until_ns);
    if (rank == 0 && e->now_ns >= SL_MAX(awaited_ns, e->logs->late_until_ns))
        return true;
    return has_turn(e, log) &&
           (rank < TURN_MEMBERS || e->now_ns >= awaited_ns + (rank - 1) * period_ns(e));
}

/* Return a random neighbor on a ring, or SL_SLOT_NONE if it cannot be addressed. */
static uint32_t pick_neighbor(struct sl_engine *e, enum sl_ring_kind kind)
{
    const struct sl_overlay_ring *ring = &e->overlay.rings[kind];
    if (ring->count == 0)
        return SL_SLOT_NONE;
    const uint32_t slot = ring->all[sl_random_below(&e->random, ring->count)].slot;
    return sl_log_is_peer(e, slot) ? slot : SL_SLOT_NONE;
}

/* The writer is sure to have the log, but it may be unreachable or revoked. */
static uint32_t pick_remote_source(struct sl_engine *e, const struct sl_log *log)
{
    const bool tries_writer =
        log->pull.source_slot != log->writer_slot && sl_log_is_peer(e, log->writer_slot);
    return tries_writer ? log->writer_slot : pick_neighbor(e, SL_RING_ZONES);
}

/* The last copy of a departed writer's log may be in any zone, so every other attempt is random. */
static bool is_sought_in_other_zone(const struct sl_engine *e, const struct sl_log *log)
{
    return sl_member_is_remote(e, log->writer_slot) &&
           (sl_log_is_writer_live(e, log) || log->pull.failures % 2 == 0);
}

uint32_t sl_gateway_redirect(struct sl_engine *e, const struct sl_log *log, uint32_t slot,
                             bool has_failed)
{
    const bool is_remote = sl_member_is_remote(e, slot);
    if (!is_remote && !(has_failed && is_sought_in_other_zone(e, log)))
        return slot;
    const uint32_t rank = find_rank(e, log), last_slot = log->pull.source_slot;
    const bool is_allowed = may_cross(e, log, rank);
    /* Every other attempt goes to the neighbor that is closest to the gateway. */
    const uint32_t next_slot =
        rank > 0 ? e->overlay.rings[SL_RING_MEMBERS].all[rank - 1].slot : SL_SLOT_NONE;
    const bool keeps_crossing = is_allowed && sl_member_is_remote(e, last_slot);
    if (next_slot != last_slot && sl_log_is_peer(e, next_slot) && !keeps_crossing)
        return next_slot;
    if (!is_allowed)
        return pick_neighbor(e, SL_RING_MEMBERS);
    return is_remote ? slot : pick_remote_source(e, log);
}
