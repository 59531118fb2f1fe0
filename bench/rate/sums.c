/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/sums.h"

#include <endian.h>
#include <string.h>

/* One AVX2 register; the compiler divides it if there is none. */
typedef uint64_t lanes __attribute__((vector_size(32)));

#define CHUNK ((uint32_t)sizeof(lanes))

/* Read from its n-th byte on, it keeps the last n bytes of a chunk. */
static const uint8_t last_bytes[2 * CHUNK] = {[CHUNK... 2 * CHUNK - 1] = 0xff};

/* The words may be added 32 bits at a time, because carries are folded in the end. The rest is read
 * backwards from its end, so that no byte behind the packet is touched. */
static inline __attribute__((always_inline)) uint64_t sum_of(const uint8_t *at, uint32_t bytes)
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

static inline __attribute__((always_inline)) void add_all(const struct bench_span *spans,
                                                          uint32_t count, uint64_t *sums)
{
    for (uint32_t i = 0; i < count; i++)
        sums[i] = sum_of(spans[i].at, spans[i].bytes);
}

void bench_sums_plain(const struct bench_span *spans, uint32_t count, uint64_t *sums)
{
    add_all(spans, count, sums);
}

#ifdef __x86_64__
__attribute__((target("avx2"))) static void add_by_avx2(const struct bench_span *spans,
                                                        uint32_t count, uint64_t *sums)
{
    add_all(spans, count, sums);
}
#endif

bench_sums_fn bench_sums_best(void)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx2"))
        return add_by_avx2;
#endif
    return bench_sums_plain;
}
