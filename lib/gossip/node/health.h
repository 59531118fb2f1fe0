/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Local health score (Lifeguard, section IV.A): how likely it is that failed probes are this node's
 * fault. The score ranges from 0 (healthy) to 7. Successful probes lower it; refutations, stalls,
 * and missing NACKs raise it. A higher score lengthens the probe period and timeouts.
 *
 * Unlike in Lifeguard, these times grow only as far as there is direct evidence of a local fault. A
 * mass failure also raises the score, but must not slow down probing. Not thread-safe.
 */
#include <stdint.h>

#include "lib/base/random.h"

__BEGIN_DECLS

#define SL_HEALTH_MAX 7 /* memberlist's AwarenessMaxMultiplier (8) minus 1 */

struct sl_health {
    uint32_t score;
    /*
     * Evidence of a local fault: refuted accusations by this node, accusations against it, and
     * stalls. Decreases together with the score.
     */
    uint32_t contradicted;
    uint32_t silence;      /* moving average of the probe failure rate, in Q16 */
    bool had_mass_failure; /* `silence` was above 1/4 and has not yet fallen below 1/64 */
};

/* Adjust the score, clamping it to 0..SL_HEALTH_MAX. */
void sl_health_adjust_score(struct sl_health *health, int32_t delta);

/*
 * Return the score penalty for a failed probe: one per missing NACK, or one if there were no
 * helpers (as in memberlist's probeNode).
 */
int32_t sl_health_failure_penalty(uint32_t nacks_expected, uint32_t nacks_received);

void sl_health_record_local_fault(struct sl_health *health);

/* Update the failure rate with the result of a probe. */
void sl_health_record_probe(struct sl_health *health, bool acked);

/* Return true if over 25% of recent probes failed and there is no evidence of a local fault. */
bool sl_health_is_mass_failure(const struct sl_health *health);

/*
 * Like sl_health_is_mass_failure(), but stay true for about 20 successful probes afterward, while
 * DEAD records may still be propagating. Without this hysteresis, the half_dead_lan scenario
 * detects the last failures 17% later.
 */
bool sl_health_had_mass_failure(const struct sl_health *health);

/*
 * Decide whether to replace a random peer with one that replied recently. The probability equals
 * the probe failure rate if that exceeds 25%, and is 0 otherwise. Using sl_health_is_mass_failure()
 * instead adds 5% false positives in the found/back_from_a_clog scenario.
 */
bool sl_health_should_prefer_responder(const struct sl_health *health, struct sl_random *random);

uint32_t sl_health_probes_per_period(const struct sl_health *health);

/*
 * Multiply a duration by 1 plus the health score. The score counts only up to the amount of direct
 * evidence of a local fault (`contradicted`).
 */
uint64_t sl_health_scale_duration(const struct sl_health *health, uint64_t duration_ns);

__END_DECLS
