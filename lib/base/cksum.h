/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Internet checksum (RFC 1071). The folded result does not depend on the width of the words that
 * are added (section 2), so this code uses 32-bit and 64-bit words in native byte order.
 */
#include <endian.h>
#include <stdint.h>
#include <string.h>

__BEGIN_DECLS

typedef uint64_t sl_cksum_vec __attribute__((vector_size(16)));

/*
 * SIMD checksum accumulator. Each vector element of `whole` sums 64-bit words, discarding carries,
 * and `upper` sums their upper halves. The sum of the lower halves is recovered from the
 * difference.
 */
struct sl_cksum_acc {
    sl_cksum_vec whole, upper;
};

static inline void sl_cksum_acc_add(struct sl_cksum_acc *pair, sl_cksum_vec words)
{
    pair->whole += words;
    pair->upper += words >> 32;
}

static inline uint64_t sl_cksum_acc_reduce(const struct sl_cksum_acc *pair)
{
    sl_cksum_vec both = pair->whole - (pair->upper << 32) + pair->upper;
    return both[0] + both[1];
}

static inline sl_cksum_vec sl_cksum_load_vec(const void *at)
{
    sl_cksum_vec words;
    memcpy(&words, at, sizeof(words));
    return words;
}

/*
 * Bytes checksummed per loop iteration. The remainder is handled with a mask, because packet
 * lengths vary and branches on them would often be mispredicted.
 */
#define SL_CKSUM_CHUNK_BYTES 64

/* 64 zero bytes and then 64 bytes of 0xff. Loading at offset n masks all but a chunk's last n. */
extern const uint8_t SL_CKSUM_MASKS[2 * SL_CKSUM_CHUNK_BYTES];

/*
 * Sum the `rest` bytes before `end` by loading and masking a whole chunk. If `rest` is odd, the
 * load swaps high and low bytes; multiplying by 256 corrects this (RFC 1071, section 2(B)).
 */
static inline uint64_t sl_cksum_tail(const uint8_t *end, uint32_t rest)
{
    struct sl_cksum_acc pair = {{0, 0}, {0, 0}};
    const uint8_t *at = end - SL_CKSUM_CHUNK_BYTES, *mask = SL_CKSUM_MASKS + rest;
    for (uint32_t i = 0; i < SL_CKSUM_CHUNK_BYTES; i += sizeof(sl_cksum_vec))
        sl_cksum_acc_add(&pair, sl_cksum_load_vec(at + i) & sl_cksum_load_vec(mask + i));
    return sl_cksum_acc_reduce(&pair) << 8 * (rest & 1);
}

/* Sum a buffer that is shorter than a chunk, padding an odd length with zero. */
static inline uint64_t sl_cksum_short(const uint8_t *at, uint32_t bytes)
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

/* Return the unfolded sum of a buffer, to which further sums can be added. */
static inline uint64_t sl_cksum_raw(const void *from, uint32_t bytes)
{
    const uint8_t *at = (const uint8_t *)from;
    const uint8_t *end = at + bytes;
    if (bytes < SL_CKSUM_CHUNK_BYTES)
        return sl_cksum_short(at, bytes);
    struct sl_cksum_acc pair = {{0, 0}, {0, 0}};
    for (uint32_t i = bytes / SL_CKSUM_CHUNK_BYTES; i > 0; i--, at += SL_CKSUM_CHUNK_BYTES) {
        sl_cksum_acc_add(&pair, sl_cksum_load_vec(at));
        sl_cksum_acc_add(&pair, sl_cksum_load_vec(at + 16));
        sl_cksum_acc_add(&pair, sl_cksum_load_vec(at + 32));
        sl_cksum_acc_add(&pair, sl_cksum_load_vec(at + 48));
    }
    return sl_cksum_acc_reduce(&pair) + sl_cksum_tail(end, bytes % SL_CKSUM_CHUNK_BYTES);
}

static inline uint64_t sl_cksum_load64(const uint8_t *at)
{
    uint64_t word;
    memcpy(&word, at, sizeof(word));
    return word;
}

/*
 * Largest packet (a reply without records) that is summed with 8-byte loads right after it was
 * written. Its data may still be in the CPU's store buffer, where a wider load would stall because
 * store forwarding fails.
 */
#define SL_CKSUM_STORE_BUFFER_BYTES 128

/* One's complement addition, with end-around carry. */
static inline uint64_t sl_cksum_add(uint64_t sum, uint64_t word)
{
    uint64_t both;
    uint64_t carry = __builtin_add_overflow(sum, word, &both) ? 1 : 0;
    return both + carry;
}

/*
 * Like sl_cksum_raw(), but avoids store forwarding stalls on data that was just written with 8-byte
 * stores. Two accumulators shorten the dependency chain.
 */
static inline uint64_t sl_cksum_raw_after_write(const void *from, uint32_t bytes)
{
    if (bytes > SL_CKSUM_STORE_BUFFER_BYTES)
        return sl_cksum_raw(from, bytes);
    const uint8_t *at = (const uint8_t *)from;
    uint64_t even = 0, odd = 0;
    for (; bytes >= 16; at += 16, bytes -= 16) {
        even = sl_cksum_add(even, sl_cksum_load64(at));
        odd = sl_cksum_add(odd, sl_cksum_load64(at + 8));
    }
    if (bytes >= 8) {
        odd = sl_cksum_add(odd, sl_cksum_load64(at));
        at += 8;
        bytes -= 8;
    }
    uint64_t sum = sl_cksum_add(even, odd);
    return (sum & UINT32_MAX) + (sum >> 32) + sl_cksum_short(at, bytes);
}

/* Fold a 64-bit sum to 16 bits, with end-around carry. */
static inline uint16_t sl_cksum_fold(uint64_t sum)
{
    sum += sum << 32 | sum >> 32;
    uint32_t half = (uint32_t)(sum >> 32);
    half += half << 16 | half >> 16;
    return (uint16_t)(half >> 16);
}

/*
 * Return whether the sum folds to 0xffff, that is, whether it is a multiple of 2^16 - 1.
 * Divisibility is tested by multiplying by the modular inverse (Granlund and Montgomery 1994,
 * section 9). A sum of 0 also passes, but only all-zero data has that sum.
 */
static inline bool sl_cksum_is_valid(uint64_t sum)
{
    return sum * 0xfffefffefffeffffull <= UINT64_MAX / 0xffff;
}

__END_DECLS
