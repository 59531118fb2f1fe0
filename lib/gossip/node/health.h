/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Local health: how likely it is that failed probes are this node's own fault (Lifeguard, section
 * IV.A; memberlist's awareness.go). A score from 0 to 7: answered probes lower it; own refutations,
 * own stalls, and failed probes without receipts from the helpers raise it. The higher the score,
 * the longer this node waits before it accuses. It also probes more slowly, but only as far as
 * others have contradicted it. If most members have died, the score rises although this node is
 * healthy, and it must not probe them more slowly. Pure; one thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/random.h"

__BEGIN_DECLS

#define SL_HEALTH_MAX 7 /* memberlist: AwarenessMaxMultiplier 8, less one */

struct sl_health {
    uint32_t score;
    /* How often this node was shown to be wrong: a member refuted its accusation, others accused
     * it, or it stood still. Falls with every answered probe, as the score does. */
    uint32_t contradicted;
    uint32_t silence;      /* share of recent probes without an answer, in 1/65536 */
    bool had_mass_failure; /* `silence` was above 1/4 and has not yet fallen below 1/64 */
};

/* Adds to the score, within 0..SL_HEALTH_MAX. */
void sl_health_add(struct sl_health *health, int32_t delta);

/* Points by which a failed probe raises the score: one for each helper that sent no receipt, or one
 * if no helper could be asked (memberlist, state.go: probeNode). */
int32_t sl_health_of_failure(uint32_t nacks_expected, uint32_t nacks_got);

void sl_health_contradicted(struct sl_health *health);

/* The probe of one member has ended. */
void sl_health_note_probe(struct sl_health *health, bool answered);

/* More than a quarter of the members is silent, and nothing contradicts this node. */
bool sl_health_is_mass_failure(const struct sl_health *health);

/* A mass death is under way, or ended less than about twenty answers ago, so that some members may
 * not know of all deaths yet. Without this hysteresis, half_dead_lan detects the last deaths 17%
 * later. */
bool sl_health_had_mass_failure(const struct sl_health *health);

/* Returns true with the probability that a member is silent, if that exceeds a quarter. With
 * sl_health_is_mass_failure() instead, found/back_from_a_clog has 5% more false positives. */
bool sl_health_draw_silent(const struct sl_health *health, struct sl_random *random);

/* Number of members to probe in one period. */
uint32_t sl_health_probes_per_period(const struct sl_health *health);

/* Returns duration * (1 + the lesser of score and contradictions). */
uint64_t sl_health_scale(const struct sl_health *health, uint64_t duration_ns);

__END_DECLS
