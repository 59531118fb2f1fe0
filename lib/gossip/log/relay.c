/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/relay.h"

#include "lib/gossip/log/inbound.h"
#include "lib/gossip/log/replica.h"

/* More than any tree is deep. It stops a loop among nodes that disagree about a member's zone. */
#define HOPS_MAX 128
#define NO_INDEX UINT32_MAX

/* ---- Queueing for one member ---- */

static void add_to_queue(struct sl_engine *e, struct sl_queue *queue,
                         const struct sl_segment *segment)
{
    struct sl_segments *pool = &e->logs->segments;
    const bool is_queued = queue != NULL && (segment->writer_slot == e->self_slot
                                                 ? sl_queue_add_essential(pool, queue, *segment)
                                                 : sl_queue_add(pool, queue, *segment));
    if (!is_queued)
        SL_STAT(e, state_ranges_not_relayed);
}

static void queue_for_peer(struct sl_engine *e, uint32_t slot, const struct sl_segment *segment,
                           bool is_neighbor)
{
    struct sl_stream *stream = sl_stream_open(e, slot, is_neighbor);
    add_to_queue(e, stream != NULL ? &stream->queued : NULL, segment);
}

static enum sl_stream_state peer_state(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_stream *stream = sl_stream_find(e, slot);
    return stream != NULL ? stream->state : SL_STREAM_RELAYING;
}

static bool can_relay(const struct sl_engine *e, uint32_t slot)
{
    return peer_state(e, slot) == SL_STREAM_RELAYING;
}

/* Return a neighbor that may reach a silent member, preferably on that member's ring. */
static uint32_t find_helper(const struct sl_engine *e, const struct sl_route *route)
{
    const int first = route->flags & SL_ROUTE_ZONES ? SL_RING_ZONES : SL_RING_MEMBERS;
    for (int i = 0; i < SL_RING_KINDS; i++) {
        const struct sl_overlay_ring *ring = &e->overlay.rings[(first + i) % SL_RING_KINDS];
        for (const struct sl_overlay_neighbor *at = ring->all; at < ring->all + ring->count; at++) {
            if (can_relay(e, at->slot))
                return at->slot;
        }
    }
    return SL_SLOT_NONE;
}

/* Queue a segment for the root of its subtree, through another member if the link may be broken. */
static void queue_for_root(struct sl_engine *e, uint32_t slot, struct sl_segment segment,
                           bool is_neighbor)
{
    struct sl_stream *stream = sl_stream_find(e, slot);
    const bool is_silent = stream != NULL && stream->state == SL_STREAM_SILENT;
    const uint32_t helper_slot = is_silent ? find_helper(e, &segment.route) : SL_SLOT_NONE;
    segment.route.root_id = 0;
    segment.route.flags &= SL_ROUTE_ZONES;
    if (helper_slot == SL_SLOT_NONE) {
        queue_for_peer(e, slot, &segment, is_neighbor);
        return;
    }
    segment.route.root_id = stream->peer_id;
    segment.route.flags |= SL_ROUTE_VIA | SL_ROUTE_DIRECT;
    queue_for_peer(e, helper_slot, &segment, true);
}

/* ---- Subtrees ---- */

static uint64_t own_position(const struct sl_engine *e, enum sl_ring_kind kind)
{
    return kind == SL_RING_ZONES ? e->overlay.zone_id : e->self_id;
}

/* Return the distance at which a subtree ends on a ring. A distance of 0 means the whole ring. */
static uint64_t end_distance(const struct sl_engine *e, enum sl_ring_kind kind,
                             const struct sl_subtree *subtree)
{
    return (kind == SL_RING_ZONES ? subtree->end_zone_id : subtree->end_id) - own_position(e, kind);
}

static bool is_before(const struct sl_overlay_ring *ring, uint32_t index, uint64_t end)
{
    return index < ring->count && ring->all[index].distance <= end - 1;
}

/* Give a segment the part of a ring from a neighbor up to the distance `end`. */
static struct sl_segment with_subtree(const struct sl_engine *e, struct sl_segment segment,
                                      enum sl_ring_kind kind, uint32_t index, uint64_t end)
{
    const uint64_t root_id = sl_view_slot_id(e->view, e->overlay.rings[kind].all[index].slot);
    const uint64_t end_position = own_position(e, kind) + end;
    segment.route.root_id = root_id;
    segment.route.flags = kind == SL_RING_ZONES ? SL_ROUTE_VIA | SL_ROUTE_ZONES : SL_ROUTE_VIA;
    segment.route.subtree = kind == SL_RING_ZONES ? (struct sl_subtree){root_id, end_position}
                                                  : (struct sl_subtree){end_position, 0};
    return segment;
}

