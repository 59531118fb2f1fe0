/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/health.h"

#include "lib/base/assert.h"

/* One probe weighs 1/8 in the average: three unanswered ones in a row exceed a quarter. */
#define SILENCE_SHIFT 3
#define ONE           65536u

/* Members probed per period once three quarters are silent. A lone survivor of 200 then finds 199
 * deaths within half a minute (lan), and two survivors probe a dead member no more often than the
 * whole cluster did. */
#define PROBES_OF_FEW 4

static uint32_t bounded(uint32_t value, int32_t delta)
{
    int64_t sum = (int64_t)value + delta;
    if (sum < 0)
        sum = 0;
    return sum > SL_HEALTH_MAX ? SL_HEALTH_MAX : (uint32_t)sum;
}

void sl_health_add(struct sl_health *health, int32_t delta)
{
    health->score = bounded(health->score, delta);
    if (delta < 0)
        health->contradicted = bounded(health->contradicted, delta);
}

void sl_health_contradicted(struct sl_health *health)
{
    health->contradicted = bounded(health->contradicted, 1);
}

void sl_health_note_probe(struct sl_health *health, bool answered)
{
    health->silence -= health->silence >> SILENCE_SHIFT;
    if (!answered)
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

bool sl_health_draw_silent(const struct sl_health *health, struct sl_random *random)
{
    return health->silence > ONE / 4 && sl_random_below(random, ONE) < health->silence;
}

uint32_t sl_health_probes_per_period(const struct sl_health *health)
{
    return sl_health_is_mass_failure(health) && health->silence > ONE / 4 * 3 ? PROBES_OF_FEW : 1;
}

uint64_t sl_health_scale(const struct sl_health *health, uint64_t duration_ns)
{
    uint32_t score = health->score < health->contradicted ? health->score : health->contradicted;
    return duration_ns * (score + 1);
}

int32_t sl_health_of_failure(uint32_t nacks_expected, uint32_t nacks_got)
{
    SL_ASSERT(nacks_got <= nacks_expected);
    return nacks_expected == 0 ? 1 : (int32_t)(nacks_expected - nacks_got);
}
