/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Writes this node's samples as records, and merges received ones (WIRE.md, "Samples"). The
 * engine's thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/gossip/kv/interest.h"
#include "lib/modules/aggregate/sample_record.h"
#include "lib/modules/aggregate/samples.h"

struct sl_engine;

/* Even the smallest record has room for a key, an extreme at either end and this node's own
 * sample. */
#define SL_SAMPLES_RECORD_BYTES_MIN \
    (SL_SAMPLES_HEAD_BYTES + SL_AGGREGATE_KEY_BYTES_MAX + 3 * SL_SAMPLE_BYTES_MAX)

/* number: counts the key's records, which take turns in what they carry besides samples. Returns
 * the record's length. */
uint32_t sl_samples_write_record(const struct sl_engine *e, const struct sl_interest *interest,
                                 const struct sl_samples *samples, uint32_t number, uint8_t *out,
                                 uint32_t room_bytes);
/* by_slot: the frame's sender. */
void sl_samples_take_record(struct sl_engine *e, struct sl_samples *samples,
                            struct sl_samples_cursor *cursor, uint32_t by_slot);