/*
 * Hand the part of a ring from neighbor `first` up to the distance `end` to the first of the
 * fittest neighbors in it. Those before that one keep only what lies between them.
 */
static void assign_subtree(struct sl_engine *e, const struct sl_segment *segment,
                           enum sl_ring_kind kind, uint32_t first, uint64_t end)
{
    const struct sl_overlay_ring *ring = &e->overlay.rings[kind];
    uint32_t root = first;
    for (uint32_t i = first; is_before(ring, i, end) && !can_relay(e, ring->all[root].slot); i++) {
        const enum sl_stream_state state = peer_state(e, ring->all[i].slot);
        if (state != SL_STREAM_RELAYING)
            sl_stream_keep_polling(sl_stream_find(e, ring->all[i].slot));
        if (state < peer_state(e, ring->all[root].slot))
            root = i;
    }
    for (uint32_t i = first; i <= root; i++) {
        const uint64_t own_end = i < root ? ring->all[i + 1].distance : end;
        if (own_end != ring->all[i].distance) /* otherwise, a stand-in serves the same zone */
            queue_for_root(e, ring->all[i].slot, with_subtree(e, *segment, kind, i, own_end), true);
    }
}

/*
 * Return the neighbor in this zone that most closely precedes an ID. Only the last member before a
 * remote root sends to it, or all members of a large zone would have streams to a small one.
 */
static uint32_t find_next_hop(const struct sl_engine *e, uint64_t root_id)
{
    const struct sl_overlay_ring *ring = &e->overlay.rings[SL_RING_MEMBERS];
    for (uint32_t i = ring->count; i-- > 0;) {
        if (ring->all[i].distance < root_id - e->self_id && can_relay(e, ring->all[i].slot))
            return ring->all[i].slot;
    }
    return SL_SLOT_NONE;
}

/* Return the root's index on its ring. If it has departed, the next member of this zone stands in.
 */
static uint32_t find_root(const struct sl_engine *e, enum sl_ring_kind kind, uint32_t root_slot,
                          uint64_t root_id)
{
    const struct sl_overlay_ring *ring = &e->overlay.rings[kind];
    const bool needs_successor = kind == SL_RING_MEMBERS && !sl_member_is_replica(e, root_slot);
    for (uint32_t i = 0; i < ring->count; i++) {
        if (needs_successor ? ring->all[i].distance > root_id - e->self_id
                            : ring->all[i].slot == root_slot)
            return i;
    }
    return NO_INDEX;
}

/* Pass on a segment whose subtree has another root. */
static void route_to_root(struct sl_engine *e, const struct sl_segment *segment)
{
    const struct sl_route *route = &segment->route;
    const enum sl_ring_kind kind = route->flags & SL_ROUTE_ZONES ? SL_RING_ZONES : SL_RING_MEMBERS;
    const uint32_t hop_slot =
        kind == SL_RING_ZONES ? find_next_hop(e, route->root_id) : SL_SLOT_NONE;
    if (hop_slot != SL_SLOT_NONE) {
        queue_for_peer(e, hop_slot, segment, true);
        return;
    }
    const uint32_t root_slot = sl_view_find(e->view, route->root_id, NULL);
    const uint32_t index = find_root(e, kind, root_slot, route->root_id);
    const uint64_t end = end_distance(e, kind, &route->subtree);
    if (is_before(&e->overlay.rings[kind], index, end))
        assign_subtree(e, segment, kind, index, end);
    else if (sl_member_is_replica(e, root_slot))
        queue_for_root(e, root_slot, *segment, false);
}

/* Help another member, which cannot reach the root. The flag prevents a second detour. */
static void route_directly(struct sl_engine *e, struct sl_segment segment)
{
    const uint32_t root_slot = sl_view_find(e->view, segment.route.root_id, NULL);
    segment.route.root_id = 0;
    segment.route.flags &= (uint8_t)~SL_ROUTE_VIA;
    if (sl_member_is_replica(e, root_slot))
        queue_for_peer(e, root_slot, &segment, false);
}

