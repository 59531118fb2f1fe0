/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Computes a probe's tries, helpers, and timeouts from the configuration, the measured loss and
 * RTT, and local health. Extra tries are spaced more closely, so that they do not lengthen the
 * probe. These functions have no side effects.
 */

#include "lib/gossip/node/health.h"
#include "lib/gossip/node/round_trip.h"
#include "lib/host/config.h"

__BEGIN_DECLS

/*
 * Maximum timeout as a multiple of the configured one. This bounds the detection time on an
 * unhealthy node or a slow path.
 */
#define SL_WAIT_STRETCH_MAX 4
/* On a congested path, all times are this multiple of the configured ones. */
#define SL_BACKOFF_FACTOR   16

struct sl_probe_plan {
    uint32_t tries;
    uint32_t helpers; /* total over all rounds */
    uint32_t helper_rounds;
    uint64_t try_interval_ns;
    uint64_t last_wait_ns;   /* wait for an ACK after the last direct PING */
    uint64_t helper_wait_ns; /* minimum wait after each round of helpers */
};

/*
 * Compute the plan of one probe. The last probe before DEAD (is_final) uses half the configured
 * times if the RTT allows, because a paused member has already had time to resume.
 */
struct sl_probe_plan sl_probe_plan_make(const struct sl_config *config,
                                        const struct sl_round_trip *trip,
                                        const struct sl_health *health, bool is_final);

/*
 * Return the timeout for a round of helpers: one RTT to the slowest helper plus one to the target.
 */
uint64_t sl_probe_plan_helper_wait(const struct sl_config *config, const struct sl_probe_plan *plan,
                                   uint64_t helper_timeout_ns, uint64_t target_timeout_ns);

/* Change a plan for use on a congested path (congestion.h). */
void sl_probe_plan_back_off(struct sl_probe_plan *plan, const struct sl_config *config,
                            bool is_final);

/* Return the minimum time from the first PING until the probe fails. */
uint64_t sl_probe_plan_window_ns(const struct sl_probe_plan *plan);

__END_DECLS
