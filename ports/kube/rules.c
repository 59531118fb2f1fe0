/* SPDX-License-Identifier: BSD-3-Clause */
/* Safety rules R1 to R7 of starling-kube(8). */
#include "ports/kube/rules.h"

#include <sys/param.h>

/*
 * Rule R1: how long to keep probing a host after its member has left gracefully. This covers
 * several of systemd's 90 s stop timeouts.
 */
#define LEFT_WATCH_NS     (300 * SL_SECOND_NS)
/* Rule R2: consecutive failed kubelet probes needed to confirm a host failure. */
#define FAILED_PROBES_MIN 3
/* Rule R2: pause between probes of a host that is only being watched, for one probe per second. */
#define WATCH_NS          (3 * SL_KUBE_ROUND_NS)
/* Rule R4: a host failure counts toward the mass failure limit for this long. */
#define RECENT_NS         (60 * SL_SECOND_NS)
/* Rule R6: minimum time between two confirmed failures of the same host. */
#define COOLDOWN_NS       (30 * SL_SECOND_NS)
/* Rule R7: maximum duration of the investigation of one host failure. */
#define CASE_NS           (20 * SL_SECOND_NS)
#define PAUSE_S_MAX       300

/* Return the outcome of the first rule that blocks action, or SL_KUBE_CONFIRMED. */
static enum sl_kube_outcome evaluate_rules(const struct sl_kube_case *c,
                                           const struct sl_kube_evidence *e, uint64_t now_ns)
{
    if (!e->is_dead && !e->has_left)
        return SL_KUBE_NOT_DEAD;
    if (e->recent > 1 && 3 * e->recent > e->live + e->recent)
        return SL_KUBE_MASS_FAILURE;
    if (e->probe == SL_KUBE_NO_RESPONSE && !e->reference_responded)
        return SL_KUBE_CONTROLLER_ISOLATED;
    if (c->failed_probes < FAILED_PROBES_MIN)
        return SL_KUBE_ERROR;
    if (!c->was_confirmed && now_ns < c->cooldown_until_ns)
        return SL_KUBE_COOLDOWN;
    return SL_KUBE_CONFIRMED;
}

/*
 * Advance the investigation of a host by one round. All safety rules are reevaluated each time, so
 * that a violation stops the marking of pods even after it has begun.
 */
static enum sl_kube_outcome step_open_case(struct sl_kube_case *c, const struct sl_kube_evidence *e,
                                           uint64_t now_ns)
{
    if (e->probe == SL_KUBE_RESPONDED) {
        c->stage = c->was_confirmed ? SL_KUBE_CLOSED : SL_KUBE_WATCHING;
        return SL_KUBE_KUBELET_REACHABLE;
    }
    c->failed_probes =
        e->probe == SL_KUBE_NO_RESPONSE && e->reference_responded ? c->failed_probes + 1 : 0;
    const enum sl_kube_outcome verdict = evaluate_rules(c, e, now_ns);
    if (now_ns - c->opened_ns >= CASE_NS) {
        sl_kube_case_close(c);
        return verdict == SL_KUBE_CONFIRMED ? SL_KUBE_ERROR : verdict;
    }
    c->may_write = verdict == SL_KUBE_CONFIRMED;
    if (!c->may_write || c->was_confirmed)
        return SL_KUBE_NO_OUTCOME;
    c->was_confirmed = true;
    c->cooldown_until_ns = now_ns + COOLDOWN_NS;
    return SL_KUBE_CONFIRMED;
}

static bool is_case_under_watch(const struct sl_kube_case *c)
{
    return c->stage == SL_KUBE_LEFT || c->stage == SL_KUBE_WATCHING;
}

/*
 * Return true if the host's state must be reset: its member was responsive until now, or changed
 * between unresponsive and left. A member was alive when it left, so earlier evidence no longer
 * applies.
 */
static bool is_new_case(const struct sl_kube_case *c, const struct sl_kube_evidence *e)
{
    return c->stage == SL_KUBE_IDLE || c->has_left != e->has_left;
}

/*
 * Return true to start investigating a host: its member has just become unresponsive, or its
 * kubelet responded earlier and has now stopped. A graceful leave alone is not enough.
 */
static bool should_open_case(const struct sl_kube_case *c, const struct sl_kube_evidence *e)
{
    if (is_new_case(c, e))
        return !e->has_left;
    return c->stage == SL_KUBE_WATCHING && e->probe == SL_KUBE_NO_RESPONSE;
}

static void update_stage(struct sl_kube_case *c, const struct sl_kube_evidence *e, uint64_t now_ns)
{
    const bool opens = should_open_case(c, e);
    if (is_new_case(c, e))
        *c = (struct sl_kube_case){.stage = SL_KUBE_LEFT,
                                   .has_left = e->has_left,
                                   .cooldown_until_ns = c->cooldown_until_ns,
                                   .watch_until_ns = now_ns + LEFT_WATCH_NS};
    if (opens) {
        c->stage = SL_KUBE_OPEN;
        c->was_opened = true;
        c->opened_ns = now_ns;
        c->failed_probes = 0;
    } else if (c->has_left && is_case_under_watch(c) && now_ns >= c->watch_until_ns) {
        sl_kube_case_close(c);
    } else if (c->stage == SL_KUBE_LEFT && e->probe == SL_KUBE_RESPONDED) {
        c->stage = SL_KUBE_WATCHING;
    }
}

enum sl_kube_outcome sl_kube_case_step(struct sl_kube_case *c, const struct sl_kube_evidence *e,
                                       uint64_t now_ns)
{
    c->may_write = false;
    if (!e->is_unresponsive && !e->has_left) {
        const bool was_open = c->stage == SL_KUBE_OPEN;
        c->stage = SL_KUBE_IDLE;
        return was_open ? SL_KUBE_RECOVERED : SL_KUBE_NO_OUTCOME;
    }
    update_stage(c, e, now_ns);
    if (e->probe != SL_KUBE_NOT_PROBED)
        c->next_probe_ns = now_ns + WATCH_NS;
    return c->stage == SL_KUBE_OPEN ? step_open_case(c, e, now_ns) : SL_KUBE_NO_OUTCOME;
}

void sl_kube_case_close(struct sl_kube_case *c)
{
    c->stage = SL_KUBE_CLOSED;
    c->may_write = false;
}

bool sl_kube_case_wants_probe(const struct sl_kube_case *c, uint64_t now_ns)
{
    return c->stage == SL_KUBE_OPEN || (is_case_under_watch(c) && now_ns >= c->next_probe_ns);
}

bool sl_kube_case_is_recent(const struct sl_kube_case *c, const struct sl_kube_evidence *e,
                            uint64_t now_ns)
{
    if (should_open_case(c, e))
        return true;
    return !is_new_case(c, e) && c->was_opened && now_ns - c->opened_ns < RECENT_NS;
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
    limit->pause_until_ns = now_ns + MIN(MAX(retry_after_s, 1), PAUSE_S_MAX) * SL_SECOND_NS;
}
