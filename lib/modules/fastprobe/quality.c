/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/fastprobe/quality.h"

#include "lib/base/macros.h"

/*
 * A second loss within this time marks the path as lossy. With 300 PINGs in that time, a loss rate
 * of 1% is confirmed 95% of the time, and a rate of 1 in 50,000 less than once a day.
 */
#define CONFIRM_NS (300 * SL_MILLISECOND_NS)
/*
 * A lossy path counts as healthy again after this long without a loss. At 1% loss and 100 PINGs per
 * second, such a gap practically never occurs.
 */
#define CLEAN_NS   (30 * SL_SECOND_NS)

/* The loss rate is an EWMA over about 512 PINGs. */
#define LOST_SHIFT 9
#define LOST_ONE   (1u << 24)

/* A path is slow if its median RTT exceeds twice the baseline RTT plus this margin. */
#define SLOWER_NS 200000u

void sl_quality_record_ping(struct sl_quality *quality)
{
    quality->acked <<= 1;
    quality->sent++;
}

static bool is_acked(const struct sl_quality *quality, uint64_t number)
{
    return (quality->acked >> (quality->sent - 1 - number) & 1) != 0;
}

/*
 * Update the loss rate for the PINGs before `until`. Return true if one was lost while the PINGs
 * just before and after it were acknowledged.
 */
static bool detect_losses(struct sl_quality *quality, uint64_t until)
{
    bool found = false;
    uint64_t oldest = quality->sent > SL_QUALITY_PINGS ? quality->sent - SL_QUALITY_PINGS + 1 : 1;
    if (quality->next_to_classify < oldest)
        quality->next_to_classify = oldest;
    for (; quality->next_to_classify < until; quality->next_to_classify++) {
        bool is_lost = is_acked(quality, quality->next_to_classify - 1) &&
                       !is_acked(quality, quality->next_to_classify) &&
                       is_acked(quality, quality->next_to_classify + 1);
        quality->lost -= quality->lost >> LOST_SHIFT;
        quality->lost += is_lost ? LOST_ONE >> LOST_SHIFT : 0;
        found |= is_lost;
    }
    return found;
}

/*
 * Return how long to wait for a missing ACK after a later one has arrived. ACKs can be reordered,
 * especially when a neighbor resumes after a pause and replies in a burst.
 */
static uint64_t reorder_window_ns(const struct sl_quality *quality)
{
    return 1000000 + quality->usual_ns / 2;
}

static uint32_t median_rtt_ns(const struct sl_quality *quality)
{
    uint32_t sorted[SL_QUALITY_ROUND_TRIPS];
    for (uint32_t i = 0; i < SL_QUALITY_ROUND_TRIPS; i++) {
        uint32_t at = i;
        for (; at > 0 && sorted[at - 1] > quality->round_trips_ns[i]; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = quality->round_trips_ns[i];
    }
    return sorted[SL_QUALITY_ROUND_TRIPS / 2];
}

static void record_rtt(struct sl_quality *quality, uint64_t rtt_ns)
{
    if (rtt_ns == 0)
        return;
    uint32_t slot = quality->round_trip_count++ % SL_QUALITY_ROUND_TRIPS;
    quality->round_trips_ns[slot] = (uint32_t)SL_MIN(rtt_ns, UINT32_MAX);
    if (quality->round_trip_count < SL_QUALITY_ROUND_TRIPS ||
        quality->round_trip_count % (SL_QUALITY_ROUND_TRIPS / 2) != 0)
        return;
    quality->median_ns = median_rtt_ns(quality);
    if (quality->usual_ns == 0)
        quality->usual_ns = quality->median_ns;
    quality->is_slow =
        quality->is_slow
            ? quality->median_ns > quality->usual_ns + quality->usual_ns / 2 + SLOWER_NS / 2
            : quality->median_ns > 2 * quality->usual_ns + SLOWER_NS;
    /* Move the baseline RTT slowly toward the median, so it adapts to a new route in minutes. */
    uint64_t slowness = quality->is_slow ? 1024 : 64;
    quality->usual_ns =
        (quality->usual_ns * (slowness - 1) + quality->median_ns + slowness / 2) / slowness;
}

bool sl_quality_record_ack(struct sl_quality *quality, uint64_t number, uint64_t rtt_ns,
                           uint64_t now_ns)
{
    if (number >= quality->sent || quality->sent - number > SL_QUALITY_PINGS)
        return false;
    quality->acked |= 1ull << (quality->sent - 1 - number);
    record_rtt(quality, rtt_ns);
    if (now_ns - quality->mark_ns < reorder_window_ns(quality))
        return false;
    bool found = detect_losses(quality, quality->mark);
    quality->mark = number;
    quality->mark_ns = now_ns;
    if (!found)
        return false;
    quality->is_lossy |= sl_quality_has_unconfirmed_loss(quality, now_ns);
    quality->lost_ns = now_ns;
    return true;
}

bool sl_quality_has_unconfirmed_loss(const struct sl_quality *quality, uint64_t now_ns)
{
    return !quality->is_lossy && quality->lost_ns != 0 && now_ns - quality->lost_ns < CONFIRM_NS;
}

void sl_quality_expire_loss(struct sl_quality *quality, uint64_t now_ns)
{
    if (quality->is_lossy && now_ns - quality->lost_ns >= CLEAN_NS)
        quality->is_lossy = false;
}

void sl_quality_ignore_outstanding(struct sl_quality *quality)
{
    quality->next_to_classify = quality->sent + 1;
}
