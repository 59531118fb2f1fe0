/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/sketch.h"

#include <math.h>

/*
 * Fraction by which sl_sketch_blend_local_estimate() moves the sketch toward the local estimate, if
 * the sample table is full. A lower value is more precise but tracks changes more slowly.
 */
#define CORRECTION 0.2

/*
 * Minimum samples to initialize a sketch. Percentiles of small samples have the same bias on every
 * node, which averaging cannot remove.
 */
#define SAMPLES_MIN 128

/*
 * Factor by which the cluster-wide average (the sketch) reduces the error of a local estimate, as
 * measured with 10,000 members.
 */
#define PRECISION 0.5

static const int marks[SL_SKETCH_MARK_COUNT] = {10, 25, 50, 75, 90};

void sl_sketch_add(struct sl_sketch *sum, const struct sl_sketch *received)
{
    sum->weight++;
    for (int i = 0; i < SL_SKETCH_PARTS; i++)
        sum->parts[i] += (received->parts[i] - sum->parts[i]) / sum->weight;
}

/* The local estimate of one sketch component, with its confidence interval. */
struct local_estimate {
    double value, min, max;
};

static struct local_estimate estimate_component(const struct sl_aggregate *own, int part)
{
    if (part < SL_SKETCH_MARKS) {
        bool is_share = part == SL_SKETCH_SHARE;
        double value = is_share ? own->count / own->member_count : own->mean;
        double error = is_share ? own->count_error / own->member_count : own->mean_error;
        double max = is_share ? fmin(value + error, 1) : value + error;
        return (struct local_estimate){value, value - error, max};
    }
    double at = marks[part - SL_SKETCH_MARKS], error = ceil(own->rank_error);
    return (struct local_estimate){
        (double)own->percentiles[(int)at],
        (double)own->percentiles[(int)fmax(at - error, 0)],
        (double)own->percentiles[(int)fmin(at + error, 100)],
    };
}

void sl_sketch_blend_local_estimate(struct sl_sketch *sketch, const struct sl_aggregate *own)
{
    double correction = CORRECTION * own->sample_count / SL_SAMPLES_MAX;
    if (sketch->weight == 0 && own->sample_count < SAMPLES_MIN)
        return;
    for (int i = 0; i < SL_SKETCH_PARTS; i++) {
        struct local_estimate part = estimate_component(own, i);
        if (sketch->weight == 0)
            sketch->parts[i] = part.value;
        sketch->parts[i] += correction * (part.value - sketch->parts[i]);
        sketch->parts[i] = fmin(fmax(sketch->parts[i], part.min), part.max);
    }
    sketch->weight = 1;
}

static int64_t clamp_and_round(double value, int64_t min, int64_t max)
{
    if (value <= (double)min)
        return min;
    return value >= (double)max ? max : (int64_t)llround(value);
}

/*
 * Shift the percentiles in (first, last] by a linearly interpolated offset. The minimum and maximum
 * do not move.
 */
static void shift_range(int64_t *percentiles, int first, int last, double first_offset,
                        double last_offset)
{
    for (int p = first + 1; p <= last && p < 100; p++) {
        double offset = first_offset + (last_offset - first_offset) * (p - first) / (last - first);
        percentiles[p] =
            clamp_and_round((double)percentiles[p] + offset, percentiles[p - 1], percentiles[100]);
    }
}

static void shift_percentiles(const struct sl_sketch *sketch, int64_t *percentiles)
{
    int before = 0;
    double previous_offset = 0;
    for (int i = 0; i < SL_SKETCH_MARK_COUNT; i++) {
        double offset = sketch->parts[SL_SKETCH_MARKS + i] - (double)percentiles[marks[i]];
        shift_range(percentiles, before, marks[i], previous_offset, offset);
        before = marks[i];
        previous_offset = offset;
    }
    shift_range(percentiles, before, 100, previous_offset, 0);
}

void sl_sketch_apply_to_aggregate(const struct sl_sketch *sketch, struct sl_aggregate *out)
{
    if (sketch->weight == 0)
        return;
    out->count = sketch->parts[SL_SKETCH_SHARE] * out->member_count;
    out->mean = sketch->parts[SL_SKETCH_MEAN];
    out->sum = out->mean * out->count;
    out->count_error *= PRECISION;
    out->sum_error *= PRECISION;
    out->mean_error *= PRECISION;
    out->rank_error *= PRECISION;
    shift_percentiles(sketch, out->percentiles);
}
