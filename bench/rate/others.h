/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Measures what it costs an embedding program that the node inspects its packets, whose headers are
 * in the cache. One thread; needs no EAL. */
#include <stdint.h>

struct bench_others;

/* Release the result with free(). NULL: no memory. */
struct bench_others *bench_others_create(void);

/* Passes `count` packets through sl_dpdk_rx(). Returns how many it left to the program, which
 * should be all. */
uint64_t bench_others_run(struct bench_others *others, uint32_t count);