static void route_child(struct sl_engine *e, const struct sl_segment *segment,
                        enum sl_ring_kind kind, uint32_t index, uint64_t end)
{
    if (kind == SL_RING_MEMBERS) {
        assign_subtree(e, segment, kind, index, end);
        return;
    }
    const struct sl_segment child = with_subtree(e, *segment, kind, index, end);
    route_to_root(e, &child);
}

/* Divide this node's subtree on one ring between two children. */
static void split_subtree(struct sl_engine *e, const struct sl_segment *segment,
                          enum sl_ring_kind kind)
{
    const struct sl_overlay_ring *ring = &e->overlay.rings[kind];
    uint64_t end = end_distance(e, kind, &segment->route.subtree);
    uint32_t far = 0;
    if (!is_before(ring, 0, end))
        return;
    for (uint32_t i = 1; is_before(ring, i, end); i++)
        far = ring->all[i].is_finger ? i : far;
    if (far != 0) {
        route_child(e, segment, kind, far, end);
        end = ring->all[far].distance;
    }
    route_child(e, segment, kind, 0, end);
}

static void route_segment(struct sl_engine *e, const struct sl_segment *segment)
{
    const uint8_t flags = segment->route.flags;
    if (flags & SL_ROUTE_VIA && flags & SL_ROUTE_DIRECT) {
        route_directly(e, *segment);
    } else if (flags & SL_ROUTE_VIA) {
        route_to_root(e, segment);
    } else {
        if (flags & SL_ROUTE_ZONES)
            split_subtree(e, segment, SL_RING_ZONES);
        split_subtree(e, segment, SL_RING_MEMBERS);
    }
}

/* ---- Sources of segments ---- */

static void add_unrouted(struct sl_engine *e, struct sl_segment segment)
{
    segment.created_ms = segment.extended_ms = sl_items_time_ms(e->now_ns);
    add_to_queue(e, &e->logs->streams.unrouted, &segment);
}

/* A sender could otherwise name a whole log in a range that has only one of its entries. */
static bool exceeds_range(const struct sl_logs *logs, uint32_t writer_slot,
                          const struct sl_range *range)
{
    uint32_t slot = sl_order_seek(&logs->order, &logs->writers[writer_slot].entries, range->after);
    for (uint32_t left = 2 * range->entry_count; left > 0 && slot != SL_SLOT_NONE; left--)
        slot = sl_order_next(&logs->order, slot);
    return slot != SL_SLOT_NONE && sl_order_version(&logs->order, slot) <= range->through;
}

/*
 * A range without news is relayed too, because a repair may have overtaken it on its way to this
 * node. It may also be a replay, so it counts toward its sender's share.
 */
static bool admit_known_range(struct sl_engine *e, uint32_t peer_slot, uint32_t bytes)
{
    if (!sl_log_has_share(e, peer_slot))
        return false;
    sl_log_charge_peer(e, peer_slot, bytes + SL_RANGE_HEAD_BYTES);
    return true;
}

void sl_relay_handle_range(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                           const struct sl_range *range, struct sl_route route)
{
    const struct sl_relayed result = sl_replica_merge_relayed(e, peer_slot, range, route.hops);
    const uint32_t bytes = (uint32_t)(range->entries.end - range->entries.at);
    sl_log_charge_writer(e, input, false, range->head.writer_id, result.stored_count);
    if (result.lacks_space)
        sl_inbound_decline_peer(e, peer_slot);
    if (result.writer_slot == SL_SLOT_NONE || route.hops >= HOPS_MAX ||
        (!result.is_appended && exceeds_range(e->logs, result.writer_slot, range)) ||
        (!result.is_new && !admit_known_range(e, peer_slot, bytes))) {
        SL_STAT(e, state_ranges_not_relayed);
        return;
    }
    route.hops++;
    if (!(route.flags & SL_ROUTE_VIA))
        route.flags &= SL_ROUTE_ZONES;
    add_unrouted(e, (struct sl_segment){.after = range->after,
                                        .through = range->through,
                                        .route = route,
                                        .writer_slot = result.writer_slot,
                                        .run = range->head.run,
                                        .bytes = bytes});
    sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
}

/* Tags and health are gossiped, so they enter the tree only along with other changes. */
static bool has_unrouted_changes(const struct sl_engine *e)
{
    return e->logs->streams.routed < e->logs->streams.needed && e->phase >= SL_PHASE_MEMBER;
}

