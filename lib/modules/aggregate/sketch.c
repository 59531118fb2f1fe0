/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/sketch.h"

#include <math.h>

/* How far a node with SL_SAMPLES_MAX samples corrects its outline, each time. A smaller value is
 * more precise, but follows changes later. */
#define CORRECTION 0.2

/* With fewer than this many samples a node has no outline of its own, because percentiles of few
 * samples are wrong in the same direction at all nodes. */
#define SAMPLES_MIN 128

/* Errors of improved estimates as a fraction of those from the node's own samples; measured with
 * 10,000 members. */
#define PRECISION 0.5

static const int marks[SL_SKETCH_MARK_COUNT] = {10, 25, 50, 75, 90};

void sl_sketch_add(struct sl_sketch *sum, const struct sl_sketch *heard)
{
    sum->weight++;
    for (int i = 0; i < SL_SKETCH_PARTS; i++)
        sum->parts[i] += (heard->parts[i] - sum->parts[i]) / sum->weight;
}

/* What the node's own samples say of a part, and the range in which it must be. */
struct own_part {
    double value, least, most;
};

static struct own_part find_part(const struct sl_aggregate *own, int part)
{
    if (part < SL_SKETCH_MARKS) {
        bool is_share = part == SL_SKETCH_SHARE;
        double value = is_share ? own->count / own->member_count : own->mean;
        double error = is_share ? own->count_error / own->member_count : own->mean_error;
        double most = is_share ? fmin(value + error, 1) : value + error;
        return (struct own_part){value, value - error, most};
    }
    double at = marks[part - SL_SKETCH_MARKS], error = ceil(own->rank_error);
    return (struct own_part){
        (double)own->percentiles[(int)at],
        (double)own->percentiles[(int)fmax(at - error, 0)],
        (double)own->percentiles[(int)fmin(at + error, 100)],
    };
}

void sl_sketch_correct(struct sl_sketch *o, const struct sl_aggregate *own)
{
    double correction = CORRECTION * own->sample_count / SL_SAMPLES_MAX;
    if (o->weight == 0 && own->sample_count < SAMPLES_MIN)
        return;
    for (int i = 0; i < SL_SKETCH_PARTS; i++) {
        struct own_part part = find_part(own, i);
        if (o->weight == 0)
            o->parts[i] = part.value;
        o->parts[i] += correction * (part.value - o->parts[i]);
        o->parts[i] = fmin(fmax(o->parts[i], part.least), part.most);
    }
    o->weight = 1;
}

static int64_t keep_between(double value, int64_t least, int64_t most)
{
    if (value <= (double)least)
        return least;
    return value >= (double)most ? most : (int64_t)llround(value);
}

/* Moves the percentiles behind a mark, up to the next one, as these two are moved. The least and
 * the greatest value stay. */
static void move_between(int64_t *percentiles, int first, int last, double first_by, double last_by)
{
    for (int p = first + 1; p <= last && p < 100; p++) {
        double by = first_by + (last_by - first_by) * (p - first) / (last - first);
        percentiles[p] =
            keep_between((double)percentiles[p] + by, percentiles[p - 1], percentiles[100]);
    }
}

static void move_percentiles(const struct sl_sketch *o, int64_t *percentiles)
{
    int before = 0;
    double before_by = 0;
    for (int i = 0; i < SL_SKETCH_MARK_COUNT; i++) {
        double by = o->parts[SL_SKETCH_MARKS + i] - (double)percentiles[marks[i]];
        move_between(percentiles, before, marks[i], before_by, by);
        before = marks[i];
        before_by = by;
    }
    move_between(percentiles, before, 100, before_by, 0);
}

void sl_sketch_apply(const struct sl_sketch *o, struct sl_aggregate *out)
{
    if (o->weight == 0)
        return;
    out->count = o->parts[SL_SKETCH_SHARE] * out->member_count;
    out->mean = o->parts[SL_SKETCH_MEAN];
    out->sum = out->mean * out->count;
    out->count_error *= PRECISION;
    out->sum_error *= PRECISION;
    out->mean_error *= PRECISION;
    out->rank_error *= PRECISION;
    move_percentiles(o, out->percentiles);
}
