/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Horvitz-Thompson estimator (1952). Gossip favors the local zone, so each sample is weighted by
 * its zone's member count divided by its zone's sample count. A sample of weight w contributes
 * w(w-1) times its squared deviation to the variance.
 */
#include "lib/modules/aggregate/estimate.h"

#include <math.h>
#include <string.h>

/* 99 % of a normal distribution lie within this many standard deviations of its mean. */
#define DEVIATIONS 2.576

struct weighted {
    int64_t value;
    double weight;
    bool has_value;
};

static bool is_zone_selected(uint32_t selection, uint32_t zone)
{
    return selection == SL_ZONE_ALL || selection == zone;
}

/*
 * Copy the samples of `zone` (or SL_ZONE_ALL) to `out`, weighting each by the number of members
 * that it represents. Return the number copied.
 */
static uint32_t weight_samples(const struct sl_samples *table, uint32_t zone, struct weighted *out,
                               uint32_t *member_count)
{
    uint32_t samples[SL_SAMPLE_ZONES_MAX] = {0}, sampled_members = 0, count = 0;
    for (uint32_t i = 0; i < table->count; i++)
        samples[table->all[i].zone]++;
    *member_count = 0;
    for (uint32_t z = 0; z < table->zone_count; z++) {
        if (!is_zone_selected(zone, z))
            continue;
        *member_count += table->zone_members[z];
        sampled_members += samples[z] > 0 ? table->zone_members[z] : 0;
    }
    /* Assume that unsampled zones resemble the sampled ones. */
    double scale = sampled_members > 0 ? (double)*member_count / sampled_members : 1;
    for (uint32_t i = 0; i < table->count; i++) {
        uint32_t z = table->all[i].zone;
        if (!is_zone_selected(zone, z))
            continue;
        double weight = scale * table->zone_members[z] / samples[z];
        out[count++] =
            (struct weighted){table->all[i].value, SL_MAX(weight, 1), table->all[i].has_value};
    }
    return count;
}

/*
 * Bound the number of unsampled members that may differ from n identical samples. With 99%
 * confidence, their fraction is at most 4.6 / n, because (1 - 4.6 / n)^n is about 1%.
 */
static double max_unsampled_outliers(uint32_t samples, uint32_t member_count)
{
    return samples < member_count ? (member_count - samples) * fmin(1, 4.6 / samples) : 0;
}

static void estimate_sums(const struct weighted *all, uint32_t count, struct sl_aggregate *out)
{
    for (uint32_t i = 0; i < count; i++) {
        out->count += all[i].has_value ? all[i].weight : 0;
        out->sum += all[i].has_value ? all[i].weight * (double)all[i].value : 0;
    }
    out->mean = out->count > 0 ? out->sum / out->count : 0;

    double share = out->count / out->member_count, each = out->sum / out->member_count;
    double count_variance = 0, sum_variance = 0, mean_variance = 0;
    for (uint32_t i = 0; i < count; i++) {
        double has = all[i].has_value, value = has * (double)all[i].value;
        double part = all[i].weight * (all[i].weight - 1);
        count_variance += part * (has - share) * (has - share);
        sum_variance += part * (value - each) * (value - each);
        mean_variance += part * (value - has * out->mean) * (value - has * out->mean);
    }
    double other = max_unsampled_outliers(count, out->member_count);
    out->count_error = fmax(DEVIATIONS * sqrt(count_variance), other);
    out->sum_error = fmax(DEVIATIONS * sqrt(sum_variance), other * fabs(out->mean));
    out->mean_error = out->count > 0 ? DEVIATIONS * sqrt(mean_variance) / out->count : 0;
}

static uint32_t radix_digit(const struct weighted *one, uint32_t shift)
{
    return ((uint64_t)one->value ^ 1ull << 63) >> shift & 0xff;
}

/*
 * LSD radix sort by value, which keeps the engine step short. Bytes common to all values are
 * skipped.
 */
static void radix_sort(struct weighted *all, uint32_t count)
{
    struct weighted other[SL_SAMPLES_MAX], *from = all, *to = other;
    for (uint32_t shift = 0; shift < 64; shift += 8) {
        uint32_t counts[256] = {0}, before = 0;
        for (uint32_t i = 0; i < count; i++)
            counts[radix_digit(&from[i], shift)]++;
        if (counts[radix_digit(&from[0], shift)] == count)
            continue;
        for (uint32_t d = 0; d < 256; d++) {
            uint32_t digit_count = counts[d];
            counts[d] = before;
            before += digit_count;
        }
        for (uint32_t i = 0; i < count; i++)
            to[counts[radix_digit(&from[i], shift)]++] = from[i];
        struct weighted *sorted = to;
        to = from;
        from = sorted;
    }
    if (from != all)
        memcpy(all, from, count * sizeof(*all));
}

/* Compute the weighted percentiles. This compacts and sorts `all` in place. */
static void estimate_percentiles(struct weighted *all, uint32_t count, struct sl_aggregate *out)
{
    uint32_t with_value = 0;
    double parts = 0, below = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!all[i].has_value)
            continue;
        parts += all[i].weight * (all[i].weight - 1);
        all[with_value++] = all[i];
    }
    if (with_value == 0)
        return;
    radix_sort(all, with_value);
    for (uint32_t i = 0, p = 0; i < with_value; i++) {
        below += all[i].weight;
        bool is_last = i == with_value - 1;
        for (; p <= 100 && (is_last || below * 100 >= p * out->count); p++)
            out->percentiles[p] = all[i].value;
    }
    /* The error is greatest at the median, where half of the values are on either side. */
    out->rank_error = DEVIATIONS * 50 * sqrt(parts) / out->count;
}

bool sl_estimate_from_samples(const struct sl_samples *samples, uint32_t zone,
                              struct sl_aggregate *out)
{
    struct weighted all[SL_SAMPLES_MAX];
    memset(out, 0, sizeof(*out));
    out->sample_count = weight_samples(samples, zone, all, &out->member_count);
    if (out->sample_count == 0 || out->member_count == 0)
        return false;
    estimate_sums(all, out->sample_count, out);
    estimate_percentiles(all, out->sample_count, out);
    return true;
}

bool sl_estimate_aggregate(const struct sl_samples *samples, uint32_t zone,
                           struct sl_aggregate *out)
{
    if (!sl_estimate_from_samples(samples, zone, out))
        return false;
    if (zone != SL_ZONE_ALL || out->sample_count == out->member_count)
        return true;
    /* Use the gossiped minimum and maximum, because the samples rarely include the true ones. */
    if (samples->minima.count > 0 && samples->minima.all[0].value < out->percentiles[0])
        out->percentiles[0] = samples->minima.all[0].value;
    if (samples->maxima.count > 0 && samples->maxima.all[0].value > out->percentiles[100])
        out->percentiles[100] = samples->maxima.all[0].value;
    sl_sketch_apply_to_aggregate(&samples->sketch, out);
    return true;
}
