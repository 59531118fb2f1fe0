/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Samples as readers see them: a copy under a sequence lock. Readers repeat a copy during which the
 * writer wrote. One writer, any number of readers. */
#include "lib/modules/aggregate/samples.h"

#define SL_SAMPLES_WORDS (sizeof(struct sl_samples) / sizeof(uint64_t))

struct sl_published_samples {
    uint64_t sequence; /* odd: being written */
    uint64_t words[SL_SAMPLES_WORDS];
};

void sl_published_write(struct sl_published_samples *published, const struct sl_samples *samples);
void sl_published_read(const struct sl_published_samples *published, struct sl_samples *out);
