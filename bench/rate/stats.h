/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Medians with their spread. */
#include <stddef.h>
#include <stdint.h>

#define BENCH_TRIALS_MAX 100

struct bench_spread {
    double median, least, most;
};

/* The middle value; reorders. 0 if there are none. */
double bench_median(float *values, size_t count);

/* Ticks of the TSC between two readings with nothing between them. */
uint64_t bench_cost_of_reading(void);

struct bench_spread bench_spread_of(const double *values, uint32_t count);

/* Returns an empty histogram of nanoseconds, for free(). Ends the process if there is no memory. */
struct sl_histogram *bench_histogram_create(void);
