/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Queues of segments: ranges of logs that wait to be sent or acknowledged. A segment has only
 * versions, and its entries are read from the store when it is sent. A segment that continues a
 * queued one joins it, so a backlog costs one segment per log, and skips overwritten values. Engine
 * thread only.
 */
#include "lib/base/arena.h"
#include "lib/wire/log_record.h"

__BEGIN_DECLS

struct sl_segment {
    uint64_t after, through;
    struct sl_route route;
    uint32_t writer_slot, run;
    uint32_t bytes;                   /* size of its entries; too high if some were overwritten */
    uint32_t created_ms, extended_ms; /* when its first and its last entry were queued */
    uint16_t frame_number;            /* of the frame that carries it, once it is in flight */
};

/* A zeroed queue is empty. Links are indexes into sl_segments.nodes, or 0. */
struct sl_queue {
    uint16_t first, last;
    uint32_t count;
    uint64_t bytes; /* estimated size of its segments as records */
};

struct sl_segment_node {
    struct sl_segment segment;    /* must be first */
    const struct sl_queue *queue; /* NULL unless other segments may join this one */
    uint16_t previous, next;
    uint16_t next_in_bucket;
};

#define SL_SEGMENT_BUCKETS 512

/* The pool that all queues share. */
struct sl_segments {
    struct sl_segment_node *nodes; /* the first is unused */
    uint32_t capacity, used;
    uint16_t end, first_free;             /* high-water mark of `nodes`; a list linked by `next` */
    uint16_t buckets[SL_SEGMENT_BUCKETS]; /* the segments that others may join, by writer */
};

void sl_segments_create(struct sl_segments *pool, struct sl_arena *arena, uint32_t max_members);

/*
 * Join a segment to the queued ones that it touches and that have its route, or else append it.
 * Return false if the queue or the segment's writer has used up its share of the pool.
 */
bool sl_queue_add(struct sl_segments *pool, struct sl_queue *queue, struct sl_segment segment);

/* Like sl_queue_add(), for a segment that must be kept as long as the pool has any space. */
bool sl_queue_add_essential(struct sl_segments *pool, struct sl_queue *queue,
                            struct sl_segment segment);

/* Append a segment that no other may join. Return false if the pool is full. */
bool sl_queue_append(struct sl_segments *pool, struct sl_queue *queue, struct sl_segment segment);

/* Return the first segment, or NULL. */
static inline const struct sl_segment *sl_queue_peek(const struct sl_segments *pool,
                                                     const struct sl_queue *queue)
{
    return queue->first != 0 ? &pool->nodes[queue->first].segment : NULL;
}

/* Return the segment after a queued one, or NULL. */
static inline const struct sl_segment *sl_queue_next(const struct sl_segments *pool,
                                                     const struct sl_segment *segment)
{
    const uint16_t next = ((const struct sl_segment_node *)(const void *)segment)->next;
    return next != 0 ? &pool->nodes[next].segment : NULL;
}

/* Remove and return the first segment, which must exist. */
struct sl_segment sl_queue_pop(struct sl_segments *pool, struct sl_queue *queue);

__END_DECLS
