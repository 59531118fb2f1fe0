/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/fastprobe/quality.h"

#include <string.h>

/* A second loss within this time confirms the first. With 300 PINGs meanwhile, 95 % of losses are
 * confirmed at a loss of 1 %, and less than one a day at a loss of 1 in 50,000. */
#define CONFIRM_NS 300000000ull
/* At a loss of 1 % and 100 PINGs a second, this time practically never passes without a loss. */
#define CLEAN_NS   30000000000ull

/* The share of losses follows the latest 512 PINGs or so. */
#define LOST_SHIFT 9
#define LOST_ONE   (1u << 24)

#define SLOWER_NS 200000u /* a slow path exceeds twice the usual round trip by this much */

void sl_quality_sent(struct sl_quality *q)
{
    q->answered <<= 1;
    q->sent++;
}

static bool is_answered(const struct sl_quality *q, uint64_t number)
{
    return (q->answered >> (q->sent - 1 - number) & 1) != 0;
}

/* Judges the PINGs before `until`, whose answer came long enough ago. */
static bool judge(struct sl_quality *q, uint64_t until)
{
    bool found = false;
    uint64_t oldest = q->sent > SL_QUALITY_PINGS ? q->sent - SL_QUALITY_PINGS + 1 : 1;
    if (q->judged < oldest)
        q->judged = oldest;
    for (; q->judged < until; q->judged++) {
        bool is_lost = is_answered(q, q->judged - 1) && !is_answered(q, q->judged) &&
                       is_answered(q, q->judged + 1);
        q->lost -= q->lost >> LOST_SHIFT;
        q->lost += is_lost ? LOST_ONE >> LOST_SHIFT : 0;
        found |= is_lost;
    }
    return found;
}

/* Answers may overtake each other, most of all when a neighbor goes on after a pause and answers
 * all PINGs at once. */
static uint64_t disorder_ns(const struct sl_quality *q)
{
    return 1000000 + q->usual_ns / 2;
}

static uint32_t median_of(const struct sl_quality *q)
{
    uint32_t sorted[SL_QUALITY_ROUND_TRIPS];
    for (uint32_t i = 0; i < SL_QUALITY_ROUND_TRIPS; i++) {
        uint32_t at = i;
        for (; at > 0 && sorted[at - 1] > q->round_trips_ns[i]; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = q->round_trips_ns[i];
    }
    return sorted[SL_QUALITY_ROUND_TRIPS / 2];
}

static void note_round_trip(struct sl_quality *q, uint64_t took_ns)
{
    if (took_ns == 0)
        return;
    uint32_t place = q->round_trip_count++ % SL_QUALITY_ROUND_TRIPS;
    q->round_trips_ns[place] = took_ns < UINT32_MAX ? (uint32_t)took_ns : UINT32_MAX;
    if (q->round_trip_count < SL_QUALITY_ROUND_TRIPS ||
        q->round_trip_count % (SL_QUALITY_ROUND_TRIPS / 2) != 0)
        return;
    q->median_ns = median_of(q);
    if (q->usual_ns == 0)
        q->usual_ns = q->median_ns;
    q->is_slow = q->is_slow ? q->median_ns > q->usual_ns + q->usual_ns / 2 + SLOWER_NS / 2
                            : q->median_ns > 2 * q->usual_ns + SLOWER_NS;
    /* A new route becomes usual within minutes. */
    uint64_t slowness = q->is_slow ? 1024 : 64;
    q->usual_ns = (q->usual_ns * (slowness - 1) + q->median_ns + slowness / 2) / slowness;
}

bool sl_quality_answered(struct sl_quality *q, uint64_t number, uint64_t took_ns, uint64_t now_ns)
{
    if (number >= q->sent || q->sent - number > SL_QUALITY_PINGS)
        return false;
    q->answered |= 1ull << (q->sent - 1 - number);
    note_round_trip(q, took_ns);
    if (now_ns - q->mark_ns < disorder_ns(q))
        return false;
    bool found = judge(q, q->mark);
    q->mark = number;
    q->mark_ns = now_ns;
    if (!found)
        return false;
    q->is_lossy |= sl_quality_is_in_doubt(q, now_ns);
    q->lost_ns = now_ns;
    return true;
}

bool sl_quality_is_in_doubt(const struct sl_quality *q, uint64_t now_ns)
{
    return !q->is_lossy && q->lost_ns != 0 && now_ns - q->lost_ns < CONFIRM_NS;
}

void sl_quality_look(struct sl_quality *q, uint64_t now_ns)
{
    if (q->is_lossy && now_ns - q->lost_ns >= CLEAN_NS)
        q->is_lossy = false;
}

void sl_quality_skip(struct sl_quality *q)
{
    q->judged = q->sent + 1;
}