/* Without neighbors, the changes that no peer has confirmed wait for the next one. */
static void add_own_changes(struct sl_engine *e)
{
    struct sl_streams *streams = &e->logs->streams;
    const struct sl_log_head *head = &e->logs->own->head;
    const struct sl_overlay_ring *rings = e->overlay.rings;
    if (rings[SL_RING_MEMBERS].count + rings[SL_RING_ZONES].count == 0) {
        streams->routed = streams->confirmed;
        return;
    }
    if (!has_unrouted_changes(e))
        return;
    add_unrouted(e, (struct sl_segment){
                        .after = streams->routed,
                        .through = head->newest,
                        .route = {{e->self_id, e->overlay.zone_id}, .flags = SL_ROUTE_ZONES},
                        .writer_slot = e->self_slot,
                        .run = head->run,
                        .bytes = (uint32_t)SL_MIN(streams->unrouted_bytes, UINT32_MAX),
                    });
    streams->routed = head->newest;
    streams->unrouted_bytes = 0;
}

/* Route a stream's segments again, because its peer can no longer relay them. */
static void reroute(struct sl_engine *e, struct sl_stream *stream, bool has_departed)
{
    struct sl_segments *pool = &e->logs->segments;
    if (has_departed || stream->state == SL_STREAM_SILENT)
        sl_stream_recall(e, stream);
    for (uint32_t left = stream->queued.count; left > 0 && stream->queued.count > 0; left--) {
        struct sl_segment segment = sl_queue_pop(pool, &stream->queued);
        const bool is_pinned = segment.route.flags & SL_ROUTE_DIRECT && !has_departed;
        if (!is_pinned && !(segment.route.flags & SL_ROUTE_VIA)) {
            segment.route.root_id = stream->peer_id;
            segment.route.flags |= SL_ROUTE_VIA;
        }
        (void)sl_queue_add_essential(pool, is_pinned ? &stream->queued : &e->logs->streams.unrouted,
                                     segment);
    }
}

static void update_stream(struct sl_engine *e, struct sl_stream *stream)
{
    if (stream->peer_slot == SL_SLOT_NONE)
        return;
    const enum sl_stream_state old_state = stream->state;
    const uint64_t small_until_ns = stream->small_until_ns;
    const bool has_departed = sl_view_slot_id(e->view, stream->peer_slot) != stream->peer_id ||
                              !sl_word_is_live(sl_view_slot_word(e->view, stream->peer_slot)) ||
                              sl_engine_slot_is_revoked(e, stream->peer_slot);
    if (has_departed) {
        reroute(e, stream, true);
        sl_stream_close(e, stream);
        return;
    }
    sl_stream_update(e, stream);
    /* Small frames would skip entries that were in flight when the peer stopped relaying. */
    if (stream->state > old_state || stream->small_until_ns != small_until_ns)
        reroute(e, stream, false);
}

/* Return true if all segments have been routed. */
static bool route_segments(struct sl_engine *e)
{
    struct sl_queue *unrouted = &e->logs->streams.unrouted;
    if (unrouted->count == 0 && !has_unrouted_changes(e))
        return true;
    if (!sl_overlay_update(e))
        return false;
    add_own_changes(e);
    for (uint32_t i = 0; i < SL_LOG_STEP_ENTRIES && unrouted->count > 0; i++) {
        const struct sl_segment segment = sl_queue_pop(&e->logs->segments, unrouted);
        route_segment(e, &segment);
    }
    return unrouted->count == 0;
}

void sl_relay_run(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    struct sl_streams *streams = &logs->streams;
    if (e->phase == SL_PHASE_LEFT)
        return;
    if (streams->published != logs->own->head.newest)
        sl_log_publish_head(e, logs->own);
    streams->published = logs->own->head.newest;
    for (uint32_t i = 0; i < streams->count; i++)
        update_stream(e, &streams->all[i]);
    if (!route_segments(e))
        sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, SL_LOG_PAUSE_NS);
    else if (e->phase < SL_PHASE_MEMBER && streams->routed < streams->needed)
        sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, e->config.gossip_interval_ns);
    sl_streams_send(e);
}

bool sl_relay_is_flushed(const struct sl_engine *e)
{
    const struct sl_streams *streams = &e->logs->streams;
    for (const struct sl_stream *at = streams->all; at < streams->all + streams->count; at++) {
        if (!sl_stream_is_idle(at) && at->state != SL_STREAM_SILENT)
            return false;
    }
    return streams->unrouted.count == 0 && streams->confirmed >= streams->needed;
}
