/* SPDX-License-Identifier: BSD-3-Clause */
/* Safety rules R1 to R7 of starling-kube(8). */
#include "ports/programs/kube/rules.h"

/*
 * Rule R1: how long to keep probing a host after its member has left gracefully. This covers
 * several of systemd's 90 s stop timeouts.
 */
#define LEFT_WATCH_NS       (300 * SL_SECOND_NS)
/* Rule R2: consecutive failed kubelet probes needed to confirm a host failure. */
#define FAILED_PROBES_MIN   3
/* Rule R2: pause between probes of a host that is only being watched, for one probe per second. */
#define WATCH_NS            (3 * SL_KUBE_ROUND_NS)
/* Rule R4: a host failure counts toward the mass failure limit for this long. */
#define RECENT_NS           (60 * SL_SECOND_NS)
/* Rule R6: minimum time between two confirmed failures of the same host. */
#define COOLDOWN_NS         (30 * SL_SECOND_NS)
/* Rule R7: maximum duration of the investigation of one host failure. */
#define INCIDENT_TIMEOUT_NS (20 * SL_SECOND_NS)
#define PAUSE_S_MAX         300

/* Return the outcome of the first rule that blocks action, or SL_KUBE_CONFIRMED. */
static enum sl_kube_outcome evaluate_safety_rules(const struct sl_kube_incident *incident,
                                                  const struct sl_kube_evidence *evidence,
                                                  uint64_t now_ns)
{
    if (!evidence->is_dead && !evidence->has_left)
        return SL_KUBE_NOT_DEAD;
    if (evidence->recent > 1 && 3 * evidence->recent > evidence->live + evidence->recent)
        return SL_KUBE_MASS_FAILURE;
    if (evidence->probe == SL_KUBE_NO_RESPONSE && !evidence->reference_responded)
        return SL_KUBE_CONTROLLER_ISOLATED;
    if (incident->failed_probes < FAILED_PROBES_MIN)
        return SL_KUBE_ERROR;
    if (!incident->was_confirmed && now_ns < incident->cooldown_until_ns)
        return SL_KUBE_COOLDOWN;
    return SL_KUBE_CONFIRMED;
}

/*
 * Advance the investigation of a host by one round. All safety rules are reevaluated each time, so
 * that a violation stops the marking of pods even after it has begun.
 */
static enum sl_kube_outcome advance_open_incident(struct sl_kube_incident *incident,
                                                  const struct sl_kube_evidence *evidence,
                                                  uint64_t now_ns)
{
    if (evidence->probe == SL_KUBE_RESPONDED) {
        incident->stage = incident->was_confirmed ? SL_KUBE_CLOSED : SL_KUBE_WATCHING;
        return SL_KUBE_KUBELET_REACHABLE;
    }
    incident->failed_probes =
        evidence->probe == SL_KUBE_NO_RESPONSE && evidence->reference_responded
            ? incident->failed_probes + 1
            : 0;
    const enum sl_kube_outcome verdict = evaluate_safety_rules(incident, evidence, now_ns);
    if (now_ns - incident->opened_ns >= INCIDENT_TIMEOUT_NS) {
        sl_kube_incident_close(incident);
        return verdict == SL_KUBE_CONFIRMED ? SL_KUBE_ERROR : verdict;
    }
    incident->may_write = verdict == SL_KUBE_CONFIRMED;
    if (!incident->may_write || incident->was_confirmed)
        return SL_KUBE_NO_OUTCOME;
    incident->was_confirmed = true;
    incident->cooldown_until_ns = now_ns + COOLDOWN_NS;
    return SL_KUBE_CONFIRMED;
}

static bool is_host_watched(const struct sl_kube_incident *incident)
{
    return incident->stage == SL_KUBE_LEFT || incident->stage == SL_KUBE_WATCHING;
}

/*
 * Return true if the host's state must be reset: its member was responsive until now, or changed
 * between unresponsive and left. A member was alive when it left, so earlier evidence no longer
 * applies.
 */
