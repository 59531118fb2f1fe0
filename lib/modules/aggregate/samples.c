/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/samples.h"

#include <string.h>

/*
 * Lifetime of a gossiped minimum or maximum, which needs under two seconds to reach 99% of 10,000
 * members.
 */
#define EXTREME_MS 3000

static bool is_newer(const struct sl_sample *a, const struct sl_sample *b)
{
    return (int32_t)(a->sampled_ms - b->sampled_ms) > 0;
}

/*
 * How long a sample received from the member itself takes precedence over relayed ones. In a small
 * cluster, each member contacts every other several times in this period.
 */
#define DIRECT_MS 5000

/*
 * Limit on the samples that one sender may relay for other members: 1/N of the cluster size or of
 * the table's capacity, whichever is smaller, but at least one.
 */
#define RELAYED_DIVISOR 16

static bool is_direct_sample(const struct sl_sample *sample)
{
    return sample->sender_slot == sample->slot;
}

static bool may_replace_sample(const struct sl_sample *sample, const struct sl_sample *held)
{
    if (is_direct_sample(held) && !is_direct_sample(sample) &&
        (int32_t)(sample->sampled_ms - held->sampled_ms) < DIRECT_MS)
        return false;
    return is_newer(sample, held);
}

static uint32_t relayed_sample_quota(const struct sl_samples *samples)
{
    uint32_t members = 0;
    for (uint32_t zone = 0; zone < samples->zone_count; zone++)
        members += samples->zone_members[zone];
    const uint32_t quota = SL_MIN(members, SL_SAMPLES_MAX) / RELAYED_DIVISOR;
    return quota == 0 ? 1 : quota;
}

static bool has_same_relay(const struct sl_sample *a, const struct sl_sample *b)
{
    return !is_direct_sample(a) && !is_direct_sample(b) && a->sender_slot == b->sender_slot;
}

static bool is_relay_at_quota(const struct sl_samples *samples, const struct sl_sample *sample)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < samples->count; i++)
        count += has_same_relay(sample, &samples->all[i]);
    return count != 0 && count >= relayed_sample_quota(samples);
}

/*
 * Choose the entry for a newly sampled member: a free one, or else the oldest. A sender at its
 * quota may evict only its own relayed samples.
 */
static struct sl_sample *choose_entry(struct sl_samples *samples, const struct sl_sample *sample)
{
    const bool is_at_quota = is_relay_at_quota(samples, sample);
    if (!is_at_quota && samples->count < SL_SAMPLES_MAX)
        return &samples->all[samples->count];
    struct sl_sample *oldest = NULL;
    for (struct sl_sample *held = samples->all; held < samples->all + samples->count; held++) {
        if (is_at_quota && !has_same_relay(sample, held))
            continue;
        if (oldest == NULL || is_newer(oldest, held))
            oldest = held;
    }
    return oldest;
}

void sl_samples_put(struct sl_samples *samples, const struct sl_sample *sample)
{
    for (uint32_t i = 0; i < samples->count; i++) {
        if (samples->all[i].slot != sample->slot)
            continue;
        if (may_replace_sample(sample, &samples->all[i]) &&
            (has_same_relay(sample, &samples->all[i]) || !is_relay_at_quota(samples, sample)))
            samples->all[i] = *sample;
        return;
    }
    struct sl_sample *entry = choose_entry(samples, sample);
    const bool is_free = entry == &samples->all[samples->count];
    if (is_free || is_newer(sample, entry))
        *entry = *sample;
    samples->count += is_free;
}

/* ---- extremes ---- */

static void remove_extreme_at_index(struct sl_extremes *extremes, uint64_t at)
{
    extremes->count--;
    memmove(&extremes->all[at], &extremes->all[at + 1],
            (extremes->count - at) * sizeof(extremes->all[0]));
}

static void remove_member_extreme(struct sl_extremes *extremes, uint32_t slot)
{
    for (uint64_t i = 0; i < extremes->count; i++) {
        if (extremes->all[i].slot == slot) {
            remove_extreme_at_index(extremes, i);
            return;
        }
    }
}

static bool has_newer_sample(const struct sl_extremes *extremes, const struct sl_sample *sample)
{
    for (uint64_t i = 0; i < extremes->count; i++) {
        if (extremes->all[i].slot == sample->slot)
            return !is_newer(sample, &extremes->all[i]);
    }
    return false;
}

static bool is_more_extreme(const struct sl_sample *a, const struct sl_sample *b, bool greatest)
{
    return greatest ? a->value > b->value : a->value < b->value;
}

static void insert_extreme(struct sl_extremes *extremes, const struct sl_sample *sample,
                           bool greatest)
{
    if (has_newer_sample(extremes, sample))
        return;
    remove_member_extreme(extremes, sample->slot);
    uint64_t at = 0;
    while (at < extremes->count && !is_more_extreme(sample, &extremes->all[at], greatest))
        at++;
    if (!sample->has_value || at == SL_EXTREMES_MAX)
        return;
    if (extremes->count == SL_EXTREMES_MAX)
        extremes->count--;
    memmove(&extremes->all[at + 1], &extremes->all[at],
            (extremes->count - at) * sizeof(extremes->all[0]));
    extremes->all[at] = *sample;
    extremes->count++;
}

void sl_samples_put_extreme(struct sl_samples *samples, const struct sl_sample *sample)
{
    insert_extreme(&samples->minima, sample, false);
    insert_extreme(&samples->maxima, sample, true);
}

static void expire_extremes(struct sl_extremes *extremes, uint32_t now_ms)
{
    for (uint64_t i = extremes->count; i-- > 0;) {
        if ((int32_t)(now_ms - extremes->all[i].sampled_ms) > EXTREME_MS)
            remove_extreme_at_index(extremes, i);
    }
}

void sl_samples_expire(struct sl_samples *samples, uint32_t now_ms)
{
    expire_extremes(&samples->minima, now_ms);
    expire_extremes(&samples->maxima, now_ms);
}

/* ---- samples and extremes together ---- */

void sl_samples_remove(struct sl_samples *samples, uint32_t slot)
{
    remove_member_extreme(&samples->minima, slot);
    remove_member_extreme(&samples->maxima, slot);
    for (uint32_t i = 0; i < samples->count; i++) {
        if (samples->all[i].slot == slot) {
            samples->all[i] = samples->all[--samples->count];
            return;
        }
    }
}

uint32_t sl_samples_get_newest(const struct sl_samples *samples, struct sl_sample *out,
                               uint32_t count)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < samples->count && count > 0; i++) {
        const struct sl_sample *sample = &samples->all[i];
        uint32_t at = found;
        if (!is_direct_sample(sample))
            continue;
        if (found == count && !is_newer(sample, &out[--at]))
            continue;
        for (; at > 0 && is_newer(sample, &out[at - 1]); at--)
            out[at] = out[at - 1];
        out[at] = *sample;
        found += found < count;
    }
    return found;
}
