/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Probes: PINGs to a member, then PING_REQs to helpers (SWIM, section 3.1). Probes may overlap, and
 * tries need not wait for a round trip: a late ACK of any try ends the probe with success. Every
 * PING carries the word that the prober holds of its target, so that an accused member learns of it
 * from the probe itself (Lifeguard's buddy system).
 */
#include "lib/gossip/detect/detect_state.h"

#include <string.h>

/* On the wire the number's low bits are the try, the next ones the probe's index. */
#define NUMBERS (SL_PROBES_MAX * SL_TRIES_MAX)

_Static_assert(SL_PROBES_MAX == 64, "one bit each says which probes are under way");
_Static_assert(SL_HELPERS_MAX <= 16, "one bit each says who sent a receipt");

struct sl_probe *sl_probe_by_number(struct sl_engine *e, uint32_t number)
{
    struct sl_probe *p = &e->detect->probes[number % NUMBERS / SL_TRIES_MAX];
    const uint32_t first = number - number % SL_TRIES_MAX;
    bool same = p->purpose != SL_PROBE_FREE &&
                (p->number == first || (p->other.tries > 0 && p->other.number == first));
    return same ? p : NULL;
}

static void renumber(struct sl_engine *e, struct sl_probe *p)
{
    p->number = sl_answers_number(e, NUMBERS, p->timer.index * SL_TRIES_MAX);
    if (e->planes != NULL)
        p->other.number = sl_answers_number(e, NUMBERS, p->timer.index * SL_TRIES_MAX);
}

static struct sl_probe *take_free(struct sl_engine *e)
{
    if (e->detect->probes_used == UINT64_MAX)
        return NULL;
    uint32_t i = (uint32_t)__builtin_ctzll(~e->detect->probes_used);
    struct sl_probe *p = &e->detect->probes[i];
    struct sl_timer timer = p->timer;
    memset(p, 0, sizeof(*p));
    p->timer = timer;
    p->started_ns = e->now_ns;
    renumber(e, p);
    e->detect->probes_used |= 1ull << i;
    return p;
}

void sl_probe_release(struct sl_engine *e, struct sl_probe *p)
{
    sl_timer_cancel(&e->timers, &p->timer);
    p->purpose = SL_PROBE_FREE;
    e->detect->probes_used &= ~(1ull << p->timer.index);
}

bool sl_probe_is_under_way(const struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose)
{
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1) {
        const struct sl_probe *p = &e->detect->probes[__builtin_ctzll(left)];
        if (p->purpose == purpose && p->slot == slot)
            return true;
    }
    return false;
}

struct sl_round_trip *sl_probe_path(struct sl_engine *e, uint32_t slot)
{
    return &e->detect->paths[sl_zones_of(&e->zones, slot == SL_SLOT_NONE ? e->self_slot : slot)];
}

static struct sl_probe_plan plan_for(struct sl_engine *e, uint32_t slot,
                                     enum sl_probe_purpose purpose)
{
    return sl_probe_plan_make(&e->config, sl_probe_path(e, slot), &e->health,
                              purpose == SL_PROBE_FINAL);
}

uint64_t sl_probe_window_ns(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose)
{
    struct sl_probe_plan plan = plan_for(e, slot, purpose);
    if (e->peers.count <= 1)
        plan.helpers = 0;
    return sl_probe_plan_window_ns(&plan);
}

/* ---- asking ---- */

static uint32_t witness_helpers(const struct sl_engine *e)
{
    return e->config.probe_helpers < SL_WITNESS_HELPERS ? e->config.probe_helpers
                                                        : SL_WITNESS_HELPERS;
}

uint32_t sl_probe_pings(const struct sl_engine *e, uint32_t zone)
{
    return sl_probe_plan_make(&e->config, &e->detect->paths[zone], &e->health, false).tries +
           witness_helpers(e);
}

/* Helpers that replace one try of a bare probe. Without them, a young cluster that loses
 * frames would accuse members all the time. */
#define HELPERS_PER_TRY 2

/* A cheap probe, which expects no answer, sends one try and waits as long as for all of them. So
 * does a bare one. A probe of a whole zone asks helpers once. */
static void limit_plan(struct sl_engine *e, struct sl_probe *p)
{
    if (p->purpose == SL_PROBE_WITNESS) {
        p->plan.helper_rounds = 1;
        p->plan.helpers = witness_helpers(e);
    }
    if (!p->cheap && !p->is_bare)
        return;
    if (!p->cheap && p->purpose != SL_PROBE_WITNESS && p->plan.helpers > 0) {
        const uint32_t helpers = p->plan.helpers + HELPERS_PER_TRY * (p->plan.tries - 1);
        p->plan.helpers = helpers < SL_HELPERS_MAX ? helpers : SL_HELPERS_MAX;
    }
    p->plan.last_wait_ns += (p->plan.tries - 1) * p->plan.try_interval_ns;
    p->plan.tries = 1;
    if (p->cheap && p->purpose != SL_PROBE_WITNESS)
        p->plan.helpers = 0;
}

