/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/packet.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#define PER_SLAB 256

void sim_packet_pool_create(struct sim_packet_pool *pool, uint32_t capacity_bytes)
{
    *pool = (struct sim_packet_pool){.capacity_bytes = capacity_bytes};
}

void sim_packet_pool_destroy(struct sim_packet_pool *pool)
{
    for (uint32_t i = 0; i < pool->slab_count; i++)
        free(pool->slabs[i]);
    free(pool->slabs);
    pool->slabs = NULL;
}

static void grow_pool(struct sim_packet_pool *pool)
{
    size_t each = (sizeof(struct sim_packet) + pool->capacity_bytes + 63) & ~(size_t)63;
    void **slabs = realloc(pool->slabs, (pool->slab_count + 1) * sizeof(*slabs));
    uint8_t *slab = aligned_alloc(64, PER_SLAB * each);
    if (slabs == NULL || slab == NULL)
        errx(1, "out of memory for packets; use fewer nodes or a shorter delay");
    pool->slabs = slabs;
    pool->slabs[pool->slab_count++] = slab;
    for (uint32_t i = 0; i < PER_SLAB; i++) {
        struct sim_packet *packet = (void *)(slab + i * each);
        packet->timer.tick = 0;
        packet->next = pool->unused;
        pool->unused = packet;
    }
}

/* Reuse the most recently freed packet, which is likely to be cached. */
struct sim_packet *sim_packet_alloc(struct sim_packet_pool *pool)
{
    if (pool->unused == NULL)
        grow_pool(pool);
    struct sim_packet *packet = pool->unused;
    pool->unused = packet->next;
    pool->in_use++;
    return packet;
}

void sim_packet_free(struct sim_packet_pool *pool, struct sim_packet *packet)
{
    packet->next = pool->unused;
    pool->unused = packet;
    pool->in_use--;
}

void sim_packet_enqueue(struct sim_packet_queue *queue, struct sim_packet *packet)
{
    packet->next = NULL;
    if (queue->last == NULL)
        queue->first = packet;
    else
        queue->last->next = packet;
    queue->last = packet;
    queue->count++;
}

struct sim_packet *sim_packet_dequeue(struct sim_packet_queue *queue)
{
    struct sim_packet *packet = queue->first;
    if (packet == NULL)
        return NULL;
    queue->first = packet->next;
    if (queue->first == NULL)
        queue->last = NULL;
    queue->count--;
    return packet;
}

/* ---- queue of packets to replay ---- */

#define SLAB_BYTES 262144u

struct sim_replay_slab {
    struct sim_replay_slab *next;
    uint32_t read, written;
    uint8_t bytes[SLAB_BYTES] __attribute__((aligned(8)));
};

static uint32_t replay_entry_size(uint32_t length_bytes)
{
    return ((uint32_t)sizeof(struct sim_replay_entry) + length_bytes + 7) & ~7u;
}

static struct sim_replay_slab *add_slab(struct sim_replay *replay)
{
    struct sim_replay_slab *slab = malloc(sizeof(*slab));
    if (slab == NULL)
        errx(1, "out of memory for packets to replay; use a lower replay rate");
    slab->next = NULL;
    slab->read = slab->written = 0;
    if (replay->last == NULL)
        replay->first = slab;
    else
        replay->last->next = slab;
    replay->last = slab;
    return slab;
}

void sim_replay_add(struct sim_replay *replay, const struct sim_replay_entry *head,
                    const uint8_t *bytes)
{
    uint32_t size = replay_entry_size(head->length_bytes);
    struct sim_replay_slab *slab = replay->last;
    if (slab == NULL || slab->written + size > SLAB_BYTES)
        slab = add_slab(replay);
    struct sim_replay_entry *old = (void *)(slab->bytes + slab->written);
    *old = *head;
    memcpy(old->bytes, bytes, head->length_bytes);
    slab->written += size;
    replay->count++;
}

const struct sim_replay_entry *sim_replay_peek_due(const struct sim_replay *replay, uint64_t now_ns)
{
    if (replay->count == 0)
        return NULL;
    const struct sim_replay_entry *old = (const void *)(replay->first->bytes + replay->first->read);
    return old->due_ns <= now_ns ? old : NULL;
}

void sim_replay_drop(struct sim_replay *replay)
{
    struct sim_replay_slab *slab = replay->first;
    const struct sim_replay_entry *old = (const void *)(slab->bytes + slab->read);
    slab->read += replay_entry_size(old->length_bytes);
    replay->count--;
    if (slab->read < slab->written)
        return;
    replay->first = slab->next;
    if (replay->first == NULL)
        replay->last = NULL;
    free(slab);
}

void sim_replay_destroy(struct sim_replay *replay)
{
    while (replay->first != NULL) {
        struct sim_replay_slab *slab = replay->first;
        replay->first = slab->next;
        free(slab);
    }
    memset(replay, 0, sizeof(*replay));
}
