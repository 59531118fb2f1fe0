/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/relay.h"

#include "lib/gossip/log/inbound.h"
#include "lib/gossip/log/replica.h"

/* More than any tree is deep. It stops a loop among nodes that disagree about a member's zone. */
#define HOPS_MAX 128
#define NO_INDEX UINT32_MAX

/* A burst stays below the 100 signatures at which a receiver asks for a pause. */
#define SIGNED_BURST_NS (64 * SL_SIGNED_INTERVAL_NS)
/* A backlog leaves in batches that about fill a frame. */
#define SIGNED_BATCH_NS (8 * SL_SIGNED_INTERVAL_NS)

/*
 * The counters in an entry's sl_order_node.marks, which tell how often this node has passed it on.
 * A node is the root of only one subtree, but may lie on the way to several other roots.
 */
#define MARKS_AS_ROOT   0x01u
#define MARKS_AS_HOP    0x06u /* toward other zones */
#define MARKS_AS_HELPER 0x18u /* to members that the sender cannot reach */
#define MARKS_ALL       (MARKS_AS_ROOT | MARKS_AS_HOP | MARKS_AS_HELPER)

/* ---- Queueing for one member ---- */

static void add_to_queue(struct sl_engine *e, struct sl_queue *queue,
                         const struct sl_segment *segment)
{
    if (queue == NULL || !sl_queue_add(&e->logs->segments, queue, *segment))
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

/* Of two peers that decline, prefer the one that has been slow less recently. */
static bool is_fitter(const struct sl_engine *e, uint32_t slot, uint32_t other_slot)
{
    const enum sl_stream_state state = peer_state(e, slot), other = peer_state(e, other_slot);
    if (state != SL_STREAM_DECLINING || other != SL_STREAM_DECLINING)
        return state < other;
    return sl_stream_find(e, slot)->retry_ns < sl_stream_find(e, other_slot)->retry_ns;
}

static bool can_relay(const struct sl_engine *e, uint32_t slot)
{
    return peer_state(e, slot) == SL_STREAM_RELAYING;
}

/* A writer takes no ranges of its own log, so a route must not lead through it. */
static bool can_forward(const struct sl_engine *e, uint32_t slot, const struct sl_segment *segment)
{
    return slot != segment->writer_slot && can_relay(e, slot);
}

/* Return a neighbor that may reach a silent member, preferably on that member's ring. */
static uint32_t find_helper(const struct sl_engine *e, const struct sl_segment *segment)
{
    const int first = segment->route.flags & SL_ROUTE_ZONES ? SL_RING_ZONES : SL_RING_MEMBERS;
    for (int i = 0; i < SL_RING_KINDS; i++) {
        const struct sl_overlay_ring *ring = &e->overlay.rings[(first + i) % SL_RING_KINDS];
        for (const struct sl_overlay_neighbor *at = ring->all; at < ring->all + ring->count; at++) {
            if (can_forward(e, at->slot, segment))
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
    const uint32_t helper_slot = is_silent ? find_helper(e, &segment) : SL_SLOT_NONE;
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
        if (!can_relay(e, ring->all[i].slot))
            sl_stream_keep_polling(sl_stream_find(e, ring->all[i].slot));
        if (is_fitter(e, ring->all[i].slot, ring->all[root].slot))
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
static uint32_t find_next_hop(const struct sl_engine *e, const struct sl_segment *segment)
{
    const struct sl_overlay_ring *ring = &e->overlay.rings[SL_RING_MEMBERS];
    for (uint32_t i = ring->count; i-- > 0;) {
        if (ring->all[i].distance < segment->route.root_id - e->self_id &&
            can_forward(e, ring->all[i].slot, segment))
            return ring->all[i].slot;
    }
    return SL_SLOT_NONE;
}

/* A stand-in that is merely slow keeps its backlog, which would otherwise move back and forth. */
static bool is_silent_stand_in(const struct sl_engine *e, const struct sl_overlay_ring *ring,
                               uint32_t index)
{
    return index > 0 && ring->all[index - 1].distance == ring->all[index].distance &&
           peer_state(e, ring->all[index].slot) == SL_STREAM_SILENT;
}

/* Return the root's index on its ring. If it has departed, the next neighbor stands in. */
static uint32_t find_root(const struct sl_engine *e, enum sl_ring_kind kind, uint32_t root_slot,
                          uint64_t root_id)
{
    const struct sl_overlay_ring *ring = &e->overlay.rings[kind];
    if (kind == SL_RING_ZONES && !sl_member_is_remote(e, root_slot))
        return NO_INDEX;
    const uint64_t position = kind == SL_RING_ZONES ? sl_member_zone_id(e, root_slot) : root_id;
    const bool has_departed = !sl_member_is_replica(e, root_slot);
    for (uint32_t i = 0; i < ring->count; i++) {
        if (has_departed ? ring->all[i].distance >= position - own_position(e, kind)
                         : ring->all[i].slot == root_slot)
            return is_silent_stand_in(e, ring, i) ? i - 1 : i;
    }
    return NO_INDEX;
}

/* Pass on a segment whose subtree has another root. */
static void route_to_root(struct sl_engine *e, const struct sl_segment *segment)
{
    const struct sl_route *route = &segment->route;
    const enum sl_ring_kind kind = route->flags & SL_ROUTE_ZONES ? SL_RING_ZONES : SL_RING_MEMBERS;
    const uint32_t hop_slot = kind == SL_RING_ZONES ? find_next_hop(e, segment) : SL_SLOT_NONE;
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

/* ---- Received ranges ---- */

static void add_unrouted(struct sl_engine *e, struct sl_segment segment)
{
    segment.created_ms = segment.extended_ms = sl_items_time_ms(e->now_ns);
    add_to_queue(e, &e->logs->streams.unrouted, &segment);
}

/* A leaf has nobody to serve. Until its neighbors are known, a node must assume that it has. */
static bool is_leaf(const struct sl_engine *e, const struct sl_route *route)
{
    return e->overlay.state == SL_OVERLAY_CURRENT && route->flags == 0 &&
           !is_before(&e->overlay.rings[SL_RING_MEMBERS], 0,
                      end_distance(e, SL_RING_MEMBERS, &route->subtree));
}

/* Count that an entry is passed on along a route. Return false if that has been done too often. */
static bool mark_entry(struct sl_order_node *node, const struct sl_route *route)
{
    const uint32_t counter = !(route->flags & SL_ROUTE_VIA)   ? MARKS_AS_ROOT
                             : route->flags & SL_ROUTE_DIRECT ? MARKS_AS_HELPER
                                                              : MARKS_AS_HOP;
    if ((node->marks & counter) == counter)
        return false;
    node->marks = (node->marks + (counter & -counter)) & MARKS_ALL;
    return true;
}

/* Queue a segment unless it is empty, and begin the next one after a version. */
static void cut_segment(struct sl_engine *e, struct sl_segment *segment, uint64_t after)
{
    if (segment->bytes > 0) {
        add_unrouted(e, *segment);
        sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
    }
    segment->after = segment->through = after;
    segment->bytes = 0;
}

/*
 * Queue the stored entries that a range has brought, even if a repair brought them first. All other
 * stored entries stay outside the segments, so a sender pays for each byte that it has passed on.
 */
static void relay_entries(struct sl_engine *e, struct sl_range range, struct sl_segment segment)
{
    struct sl_order *order = &e->logs->order;
    const struct sl_order_tree *tree = &e->logs->writers[segment.writer_slot].entries;
    uint32_t slot = sl_order_seek(order, tree, range.after);
    struct sl_state_record entry;
    while (slot != SL_SLOT_NONE && sl_range_next_entry(&range, &entry)) {
        const uint64_t version = sl_item_version(entry.word);
        if (sl_order_version(order, slot) < version) {
            cut_segment(e, &segment, version - 1);
            slot = sl_order_seek(order, tree, version - 1);
        }
        if (slot == SL_SLOT_NONE || sl_order_version(order, slot) != version)
            continue;
        const struct sl_state_record stored = sl_items_slot_record(e, e->logs->items, slot);
        const uint32_t bytes = sl_log_entry_bytes(&stored);
        if (bytes <= sl_log_entry_bytes(&entry) &&
            mark_entry(&order->nodes[slot], &segment.route)) {
            segment.through = version;
            segment.bytes += bytes;
        } else {
            cut_segment(e, &segment, version);
        }
        slot = sl_order_next(order, slot);
    }
    cut_segment(e, &segment, 0);
}

void sl_relay_handle_range(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot,
                           const struct sl_range *range, struct sl_route route)
{
    const struct sl_relayed result = sl_replica_merge_relayed(e, peer_slot, range, route.hops);
    sl_log_charge_writer(e, input, false, range->head.writer_id, result.stored_count);
    if (result.lacks_space)
        sl_inbound_decline_peer(e, peer_slot);
    if (result.writer_slot == SL_SLOT_NONE || route.hops >= HOPS_MAX) {
        SL_STAT(e, state_ranges_not_relayed);
        return;
    }
    route.hops++;
    if (!(route.flags & SL_ROUTE_VIA))
        route.flags &= SL_ROUTE_ZONES;
    if (!is_leaf(e, &route))
        relay_entries(e, *range,
                      (struct sl_segment){.after = range->after,
                                          .through = range->after,
                                          .route = route,
                                          .writer_slot = result.writer_slot,
                                          .run = range->head.run});
}

/* ---- This node's changes ---- */

/* End a segment of this node's log where receivers would fall behind with its signatures. */
static void pace_segment(struct sl_engine *e, struct sl_segment *segment)
{
    struct sl_logs *logs = e->logs;
    struct sl_rate_limiter *limiter = &logs->streams.signed_limiter;
    uint32_t slot = sl_order_seek(&logs->order, sl_log_entries(logs, logs->own), segment->after);
    segment->through = segment->after;
    segment->bytes = 0;
    const bool has_batch =
        sl_rate_ready_ns(limiter, SIGNED_BURST_NS - SIGNED_BATCH_NS) <= e->now_ns;
    for (; slot != SL_SLOT_NONE; slot = sl_order_next(&logs->order, slot)) {
        if (!has_batch ||
            !sl_rate_admit(limiter, e->now_ns, SL_SIGNED_INTERVAL_NS, SIGNED_BURST_NS)) {
            sl_timer_expedite(&e->timers, &logs->timers[SL_LOG_TIMER_STREAMS],
                              sl_rate_ready_ns(limiter, SIGNED_BURST_NS - SIGNED_BATCH_NS));
            return;
        }
        const struct sl_state_record entry = sl_items_slot_record(e, logs->items, slot);
        segment->through = sl_item_version(entry.word);
        segment->bytes += sl_log_entry_bytes(&entry);
    }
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
    if (!sl_logs_have_unrouted_changes(e))
        return;
    struct sl_segment segment = {
        .after = streams->routed,
        .through = head->newest,
        .route = {{e->self_id, e->overlay.zone_id}, .flags = SL_ROUTE_ZONES},
        .writer_slot = e->self_slot,
        .run = head->run,
        .bytes = (uint32_t)SL_MIN(streams->unrouted_bytes, UINT32_MAX),
    };
    if (sl_logs_are_paced(e))
        pace_segment(e, &segment);
    if (segment.through > segment.after)
        add_unrouted(e, segment);
    streams->routed = segment.through;
    streams->unrouted_bytes = 0;
}

void sl_relay_hand_over(struct sl_engine *e, uint32_t peer_slot, uint64_t after)
{
    const struct sl_log_head *head = &e->logs->own->head;
    const struct sl_subtree all = {sl_view_slot_id(e->view, peer_slot),
                                   sl_member_zone_id(e, peer_slot)};
    const struct sl_segment segment = {
        .after = after,
        .through = head->newest,
        .route = {all, .flags = SL_ROUTE_ZONES | SL_ROUTE_DIRECT},
        .writer_slot = e->self_slot,
        .run = head->run,
        .created_ms = sl_items_time_ms(e->now_ns),
        .extended_ms = sl_items_time_ms(e->now_ns),
    };
    queue_for_peer(e, peer_slot, &segment, true);
    sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
}

/* ---- Routing and sending ---- */

/* Route a stream's segments again, because its peer can no longer relay them. */
static void reroute(struct sl_engine *e, struct sl_stream *stream, bool has_departed)
{
    struct sl_segments *pool = &e->logs->segments;
    if (has_departed || stream->state == SL_STREAM_SILENT)
        sl_stream_recall(e, stream);
    for (uint32_t left = stream->queued.count; left > 0 && stream->queued.count > 0; left--) {
        struct sl_segment segment = sl_queue_pop(pool, &stream->queued);
        if (segment.route.flags & SL_ROUTE_VIA)
            segment.route.flags &= (uint8_t)~SL_ROUTE_DIRECT; /* a detour needs another helper */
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
    if (unrouted->count == 0 && !sl_logs_have_unrouted_changes(e))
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
        if (!sl_stream_is_idle(at))
            return false;
    }
    return streams->unrouted.count == 0 &&
           SL_MIN(streams->routed, streams->confirmed) >= streams->needed;
}
