/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/feed/broadcast.h"

#include <endian.h>
#include <string.h>

#include "lib/base/assert.h"

/* Return a message's size in words, including its header. */
static uint64_t message_words(uint64_t head)
{
    return 1 + ((head & UINT16_MAX) + 7) / 8;
}

size_t sl_broadcast_bytes(unsigned bits)
{
    return sizeof(struct sl_broadcast) + (sizeof(uint64_t) << bits);
}

struct sl_broadcast *sl_broadcast_init(void *memory, unsigned bits, struct sl_wake *wake)
{
    struct sl_broadcast *ring = memory;
    memset(ring, 0, sizeof(*ring));
    ring->mask = (1ull << bits) - 1;
    ring->wake = wake;
    SL_ASSERT(message_words(SL_BROADCAST_MESSAGE_BYTES_MAX) <= ring->mask);
    return ring;
}

static uint64_t load_word(const struct sl_broadcast *ring, uint64_t position)
{
    return __atomic_load_n(&ring->words[position & ring->mask], __ATOMIC_ACQUIRE);
}

/* Discard the oldest messages until `words` more fit. */
static void discard_oldest(struct sl_broadcast *ring, uint64_t words)
{
    uint64_t oldest = ring->oldest;
    while (ring->next + words - oldest > ring->mask + 1)
        oldest += message_words(ring->words[oldest & ring->mask]);
    __atomic_store_n(&ring->oldest, oldest, __ATOMIC_RELAXED);
}

/* Loads fewer than eight bytes, padded with zeroes. */
static uint64_t load_partial_word(const uint8_t *from, uint32_t bytes)
{
    uint64_t word = 0;
    for (uint32_t i = 0; i < bytes; i++)
        word |= (uint64_t)from[i] << 8 * i;
    return htole64(word);
}

uint64_t sl_broadcast_add(struct sl_broadcast *ring, const void *message, uint32_t bytes)
{
    SL_ASSERT(bytes > 0 && bytes <= SL_BROADCAST_MESSAGE_BYTES_MAX);
    const uint64_t sequence = ring->sequence + 1, head = sequence << 16 | bytes;
    const uint8_t *from = message, *last = from + bytes / 8 * 8;
    /* Local copies, because the compiler would load the fields again after each store. */
    uint64_t at = ring->next, mask = ring->mask, *words = ring->words, word;
    discard_oldest(ring, message_words(head));
    __atomic_store_n(&words[at++ & mask], head, __ATOMIC_RELEASE);
    for (; from < last; from += sizeof(word)) {
        memcpy(&word, from, sizeof(word));
        __atomic_store_n(&words[at++ & mask], word, __ATOMIC_RELEASE);
    }
    if (bytes % 8 > 0)
        __atomic_store_n(&words[at++ & mask], load_partial_word(last, bytes % 8), __ATOMIC_RELEASE);
    __atomic_store_n(&ring->newest, ring->next, __ATOMIC_RELEASE);
    __atomic_store_n(&ring->next, at, __ATOMIC_RELEASE);
    __atomic_store_n(&ring->sequence, sequence, __ATOMIC_RELEASE);
    sl_wake_signal(ring->wake);
    return sequence;
}

uint64_t sl_broadcast_sequence(const struct sl_broadcast *ring)
{
    return __atomic_load_n(&ring->sequence, __ATOMIC_ACQUIRE);
}

static bool is_message_intact(const struct sl_broadcast *ring, uint64_t position)
{
    return __atomic_load_n(&ring->oldest, __ATOMIC_RELAXED) <= position;
}

static void copy_words(const struct sl_broadcast *ring, uint64_t position, uint64_t count,
                       uint8_t *out)
{
    for (uint64_t i = 0; i < count; i++) {
        const uint64_t word = load_word(ring, position + i);
        memcpy(out + i * sizeof(word), &word, sizeof(word));
    }
}

uint32_t sl_broadcast_read(const struct sl_broadcast *ring, struct sl_event_cursor *cursor,
                           void *out)
{
    for (;;) {
        if (!is_message_intact(ring, cursor->position))
            cursor->position = __atomic_load_n(&ring->oldest, __ATOMIC_RELAXED);
        if (cursor->position >= __atomic_load_n(&ring->next, __ATOMIC_ACQUIRE))
            return 0;
        uint64_t head = load_word(ring, cursor->position);
        if (!is_message_intact(ring, cursor->position))
            continue;
        bool is_new = head >> 16 > cursor->sequence;
        if (is_new)
            copy_words(ring, cursor->position + 1, message_words(head) - 1, out);
        if (!is_message_intact(ring, cursor->position))
            continue;
        cursor->position += message_words(head);
        if (!is_new)
            continue;
        cursor->lost = (head >> 16) - cursor->sequence - 1;
        cursor->sequence = head >> 16;
        return head & UINT16_MAX;
    }
}

/* The sequence number is loaded last, so it covers at least the messages before the position. */
void sl_broadcast_skip_all(const struct sl_broadcast *ring, struct sl_event_cursor *cursor)
{
    cursor->position = __atomic_load_n(&ring->newest, __ATOMIC_ACQUIRE);
    cursor->sequence = sl_broadcast_sequence(ring);
}
