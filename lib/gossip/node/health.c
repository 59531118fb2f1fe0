/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/health.h"

#include "lib/base/assert.h"
#include "lib/base/macros.h"

/* EWMA weight of 1/8: three consecutive failures push the failure rate above 25%. */
#define SILENCE_SHIFT 3
#define ONE           65536u

/*
 * Probes per period once over 75% of probes fail. With the lan profile, the sole survivor of 200
 * nodes then detects all failures within 30 seconds.
 */
#define MASS_FAILURE_PROBES 4

static uint32_t add_clamped(uint32_t value, int32_t delta)
{
    int64_t sum = (int64_t)value + delta;
    sum = SL_MAX(sum, 0);
    return (uint32_t)SL_MIN(sum, SL_HEALTH_MAX);
}

void sl_health_adjust_score(struct sl_health *health, int32_t delta)
{
    health->score = add_clamped(health->score, delta);
    if (delta < 0)
        health->contradicted = add_clamped(health->contradicted, delta);
}

void sl_health_record_local_fault(struct sl_health *health)
{
    health->contradicted = add_clamped(health->contradicted, 1);
}

void sl_health_record_probe(struct sl_health *health, bool acked)
{
    health->silence -= health->silence >> SILENCE_SHIFT;
    if (!acked)
        health->silence += ONE >> SILENCE_SHIFT;
    health->had_mass_failure = health->silence > (health->had_mass_failure ? ONE / 64 : ONE / 4);
}

bool sl_health_is_mass_failure(const struct sl_health *health)
{
    return health->silence > ONE / 4 && health->contradicted == 0;
}

bool sl_health_had_mass_failure(const struct sl_health *health)
{
    return health->had_mass_failure && health->contradicted == 0;
}

bool sl_health_should_prefer_responder(const struct sl_health *health, struct sl_random *random)
{
    return health->silence > ONE / 4 && sl_random_below(random, ONE) < health->silence;
}

uint32_t sl_health_probes_per_period(const struct sl_health *health)
{
    return sl_health_is_mass_failure(health) && health->silence > ONE / 4 * 3 ? MASS_FAILURE_PROBES
                                                                              : 1;
}

uint64_t sl_health_scale_duration(const struct sl_health *health, uint64_t duration_ns)
{
    uint32_t score = SL_MIN(health->score, health->contradicted);
    return duration_ns * (score + 1);
}

int32_t sl_health_failure_penalty(uint32_t nacks_expected, uint32_t nacks_received)
{
    SL_ASSERT(nacks_received <= nacks_expected);
    return nacks_expected == 0 ? 1 : (int32_t)(nacks_expected - nacks_received);
}
