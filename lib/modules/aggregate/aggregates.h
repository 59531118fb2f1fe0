/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sends and receives samples of the keys that members ask for (lib/gossip/kv/interest.h). They ride
 * in the rounds of soft state, and while nobody asks, there are none. Each node sends the youngest
 * samples that it has, its own first, so that the copies of a sample double several times within a
 * second. Then younger samples replace it. The engine's thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/gossip/kv/interest.h"
#include "lib/modules/aggregate/sample_record.h"
#include "lib/modules/aggregate/samples.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* Takes memory if this node keeps soft state. */
void sl_aggregates_create(struct sl_engine *e, struct sl_arena *arena);
/* The two functions of struct sl_owned_rider. */
bool sl_aggregates_are_asked(const struct sl_engine *e);
uint32_t sl_aggregates_write(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                             uint32_t limit_bytes, uint32_t copies);
/* Takes the samples of a frame. */
void sl_aggregates_heard(struct sl_engine *e, const struct sl_input *input);
/* One of sl_member_life_observers. */
void sl_aggregates_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/* ---- the exchange ---- */

/* Writes this node's samples as records, and merges received ones (WIRE.md, "Samples"). The
 * engine's thread. */

struct sl_engine;

/* Even the smallest record has room for a key, an extreme at either end and this node's own
 * sample. */
#define SL_SAMPLES_RECORD_BYTES_MIN \
    (SL_SAMPLES_HEAD_BYTES + SL_AGGREGATE_KEY_BYTES_MAX + 3 * SL_SAMPLE_BYTES_MAX)

/* ---- published estimates ---- */

/* Samples as readers see them: a copy under a sequence lock. Readers repeat a copy during which the
 * writer wrote. One writer, any number of readers. */

#define SL_SAMPLES_WORDS (sizeof(struct sl_samples) / sizeof(uint64_t))

struct sl_published_samples {
    uint64_t sequence; /* odd: being written */
    uint64_t words[SL_SAMPLES_WORDS];
};

__END_DECLS