static bool is_new_incident(const struct sl_kube_incident *incident,
                            const struct sl_kube_evidence *evidence)
{
    return incident->stage == SL_KUBE_IDLE || incident->has_left != evidence->has_left;
}

/*
 * Return true to start investigating a host: its member has just become unresponsive, or its
 * kubelet responded earlier and has now stopped. A graceful leave alone is not enough.
 */
static bool should_open_incident(const struct sl_kube_incident *incident,
                                 const struct sl_kube_evidence *evidence)
{
    if (is_new_incident(incident, evidence))
        return !evidence->has_left;
    return incident->stage == SL_KUBE_WATCHING && evidence->probe == SL_KUBE_NO_RESPONSE;
}

static void update_incident_stage(struct sl_kube_incident *incident,
                                  const struct sl_kube_evidence *evidence, uint64_t now_ns)
{
    const bool opens = should_open_incident(incident, evidence);
    if (is_new_incident(incident, evidence))
        *incident = (struct sl_kube_incident){.stage = SL_KUBE_LEFT,
                                              .has_left = evidence->has_left,
                                              .cooldown_until_ns = incident->cooldown_until_ns,
                                              .watch_until_ns = now_ns + LEFT_WATCH_NS};
    if (opens) {
        incident->stage = SL_KUBE_OPEN;
        incident->was_opened = true;
        incident->opened_ns = now_ns;
        incident->failed_probes = 0;
    } else if (incident->has_left && is_host_watched(incident) &&
               now_ns >= incident->watch_until_ns) {
        sl_kube_incident_close(incident);
    } else if (incident->stage == SL_KUBE_LEFT && evidence->probe == SL_KUBE_RESPONDED) {
        incident->stage = SL_KUBE_WATCHING;
    }
}

enum sl_kube_outcome sl_kube_incident_advance(struct sl_kube_incident *incident,
                                              const struct sl_kube_evidence *evidence,
                                              uint64_t now_ns)
{
    incident->may_write = false;
    if (!evidence->is_unresponsive && !evidence->has_left) {
        const bool was_open = incident->stage == SL_KUBE_OPEN;
        incident->stage = SL_KUBE_IDLE;
        return was_open ? SL_KUBE_RECOVERED : SL_KUBE_NO_OUTCOME;
    }
    update_incident_stage(incident, evidence, now_ns);
    if (evidence->probe != SL_KUBE_NOT_PROBED)
        incident->next_probe_ns = now_ns + WATCH_NS;
    return incident->stage == SL_KUBE_OPEN ? advance_open_incident(incident, evidence, now_ns)
                                           : SL_KUBE_NO_OUTCOME;
}

void sl_kube_incident_close(struct sl_kube_incident *incident)
{
    incident->stage = SL_KUBE_CLOSED;
    incident->may_write = false;
}

bool sl_kube_incident_needs_probe(const struct sl_kube_incident *incident, uint64_t now_ns)
{
    return incident->stage == SL_KUBE_OPEN ||
           (is_host_watched(incident) && now_ns >= incident->next_probe_ns);
}

bool sl_kube_incident_is_recent(const struct sl_kube_incident *incident,
                                const struct sl_kube_evidence *evidence, uint64_t now_ns)
{
    if (should_open_incident(incident, evidence))
        return true;
    return !is_new_incident(incident, evidence) && incident->was_opened &&
           now_ns - incident->opened_ns < RECENT_NS;
}

void sl_kube_limit_begin_round(struct sl_kube_limit *limit, uint64_t now_ns)
{
    limit->used = 0;
    limit->round_ns = now_ns;
}

bool sl_kube_limit_try_acquire(struct sl_kube_limit *limit, uint64_t now_ns)
{
    return now_ns >= limit->pause_until_ns && now_ns - limit->round_ns < SL_KUBE_ROUND_NS &&
           limit->used++ < SL_KUBE_ROUND_REQUESTS;
}

void sl_kube_limit_pause(struct sl_kube_limit *limit, uint64_t retry_after_s, uint64_t now_ns)
{
    limit->pause_until_ns = now_ns + SL_MIN(SL_MAX(retry_after_s, 1), PAUSE_S_MAX) * SL_SECOND_NS;
}