static void prepare(struct sl_engine *e, struct sl_probe *p, enum sl_probe_purpose purpose,
                    uint32_t slot, uint64_t word)
{
    p->purpose = purpose;
    p->slot = slot;
    p->word = word;
    p->plan = plan_for(e, slot, purpose);
    limit_plan(e, p);
}

/* Does the member's address allow a probe now? */
static bool may_begin(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                      const struct sl_endpoint *at)
{
    if (!sl_endpoint_is_set(at)) /* a joining node may not know the bridges yet */
        return purpose != SL_PROBE_RECONNECT && purpose != SL_PROBE_WITNESS &&
               e->phase == SL_PHASE_MEMBER;
    if (sl_view_is_proven_in(e->view, slot, at->plane))
        return true;
    if (purpose == SL_PROBE_RECONNECT)
        return sl_silent_addresses_is_free(&e->silent, at, e->now_ns);
    const enum sl_probe_urgency urgency = purpose == SL_PROBE_FINAL   ? SL_URGENCY_FINAL
                                          : purpose == SL_PROBE_CHECK ? SL_URGENCY_SAID_DEAD
                                                                      : SL_URGENCY_NONE;
    return sl_silent_addresses_probe(&e->silent, at, sl_view_slot_id(e->view, slot), e->now_ns,
                                     urgency);
}

/* A member that claims a crowded address in one plane is still probed in the other. */
static bool find_address(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                         struct sl_endpoint *at)
{
    *at = sl_probe_first_address(e, slot);
    if (may_begin(e, slot, purpose, at))
        return true;
    if (e->planes == NULL || !sl_endpoint_is_set(at))
        return false;
    *at = sl_engine_endpoint_in(e, slot, at->plane ^ 1u);
    return sl_endpoint_is_set(at) && may_begin(e, slot, purpose, at);
}

bool sl_probe_start(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                    uint64_t word)
{
    struct sl_endpoint endpoint;
    if (sl_probe_is_under_way(e, slot, purpose) || sl_engine_denies_slot(e, slot) ||
        e->detect->probes_used == UINT64_MAX || !find_address(e, slot, purpose, &endpoint))
        return false;
    struct sl_probe *p = take_free(e);
    p->is_bare = !sl_view_is_proven_in(e->view, slot, endpoint.plane);
    p->target_id = sl_view_slot_id(e->view, slot);
    p->endpoint = endpoint;
    if (e->planes != NULL && sl_endpoint_is_set(&endpoint))
        p->other.at = sl_engine_endpoint_in(e, slot, endpoint.plane ^ 1u);
    p->zone = sl_zones_of(&e->zones, slot);
    p->cheap = purpose == SL_PROBE_RECONNECT || !sl_zones_is_open(&e->zones, slot);
    SL_STAT(e, probes);
    prepare(e, p, purpose, slot, word);
    if (sl_endpoint_is_set(&endpoint)) {
        sl_count(&e->detect->counts.started_v4, sl_endpoint_is_v4(&endpoint));
        sl_probe_try(e, p, e->now_ns);
    } else {
        sl_bridges_begin(e, &p->bridges, slot);
        sl_timer_set(&e->timers, &p->timer, e->now_ns);
    }
    return true;
}

bool sl_probe_start_conflict(struct sl_engine *e, const struct sl_endpoint *endpoint, uint64_t word,
                             uint64_t wait_ns)
{
    if (sl_probe_is_under_way(e, SL_SLOT_NONE, SL_PROBE_CONFLICT))
        return false;
    struct sl_probe *p = take_free(e);
    if (p == NULL)
        return false;
    p->target_id = e->self_id;
    p->endpoint = *endpoint;
    if (endpoint->plane == 0)
        p->other.at = e->detect->rival_second;
    prepare(e, p, SL_PROBE_CONFLICT, SL_SLOT_NONE, word);
    sl_timer_set(&e->timers, &p->timer, e->now_ns + wait_ns);
    return true;
}

bool sl_probe_measures_health(const struct sl_probe *p)
{
    return p->purpose != SL_PROBE_CONFLICT && p->purpose != SL_PROBE_WITNESS && !p->cheap;
}

/* ---- own stalls ---- */

static void start_over(struct sl_engine *e, struct sl_probe *p, uint64_t at_ns)
{
    renumber(e, p);
    p->tries = p->other.tries = 0;
    p->helper_rounds = 0;
    p->helper_count = 0;
    p->near_helpers = p->second_helpers = 0;
    p->receipts = 0;
    sl_timer_set(&e->timers, &p->timer, at_ns);
}

void sl_probe_put_off_all(struct sl_engine *e, uint64_t by_ns, bool answers_lost,
                          uint64_t patience_ns)
{
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1) {
        struct sl_probe *p = &e->detect->probes[__builtin_ctzll(left)];
        if (e->now_ns - p->started_ns >= patience_ns || !sl_timer_is_set(&p->timer))
            continue;
        /* The last probe before DEAD always starts over. */
        if (answers_lost || p->purpose == SL_PROBE_FINAL)
            start_over(e, p, e->now_ns + p->plan.try_interval_ns + (answers_lost ? by_ns : 0));
        else
            sl_timer_set(&e->timers, &p->timer, p->timer.deadline_ns + by_ns);
    }
}
