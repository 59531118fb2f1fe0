/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Internet checksums (RFC 1071) with the widest vectors that this CPU has. DPDK's functions are
 * compiled for a CPU of 2008, as Debian builds them. Any thread. */
#include <stdint.h>

__BEGIN_DECLS

/* Bytes of a packet. The 32 bytes before them must be readable too: they are its headers and
 * headroom. */
struct bench_span {
    const uint8_t *at;
    uint32_t bytes;
};

/* The sum of each span's 16-bit words in memory's order; carries not folded. */
typedef void (*bench_sums_fn)(const struct bench_span *spans, uint32_t count, uint64_t *sums);

bench_sums_fn bench_sums_best(void);
void bench_sums_plain(const struct bench_span *spans, uint32_t count, uint64_t *sums);

static inline uint16_t bench_sum_fold(uint64_t sum)
{
    sum = (sum >> 32) + (sum & 0xffffffff);
    sum = (sum >> 32) + (sum & 0xffffffff);
    sum = (sum >> 16) + (sum & 0xffff);
    return (uint16_t)((sum >> 16) + (sum & 0xffff));
}

__END_DECLS
