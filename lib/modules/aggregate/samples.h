/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Recent samples of one key. Only a member's latest sample is kept, so duplicated or lost frames do
 * not bias estimates. When the table is full, the oldest sample is evicted.
 *
 * A relayed sample could be forged, so only direct samples are forwarded, and each sender has a
 * quota of relayed ones.
 *
 * Every node forwards the minima and maxima (extremes). They are not a random sample, so they are
 * stored separately. They expire unless their member refreshes them.
 *
 * The struct has no pointers, so it can be copied for readers. It is not thread-safe.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/aggregate/sketch.h"

__BEGIN_DECLS

/* Number of minima, and of maxima, to keep. The runner-up takes over when the first expires. */
#define SL_EXTREMES_MAX 2

/*
 * Zones with this index or higher count as "default", because they would have too few samples each.
 */
#define SL_SAMPLE_ZONES_MAX 64

static inline uint32_t sl_sample_zone(uint32_t zone)
{
    return zone < SL_SAMPLE_ZONES_MAX ? zone : 0;
}

struct sl_sample {
    int64_t value;
    uint32_t sampled_ms; /* when the value was sampled, on this node's clock, modulo 2^32 */
    uint32_t slot : 24;
    uint32_t zone : 7; /* zone index */
    uint32_t has_value : 1;
    uint32_t sender_slot; /* the member that sent the sample; equals `slot` unless relayed */
    uint32_t unused;
};

struct sl_extremes {
    struct sl_sample all[SL_EXTREMES_MAX]; /* the most extreme first */
    uint64_t count;
};

struct sl_samples {
    struct sl_sample all[SL_SAMPLES_MAX];
    struct sl_extremes minima, maxima;
    struct sl_sketch sketch;
    uint64_t zone_ids[SL_SAMPLE_ZONES_MAX];
    uint32_t zone_members[SL_SAMPLE_ZONES_MAX]; /* live members per zone */
    uint32_t zone_count;
    uint32_t count;
    uint8_t key_bytes; /* 0 if unused */
    char key[SL_AGGREGATE_KEY_BYTES_MAX];
    uint8_t unused[6];
};

/*
 * Store a sample unless a newer one exists for its member. A relayed sample never replaces a recent
 * one from the member itself. If a relayed sample needs a new entry and its sender is at its quota,
 * it can only evict that sender's oldest relayed sample.
 */
void sl_samples_put(struct sl_samples *samples, const struct sl_sample *sample);
/* Store the sample if it is among the smallest or largest values. */
void sl_samples_put_extreme(struct sl_samples *samples, const struct sl_sample *sample);
/* Removes the samples of a member that is gone. */
void sl_samples_remove(struct sl_samples *samples, uint32_t slot);
/* Remove the minima and maxima that their members have not refreshed. */
void sl_samples_expire(struct sl_samples *samples, uint32_t now_ms);
/* Copy up to `count` samples that were not relayed, newest first. Return how many. */
uint32_t sl_samples_get_newest(const struct sl_samples *samples, struct sl_sample *out,
                               uint32_t count);

__END_DECLS
