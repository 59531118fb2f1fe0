/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/probe_plan.h"

#include "lib/host/limits.h"

static uint64_t clamp_timeout(uint64_t wanted_ns, uint64_t min_ns, uint64_t configured_ns)
{
    uint64_t max_ns = SL_WAIT_STRETCH_MAX * configured_ns;
    uint64_t wait_ns = SL_MAX(wanted_ns, min_ns);
    return SL_MIN(wait_ns, max_ns);
}

struct sl_probe_plan sl_probe_plan_make(const struct sl_config *config,
                                        const struct sl_round_trip *trip,
                                        const struct sl_health *health, bool is_final)
{
    uint64_t try_ns = config->probe_try_interval_ns / (is_final ? 2 : 1);
    uint64_t helper_ns = config->probe_helper_wait_ns / (is_final ? 2 : 1);
    /*
     * Use only one round of helpers during a mass failure, when many helpers are dead too and
     * gossip needs the bandwidth.
     */
    uint32_t rounds = sl_health_is_mass_failure(health) ? 1 : config->probe_helper_rounds;
    uint32_t helpers = config->probe_helpers * rounds;
    struct sl_probe_plan plan = {
        .tries = sl_round_trip_tries_needed(trip, config->probe_tries, SL_TRIES_MAX),
        .helpers = helpers == 0 ? 0 : sl_round_trip_helpers_needed(trip, helpers, SL_HELPERS_MAX),
        .helper_rounds = rounds,
        .try_interval_ns = try_ns,
        .last_wait_ns =
            clamp_timeout(sl_round_trip_timeout_ns(trip), sl_health_scale_duration(health, try_ns),
                          config->probe_try_interval_ns),
        .helper_wait_ns = clamp_timeout(0, sl_health_scale_duration(health, helper_ns),
                                        config->probe_helper_wait_ns),
    };
    if (plan.tries > config->probe_tries && config->probe_tries > 1)
        plan.try_interval_ns = try_ns * (config->probe_tries - 1) / (plan.tries - 1);
    return plan;
}

uint64_t sl_probe_plan_helper_wait(const struct sl_config *config, const struct sl_probe_plan *plan,
                                   uint64_t helper_timeout_ns, uint64_t target_timeout_ns)
{
    const uint64_t measured_ns =
        clamp_timeout(helper_timeout_ns + target_timeout_ns, 0, config->probe_helper_wait_ns);
    return SL_MAX(measured_ns, plan->helper_wait_ns);
}

void sl_probe_plan_back_off(struct sl_probe_plan *plan, const struct sl_config *config,
                            bool is_final)
{
    const uint64_t factor = is_final ? SL_BACKOFF_FACTOR / 2 : SL_BACKOFF_FACTOR;
    plan->try_interval_ns *= SL_BACKOFF_FACTOR;
    plan->last_wait_ns = factor * config->probe_try_interval_ns;
    plan->helper_wait_ns = factor * config->probe_helper_wait_ns;
}

uint64_t sl_probe_plan_window_ns(const struct sl_probe_plan *plan)
{
    uint64_t direct_ns = (plan->tries - 1) * plan->try_interval_ns + plan->last_wait_ns;
    uint64_t rounds = plan->helpers == 0 ? 0 : plan->helper_rounds;
    return direct_ns + rounds * plan->helper_wait_ns;
}
