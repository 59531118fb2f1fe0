/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/history.h"

#include "lib/base/assert.h"

/* Return the index of the run's dot, or history->count. */
static uint32_t find_run(const struct sl_history *history, uint32_t run)
{
    uint32_t i = 0;
    while (i < history->count && history->dots[i].run != run)
        i++;
    return i;
}

bool sl_history_covers(const struct sl_history *history, struct sl_dot dot)
{
    const uint32_t i = find_run(history, dot.run);
    return dot.version <= (i < history->count ? history->dots[i].version : 0);
}

/* A partial copy has only what its source had at the origin, or had already seen by then. */
bool sl_history_has_seen(const struct sl_history *history, const struct sl_history *other)
{
    return sl_history_covers(history, sl_history_position(other)) ||
           (sl_history_is_partial(other) && sl_history_covers(history, other->origin));
}

void sl_history_add(struct sl_history *history, struct sl_dot dot)
{
    SL_ASSERT(dot.version != 0 && history->count <= SL_HISTORY_RUNS_MAX);
    const uint32_t i = find_run(history, dot.run);
    if (i == history->count)
        history->count++;
    else if (history->dots[i].version >= dot.version)
        return;
    history->dots[i] = dot;
    if (sl_dot_is_later(dot, history->dots[0])) {
        history->dots[i] = history->dots[0];
        history->dots[0] = dot;
    }
}

static bool is_listed(const uint32_t *runs, uint32_t count, uint32_t run)
{
    for (uint32_t i = 0; i < count; i++) {
        if (runs[i] == run)
            return true;
    }
    return false;
}

void sl_history_forget_oldest(struct sl_history *history, const uint32_t *kept_runs,
                              uint32_t kept_count)
{
    uint32_t oldest = 0;
    for (uint32_t i = 1; i < history->count; i++) {
        if (!is_listed(kept_runs, kept_count, history->dots[i].run) &&
            sl_dot_is_later(history->dots[oldest], history->dots[i]))
            oldest = i;
    }
    SL_ASSERT(oldest != 0);
    history->dots[oldest] = history->dots[--history->count];
}
