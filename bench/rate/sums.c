/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/sums.h"

#include <endian.h>
#include <string.h>

/* One AVX2 register. Without AVX2, the compiler uses narrower operations. */
typedef uint64_t lanes __attribute__((vector_size(32)));

#define CHUNK ((uint32_t)sizeof(lanes))

/* Loading from offset n yields a mask for the last n bytes of a chunk. */
static const uint8_t last_bytes[2 * CHUNK] = {[CHUNK... 2 * CHUNK - 1] = 0xff};

/*
 * Add 32-bit words and leave the carries to be folded later. Read the tail with an overlapping
 * load, so that nothing beyond the packet is accessed.
 */
static inline __attribute__((always_inline)) uint64_t sum_bytes(const uint8_t *at, uint32_t bytes)
{
    const uint32_t even = bytes & ~1u, rest = even % CHUNK;
    const uint8_t *end = at + even;
    lanes chunk, mask, sum = {0};
    for (; at + CHUNK <= end; at += CHUNK) {
        memcpy(&chunk, at, CHUNK);
        sum += (chunk & UINT32_MAX) + (chunk >> 32);
    }
    memcpy(&chunk, end - CHUNK, CHUNK);
    memcpy(&mask, last_bytes + rest, CHUNK);
    chunk &= mask;
    sum += (chunk & UINT32_MAX) + (chunk >> 32);
    uint64_t odd = even < bytes ? htole16(*end) : 0;
    return sum[0] + sum[1] + sum[2] + sum[3] + odd;
}

static inline __attribute__((always_inline)) void sum_spans(const struct bench_span *spans,
                                                            uint32_t count, uint64_t *sums)
{
    for (uint32_t i = 0; i < count; i++)
        sums[i] = sum_bytes(spans[i].at, spans[i].bytes);
}

void bench_checksum_generic(const struct bench_span *spans, uint32_t count, uint64_t *sums)
{
    sum_spans(spans, count, sums);
}

#ifdef __x86_64__
__attribute__((target("avx2"))) static void sum_spans_avx2(const struct bench_span *spans,
                                                           uint32_t count, uint64_t *sums)
{
    sum_spans(spans, count, sums);
}
#endif

bench_sums_fn bench_checksum_select(void)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx2"))
        return sum_spans_avx2;
#endif
    return bench_checksum_generic;
}
