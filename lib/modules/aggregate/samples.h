/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Samples of one key: what some members' values were lately. A member has at most one, the latest,
 * so neither repeated nor lost frames distort the estimates, and when there is no more room the
 * oldest sample gives way to a younger one. Which samples arrive does not depend on their values.
 *
 * A sample comes from its member itself, or second-hand from another one, which may lie. So only
 * first-hand samples are passed on, and one member may supply only a few second-hand ones.
 *
 * All nodes pass on extremes, so their arrival does depend on their values. Therefore they are kept
 * apart. Their members renew them; those that are not renewed expire.
 *
 * A plain structure without pointers: it is copied for readers. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/aggregate/sketch.h"

__BEGIN_DECLS

#define SL_EXTREMES_MAX 2 /* at either end: the next one is known when the first is gone */

/* More zones would have too few samples each, so the later ones count as "default". */
#define SL_SAMPLE_ZONES_MAX 64

static inline uint32_t sl_sample_zone(uint32_t zone)
{
    return zone < SL_SAMPLE_ZONES_MAX ? zone : 0;
}

struct sl_sample {
    int64_t value;
    uint32_t born_ms; /* on this node's clock, modulo 2^32 */
    uint32_t slot : 24;
    uint32_t zone : 7; /* its index */
    uint32_t has_value : 1;
    uint32_t by_slot; /* the member that sent it */
    uint32_t unused;
};

struct sl_extremes {
    struct sl_sample all[SL_EXTREMES_MAX]; /* the most extreme first */
    uint64_t count;
};

struct sl_samples {
    struct sl_sample all[SL_SAMPLES_MAX];
    struct sl_extremes least, greatest;
    struct sl_sketch sketch;
    uint64_t zone_ids[SL_SAMPLE_ZONES_MAX];
    uint32_t zone_members[SL_SAMPLE_ZONES_MAX]; /* live ones */
    uint32_t zone_count;
    uint32_t count;
    uint8_t key_bytes; /* 0: nobody asks */
    char key[SL_AGGREGATE_KEY_BYTES_MAX];
    uint8_t unused[6];
};

/* Keeps a sample unless there is a younger one of its member. A second-hand sample does not replace
 * a recent direct one. If its sender has used up its share, it replaces another sample of that
 * sender. */
void sl_samples_put(struct sl_samples *s, const struct sl_sample *sample);
/* Keeps a sample among the extremes, if it is an extreme. */
void sl_samples_put_extreme(struct sl_samples *s, const struct sl_sample *sample);
/* Removes the samples of a member that is gone. */
void sl_samples_remove(struct sl_samples *s, uint32_t slot);
/* Removes extremes that their members have not renewed. */
void sl_samples_expire(struct sl_samples *s, uint32_t now_ms);
/* Copies the youngest samples that came from their members themselves, the youngest first. Returns
 * how many. */
uint32_t sl_samples_youngest(const struct sl_samples *s, struct sl_sample *out, uint32_t count);

__END_DECLS
