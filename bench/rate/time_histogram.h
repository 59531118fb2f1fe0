/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Histograms with memory of their own, which count nanoseconds up to one second, with three digits.
 */
#include "lib/api/histogram.h"

/* Ends the process if there is no memory. */
struct sl_histogram *bench_histogram_create(void);
void bench_histogram_destroy(struct sl_histogram *histogram);
