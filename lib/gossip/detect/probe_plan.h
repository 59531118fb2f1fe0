/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The plan of one probe: tries, helpers and waits as configured, or more if the path or this node's
 * health requires it. More tries take no more time, because they overlap. Pure.
 */
#include <stdbool.h>

#include "lib/api/config.h"
#include "lib/gossip/node/health.h"
#include "lib/gossip/node/round_trip.h"

__BEGIN_DECLS

/* Waits grow to this many times the configured ones at most. So even the least healthy node on the
 * slowest path has a verdict, and healthier nodes detect the death sooner. */
#define SL_WAIT_STRETCH_MAX 4

struct sl_probe_plan {
    uint32_t tries;
    uint32_t helpers; /* in all rounds together */
    uint32_t helper_rounds;
    uint64_t try_interval_ns; /* from try to try */
    uint64_t last_wait_ns;    /* after the last try */
    uint64_t helper_wait_ns;  /* after each round of helpers, at least */
};

/* hasty: half the configured time, if the path allows it. The final probe is hasty, because a
 * paused member had time to continue before it was accused. */
struct sl_probe_plan sl_probe_plan_make(const struct sl_config *config,
                                        const struct sl_round_trip *trip,
                                        const struct sl_health *health, bool hasty);

/* The wait after a round of helpers: a round trip to the slowest helper, and one from there to the
 * target. */
uint64_t sl_probe_plan_helper_wait(const struct sl_config *config, const struct sl_probe_plan *plan,
                                   uint64_t helper_timeout_ns, uint64_t target_timeout_ns);

/* Time from the first try to the verdict, if nobody answers. */
uint64_t sl_probe_plan_window_ns(const struct sl_probe_plan *plan);

__END_DECLS
