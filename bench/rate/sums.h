/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Internet checksums (RFC 1071) that use AVX2 if available. Debian builds DPDK's own checksum
 * functions for a baseline CPU without it. Thread-safe.
 */
#include <stdint.h>

__BEGIN_DECLS

/*
 * A range of a packet to checksum. The 32 bytes before it (headers or headroom) must be readable,
 * because the last vector load may start there.
 */
struct bench_span {
    const uint8_t *at;
    uint32_t bytes;
};

/* Compute the unfolded sum of each span's 16-bit words, without byte swapping. */
typedef void (*bench_sums_fn)(const struct bench_span *spans, uint32_t count, uint64_t *sums);

bench_sums_fn bench_checksum_select(void);
void bench_checksum_generic(const struct bench_span *spans, uint32_t count, uint64_t *sums);

static inline uint16_t bench_checksum_fold(uint64_t sum)
{
    sum = (sum >> 32) + (sum & 0xffffffff);
    sum = (sum >> 32) + (sum & 0xffffffff);
    sum = (sum >> 16) + (sum & 0xffff);
    return (uint16_t)((sum >> 16) + (sum & 0xffff));
}

__END_DECLS
