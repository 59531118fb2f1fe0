/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Guarded drain: a candidate announces draining or maintenance only after other candidates have
 * confirmed that they serve its groups.
 *
 * The node stops offering itself as a standby before it queries the others, and counts only replies
 * to later ASKs. Of two candidates that drain at once, at least one therefore sees that the other
 * is unavailable (as in Dekker's algorithm). This only affects eligibility; the leases still
 * provide mutual exclusion.
 */
#include <errno.h>

#include "lib/api/macros.h"
#include "lib/api/service.h"
#include "lib/modules/lease/lease_private.h"

/* Timeout of each of the two drain phases. Together they must fit the CLI's timeout of 5 s. */
#define PHASE_TIMEOUT_NS    (2 * SL_SECOND_NS)
/*
 * Timeout, from the start of the drain, that replaces PHASE_TIMEOUT_NS while a successor has the
 * lease but is still adding the address. With its default timers, keepalived needs up to 4 s.
 */
#define CONFIRM_TIMEOUT_NS  (4500 * SL_LEASE_MS)
/* A drain is abandoned if the caller does not repeat its request for this long. */
#define REQUEST_TIMEOUT_NS  (4 * SL_SECOND_NS)
/*
 * Limits the ASK rate during a drain. Receivers drop ASKs that exceed the per-sender quota, which
 * would also drop lease renewals.
 */
#define ASKS_PER_LEASE      16
#define ASK_INTERVAL_NS_MIN (SL_OWNER_LEASE_NS_MIN / 4)

/* How close the other candidates are to serving a group, from worst to best. */
enum coverage {
    COVERAGE_NONE,
    COVERAGE_UNKNOWN,
    COVERAGE_STANDBY,
    COVERAGE_LEASED,
    COVERAGE_SERVED,
};

static enum coverage contender_coverage(const struct sl_engine *e, const struct sl_contender *r,
                                        uint32_t group)
{
    const struct sl_lease *l = e->lease;
    if (r == NULL)
        return COVERAGE_NONE;
    const bool is_fresh = r->ask_sent_ns != 0 &&
                          l->now_ns < r->ask_sent_ns + sl_lease_validity_ns(l) &&
                          sl_lease_is_number_newer(r->number, l->drain.last_stale_number);
    if (!is_fresh)
        return sl_word_is_live(sl_view_word(e->view, r->id)) ? COVERAGE_UNKNOWN : COVERAGE_NONE;
    /*
     * Do not count an impaired contender (SL_LEASE_IMPAIRMENTS), which may be unable to carry
     * traffic. Make an exception if this node is impaired too, or a fault that all candidates share
     * would prevent every drain.
     */
    if (sl_group_bits_has(&r->impaired, group) && !l->groups[group].was_impaired)
        return COVERAGE_NONE;
    switch (r->roles[group]) {
    case SL_ROLE_NONE:
        return COVERAGE_NONE;
    case SL_ROLE_STANDBY:
        return COVERAGE_STANDBY;
    case SL_ROLE_WANTS: /* also the role of any node that has just started, eligible or not */
        return COVERAGE_UNKNOWN;
    default:
        return sl_group_bits_has(&r->unconfirmed, group) ? COVERAGE_LEASED : COVERAGE_SERVED;
    }
}

/*
 * Return the coverage of the group that is furthest from having a successor. Unless another
 * candidate already serves that group, publish it as the one that holds up the drain.
 */
static enum coverage evaluate_coverage(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    enum coverage worst = COVERAGE_SERVED;
    for (uint32_t group = 0; group < l->config->group_count; group++) {
        const struct sl_group *g = &l->groups[group];
        if (!g->needs_successor || (g->blockers & ~SL_LEASE_IMPAIRMENTS) != 0)
            continue;
        enum coverage best = COVERAGE_NONE;
        for (uint32_t i = 0; i < g->config->candidate_count; i++) {
            const enum coverage coverage = contender_coverage(e, g->contenders[i], group);
            best = coverage > best ? coverage : best;
        }
        if (best < worst) {
            worst = best;
            __atomic_store_n(&l->drain.blocker, g->config, __ATOMIC_RELAXED);
        }
    }
    return worst;
}

static void enter_drain_phase(struct sl_lease *l, enum sl_drain_phase phase, uint64_t timeout_ns)
{
    l->drain.phase = phase;
    l->drain.last_stale_number = l->number;
    l->drain.deadline_ns = l->now_ns + timeout_ns;
    l->must_send_ask = true;
}

void sl_drain_advance(struct sl_engine *e, struct sl_lease_due *due)
{
    struct sl_lease *l = e->lease;
    if (l->now_ns >= l->drain.requested_ns + REQUEST_TIMEOUT_NS)
        l->drain.phase = SL_DRAIN_IDLE;
    if (!sl_drain_is_pending(l))
        return;

    const enum coverage coverage = evaluate_coverage(e);
    const uint64_t deadline_ns = coverage == COVERAGE_LEASED
                                     ? l->drain.started_ns + CONFIRM_TIMEOUT_NS
                                     : l->drain.deadline_ns;
    const bool is_overdue = coverage != COVERAGE_SERVED && l->now_ns >= deadline_ns;
    if (l->drain.phase == SL_DRAIN_CHECKING && coverage >= COVERAGE_STANDBY) {
        /*
         * Release the groups, and wait up to two lease durations for successors. Even a standby
         * that misses the HANDOVER finds the group free within one.
         */
        enter_drain_phase(l, SL_DRAIN_RELEASED, sl_lease_min(2 * l->duration_ns, PHASE_TIMEOUT_NS));
    } else if (coverage == COVERAGE_NONE || is_overdue) {
        l->drain.phase = SL_DRAIN_REFUSED;
        return;
    }
    const uint64_t interval_ns = sl_lease_max(l->duration_ns / ASKS_PER_LEASE, ASK_INTERVAL_NS_MIN);
    due->ask_ns = sl_lease_min(due->ask_ns, sl_lease_last_ask_ns(l) + interval_ns);
}

/*
 * Start a drain. Return false if none is needed, because this node is not eligible for any group.
 */
static bool start_drain(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    bool is_needed = false;
    l->drain.started_ns = l->now_ns;
    l->drain.phase = SL_DRAIN_IDLE;
    for (struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        g->needs_successor =
            g->self != SL_LEASE_NOBODY && sl_group_blocker(e, g) == SL_LEASE_ELIGIBLE;
        g->was_impaired = sl_group_is_impaired(g);
        is_needed |= g->needs_successor;
    }
    if (is_needed)
        enter_drain_phase(l, SL_DRAIN_CHECKING, PHASE_TIMEOUT_NS);
    return is_needed;
}

static int poll_drain(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    const bool is_new =
        l->drain.phase == SL_DRAIN_IDLE || l->now_ns >= l->drain.requested_ns + REQUEST_TIMEOUT_NS;
    if (is_new && !start_drain(e))
        return 0;
    l->drain.requested_ns = l->now_ns;
    sl_lease_update(e);
    if (l->drain.phase == SL_DRAIN_REFUSED)
        return -EBUSY;
    if (l->drain.phase == SL_DRAIN_RELEASED && evaluate_coverage(e) == COVERAGE_SERVED)
        return 0;
    return -EINPROGRESS;
}

int sl_drain_prepare_service(struct sl_engine *e, uint64_t now_ns,
                             const struct sl_service_command *command)
{
    if (e->phase >= SL_PHASE_LEAVING || !sl_lease_begin_command(e, now_ns))
        return 0;
    struct sl_lease *l = e->lease;
    const bool is_guarded = command->is_guarded && command->service != SL_SERVICE_SERVING;
    const int result = is_guarded ? poll_drain(e) : 0;
    if (result != -EINPROGRESS && l->drain.phase != SL_DRAIN_IDLE) {
        l->drain.phase = SL_DRAIN_IDLE;
        /*
         * Defer the lease update to a timer, so that it runs after the caller has announced the new
         * service state.
         */
        sl_timer_set(&e->timers, &l->timer, e->now_ns);
    }
    return result;
}

void sl_ownership_require_confirmation(struct sl_engine *e, sl_owner_confirm_fn is_confirmed)
{
    e->lease->is_confirmed = is_confirmed;
}

const struct sl_owner_group *sl_ownership_drain_blocker(const struct sl_engine *e)
{
    return e->lease == NULL ? NULL : __atomic_load_n(&e->lease->drain.blocker, __ATOMIC_RELAXED);
}
