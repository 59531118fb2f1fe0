/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/queue.h"

#include "lib/base/assert.h"
#include "lib/base/macros.h"

/* An overloaded node has about one queued segment per writer, besides those in flight. */
#define SEGMENTS_PER_MEMBER 4
#define SEGMENTS_MIN        2048
#define SEGMENTS_MAX        8192
/* New segments leave 1/RESERVED_SHARE of the pool to essential ones, and one queue gets as much. */
#define RESERVED_SHARE      4
/* Segments of one writer in one queue. Each lost or late frame upstream causes one more. */
#define WRITER_SEGMENTS_MAX 32

void sl_segments_create(struct sl_segments *pool, struct sl_arena *arena, uint32_t max_members)
{
    pool->capacity = SL_MIN(SEGMENTS_MIN + SEGMENTS_PER_MEMBER * max_members, SEGMENTS_MAX);
    pool->nodes = sl_arena_alloc(arena, pool->capacity + 1, sizeof(*pool->nodes));
}

static uint64_t record_bytes(const struct sl_segment *segment)
{
    return (uint64_t)segment->bytes + sl_relay_head_bytes(&segment->route);
}

static uint16_t *get_bucket(struct sl_segments *pool, const struct sl_segment *segment)
{
    return &pool->buckets[segment->writer_slot % SL_SEGMENT_BUCKETS];
}

bool sl_queue_append(struct sl_segments *pool, struct sl_queue *queue, struct sl_segment segment)
{
    if (pool->used == pool->capacity)
        return false;
    const uint16_t index = pool->first_free != 0 ? pool->first_free : ++pool->end;
    pool->first_free = pool->nodes[index].next;
    pool->used++;
    pool->nodes[index] = (struct sl_segment_node){.segment = segment, .previous = queue->last};
    *(queue->last != 0 ? &pool->nodes[queue->last].next : &queue->first) = index;
    queue->last = index;
    queue->count++;
    queue->bytes += record_bytes(&segment);
    return true;
}

static void remove_node(struct sl_segments *pool, struct sl_queue *queue, uint16_t index)
{
    struct sl_segment_node *node = &pool->nodes[index];
    if (node->queue != NULL) {
        uint16_t *link = get_bucket(pool, &node->segment);
        while (*link != index)
            link = &pool->nodes[*link].next_in_bucket;
        *link = node->next_in_bucket;
    }
    *(node->previous != 0 ? &pool->nodes[node->previous].next : &queue->first) = node->next;
    *(node->next != 0 ? &pool->nodes[node->next].previous : &queue->last) = node->previous;
    queue->count--;
    queue->bytes -= record_bytes(&node->segment);
    node->next = pool->first_free;
    pool->first_free = index;
    pool->used--;
}

struct sl_segment sl_queue_pop(struct sl_segments *pool, struct sl_queue *queue)
{
    SL_ASSERT(queue->first != 0);
    const struct sl_segment segment = pool->nodes[queue->first].segment;
    remove_node(pool, queue, queue->first);
    return segment;
}

/* ---- Joining ---- */

static bool can_join(const struct sl_segment *a, const struct sl_segment *b)
{
    const bool has_same_route = a->route.flags == b->route.flags &&
                                a->route.root_id == b->route.root_id &&
                                a->route.subtree.end_id == b->route.subtree.end_id &&
                                a->route.subtree.end_zone_id == b->route.subtree.end_zone_id;
    return has_same_route && a->run == b->run && a->after <= b->through && b->after <= a->through;
}

static void join_segment(struct sl_queue *queue, struct sl_segment *into,
                         const struct sl_segment *other)
{
    const uint32_t bytes = SL_MIN(other->bytes, UINT32_MAX - into->bytes);
    if (other->after < into->after)
        into->created_ms = other->created_ms;
    if (other->through > into->through)
        into->extended_ms = other->extended_ms;
    into->after = SL_MIN(into->after, other->after);
    into->through = SL_MAX(into->through, other->through);
    into->bytes += bytes;
    queue->bytes += bytes;
}

/* Return false if the segment touches none. *count is then the number that its writer has. */
static bool join_queued(struct sl_segments *pool, struct sl_queue *queue,
                        const struct sl_segment *segment, uint32_t *count)
{
    struct sl_segment *joined = NULL;
    for (uint16_t index = *get_bucket(pool, segment), next; index != 0; index = next) {
        struct sl_segment_node *node = &pool->nodes[index];
        next = node->next_in_bucket;
        if (node->queue != queue || node->segment.writer_slot != segment->writer_slot)
            continue;
        ++*count;
        if (!can_join(&node->segment, segment))
            continue;
        if (joined == NULL) {
            joined = &node->segment;
            join_segment(queue, joined, segment);
        } else { /* the segment has closed the gap between two */
            join_segment(queue, joined, &node->segment);
            remove_node(pool, queue, index);
        }
    }
    return joined != NULL;
}

static bool add_segment(struct sl_segments *pool, struct sl_queue *queue,
                        const struct sl_segment *segment, bool is_essential)
{
    uint32_t count = 0;
    if (join_queued(pool, queue, segment, &count))
        return true;
    const uint32_t share = pool->capacity / RESERVED_SHARE;
    const bool has_share =
        count < WRITER_SEGMENTS_MAX && queue->count < share && pool->used < pool->capacity - share;
    if (!(has_share || is_essential) || !sl_queue_append(pool, queue, *segment))
        return false;
    struct sl_segment_node *node = &pool->nodes[queue->last];
    uint16_t *bucket = get_bucket(pool, segment);
    node->queue = queue;
    node->next_in_bucket = *bucket;
    *bucket = queue->last;
    return true;
}

bool sl_queue_add(struct sl_segments *pool, struct sl_queue *queue, struct sl_segment segment)
{
    return add_segment(pool, queue, &segment, false);
}

bool sl_queue_add_essential(struct sl_segments *pool, struct sl_queue *queue,
                            struct sl_segment segment)
{
    return add_segment(pool, queue, &segment, true);
}
