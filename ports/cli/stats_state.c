/* SPDX-License-Identifier: BSD-3-Clause */
/* The figures about a node's soft state. */
#include <inttypes.h>
#include <stdio.h>

#include "ports/cli/stats.h"
#include "ports/cli/text.h"

static uint64_t refused(const struct sl_stats_read *read)
{
    return sl_stats_value(read, "drops.count", "STATE_FULL");
}

json_t *sl_stats_state_json(const struct sl_stats_read *read)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "keys",
                     (json_int_t)sl_stats_value(read, "state.keys", ""), "bytes",
                     (json_int_t)sl_stats_value(read, "state.bytes", ""), "refused",
                     (json_int_t)refused(read), "ages",
                     (json_int_t)sl_stats_value(read, "state_age_ns.count", ""), "age_p50_ns",
                     (json_int_t)sl_stats_value(read, "state_age_ns.p50", ""), "age_p99_ns",
                     (json_int_t)sl_stats_value(read, "state_age_ns.p99", ""), "ahead",
                     (json_int_t)sl_stats_value(read, "state.ahead", ""), "spread_ns",
                     (json_int_t)sl_stats_value(read, "state.spread_ns", ""), "gap_ns",
                     (json_int_t)sl_stats_value(read, "state.gap_ns", ""));
}

void sl_stats_state_text(char out[SL_STATS_LINE_BYTES], const struct sl_stats_read *read)
{
    snprintf(out, SL_STATS_LINE_BYTES,
             "%" PRIu64 " keys, %" PRIu64 " bytes; %" PRIu64 " values of others refused",
             sl_stats_value(read, "state.keys", ""), sl_stats_value(read, "state.bytes", ""),
             refused(read));
}

bool sl_stats_ages_text(char out[SL_STATS_LINE_BYTES], const struct sl_stats_read *read)
{
    char half[24], most[24];
    uint64_t count = sl_stats_value(read, "state_age_ns.count", "");
    uint64_t ahead = sl_stats_value(read, "state.ahead", "");
    sl_text_duration(half, sizeof(half), sl_stats_value(read, "state_age_ns.p50", ""));
    sl_text_duration(most, sizeof(most), sl_stats_value(read, "state_age_ns.p99", ""));
    snprintf(out, SL_STATS_LINE_BYTES,
             "by wall clocks, half came within %s and 99 %% within %s; %" PRIu64 " of %" PRIu64
             " had a future time",
             half, most, ahead, count + ahead);
    return count + ahead > 0;
}

bool sl_stats_spread_text(char out[SL_STATS_LINE_BYTES], const struct sl_stats_read *read)
{
    char spread[24], gap[24];
    const uint64_t spread_ns = sl_stats_value(read, "state.spread_ns", "");
    const uint64_t gap_ns = sl_stats_value(read, "state.gap_ns", "");
    sl_text_duration(spread, sizeof(spread), spread_ns);
    sl_text_duration(gap, sizeof(gap), gap_ns);
    snprintf(out, SL_STATS_LINE_BYTES,
             "a change now reaches 99 %% of the members within about %s%s%s", spread,
             gap_ns == 0 ? "" : "; the byte cap makes owners wait for up to ",
             gap_ns == 0 ? "" : gap);
    return spread_ns > 0;
}
