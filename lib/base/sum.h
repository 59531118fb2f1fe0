/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sums of the internet checksum (RFC 1071). Words of any width, in memory's byte order, add up to
 * the same sixteen bits once folded (RFC 1071, 2): here they have 32 bits, in DPDK's functions 16.
 */
#include <endian.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

__BEGIN_DECLS

typedef uint64_t sl_sum_lanes __attribute__((vector_size(16)));

/* Two sums per lane: one of the whole words, without carries, and one of their upper halves. Their
 * difference is the sum of the lower halves. */
struct sl_sum_pair {
    sl_sum_lanes whole, upper;
};

static inline void sl_sum_lanes_add(struct sl_sum_pair *pair, sl_sum_lanes words)
{
    pair->whole += words;
    pair->upper += words >> 32;
}

static inline uint64_t sl_sum_of_pair(const struct sl_sum_pair *pair)
{
    sl_sum_lanes both = pair->whole - (pair->upper << 32) + pair->upper;
    return both[0] + both[1];
}

static inline sl_sum_lanes sl_sum_load(const void *at)
{
    sl_sum_lanes words;
    memcpy(&words, at, sizeof(words));
    return words;
}

/* Bytes added up at once. Lengths differ from packet to packet, so a branch for each bit of the
 * rest would be mispredicted half the time. */
#define SL_SUM_CHUNK_BYTES 64

/* Read from byte n on, it masks out all but the last n bytes of a chunk. */
extern const uint8_t SL_SUM_MASKS[2 * SL_SUM_CHUNK_BYTES];

/* The last `rest` bytes before `end`, read together with bytes before them. After an odd number of
 * bytes, high and low bytes have changed places: multiplying by 256 changes them back (RFC 1071, 2
 * (B)). */
static inline uint64_t sl_sum_rest(const uint8_t *end, uint32_t rest)
{
    struct sl_sum_pair pair = {{0, 0}, {0, 0}};
    const uint8_t *at = end - SL_SUM_CHUNK_BYTES, *mask = SL_SUM_MASKS + rest;
    for (uint32_t i = 0; i < SL_SUM_CHUNK_BYTES; i += sizeof(sl_sum_lanes))
        sl_sum_lanes_add(&pair, sl_sum_load(at + i) & sl_sum_load(mask + i));
    return sl_sum_of_pair(&pair) << 8 * (rest & 1);
}

/* Sums less than a chunk; the last word is padded with zeroes. */
static inline uint64_t sl_sum_short(const uint8_t *at, uint32_t bytes)
{
    uint64_t sum = 0;
    uint32_t four;
    uint16_t two;
    for (; bytes >= sizeof(four); at += sizeof(four), bytes -= (uint32_t)sizeof(four)) {
        memcpy(&four, at, sizeof(four));
        sum += four;
    }
    if (bytes & 2) {
        memcpy(&two, at, sizeof(two));
        sum += two;
        at += sizeof(two);
    }
    return bytes & 1 ? sum + le16toh(*at) : sum;
}

/* Returns a sum that is not folded yet, so that more can be added. */
static inline uint64_t sl_sum(const void *from, uint32_t bytes)
{
    const uint8_t *at = (const uint8_t *)from;
    const uint8_t *end = at + bytes;
    if (bytes < SL_SUM_CHUNK_BYTES)
        return sl_sum_short(at, bytes);
    struct sl_sum_pair pair = {{0, 0}, {0, 0}};
    for (uint32_t i = bytes / SL_SUM_CHUNK_BYTES; i > 0; i--, at += SL_SUM_CHUNK_BYTES) {
        sl_sum_lanes_add(&pair, sl_sum_load(at));
        sl_sum_lanes_add(&pair, sl_sum_load(at + 16));
        sl_sum_lanes_add(&pair, sl_sum_load(at + 32));
        sl_sum_lanes_add(&pair, sl_sum_load(at + 48));
    }
    return sl_sum_of_pair(&pair) + sl_sum_rest(end, bytes % SL_SUM_CHUNK_BYTES);
}

static inline uint64_t sl_sum_word(const uint8_t *at)
{
    uint64_t word;
    memcpy(&word, at, sizeof(word));
    return word;
}

/* Up to this length (a header and an answer without records) the bytes may still be in the store
 * buffer, and a load is only fast if a single store wrote all of it. */
#define SL_SUM_FRESH_BYTES 128

/* Adds one more word; the carry counts one, as in sums of sixteen bits. */
static inline uint64_t sl_sum_add(uint64_t sum, uint64_t word)
{
    uint64_t both;
    uint64_t carry = __builtin_add_overflow(sum, word, &both) ? 1 : 0;
    return both + carry;
}

/* Like sl_sum(), for bytes that were just written, by words of eight bytes from the first on. There
 * are two sums, because each addition waits for the one before it. */
static inline uint64_t sl_sum_fresh(const void *from, uint32_t bytes)
{
    if (bytes > SL_SUM_FRESH_BYTES)
        return sl_sum(from, bytes);
    const uint8_t *at = (const uint8_t *)from;
    uint64_t even = 0, odd = 0;
    for (; bytes >= 16; at += 16, bytes -= 16) {
        even = sl_sum_add(even, sl_sum_word(at));
        odd = sl_sum_add(odd, sl_sum_word(at + 8));
    }
    if (bytes >= 8) {
        odd = sl_sum_add(odd, sl_sum_word(at));
        at += 8;
        bytes -= 8;
    }
    uint64_t sum = sl_sum_add(even, odd);
    return (sum & UINT32_MAX) + (sum >> 32) + sl_sum_short(at, bytes);
}

/* Adds the two halves of a word, and the carry of the lower addition. */
static inline uint16_t sl_sum_fold(uint64_t sum)
{
    sum += sum << 32 | sum >> 32;
    uint32_t half = (uint32_t)(sum >> 32);
    half += half << 16 | half >> 16;
    return (uint16_t)(half >> 16);
}

/* Whether the sum is all ones once folded, which means that it is a multiple of 2^16 - 1.
 * Multiplied by the inverse of that, modulo 2^64, multiples become the smallest numbers (Granlund,
 * Montgomery 1994, 9). Only zeroes add up to 0: no header and no echo request does. */
static inline bool sl_sum_is_ones(uint64_t sum)
{
    return sum * 0xfffefffefffeffffull <= UINT64_MAX / 0xffff;
}

__END_DECLS
