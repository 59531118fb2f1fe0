/* SPDX-License-Identifier: BSD-3-Clause */
/* How a probe uses two planes (PLANES.md). */
#include "lib/gossip/detect/detect_state.h"

/* An address that has not answered gets one PING a second, and others may take that turn. */
#define OTHER_PATIENCE_NS 4000000000ull

struct sl_endpoint sl_probe_first_address(struct sl_engine *e, uint32_t slot)
{
    if (e->planes == NULL)
        return sl_engine_endpoint(e, slot);
    return sl_paths_choose(&e->fast, slot, sl_view_cold(e->view, slot), sl_planes_turn(e->planes),
                           true);
}

/* Most first tries are answered, so one plane is enough for them. That is not so if no further try
 * follows, or if the member has been silent already. */
bool sl_probe_wants_both(const struct sl_probe *p)
{
    return p->tries > 0 || p->plan.tries == 1 || p->purpose != SL_PROBE_ROUND;
}

/* Is the target still at the other address? */
static bool has_other(const struct sl_engine *e, const struct sl_probe *p)
{
    return sl_endpoint_is_set(&p->other.at) &&
           (p->slot == SL_SLOT_NONE || (sl_view_slot_id(e->view, p->slot) == p->target_id &&
                                        sl_engine_is_at(e, p->slot, &p->other.at)));
}

void sl_probe_try_other(struct sl_engine *e, struct sl_probe *p)
{
    const uint32_t most =
        p->plan.tries > e->config.probe_tries ? p->plan.tries : e->config.probe_tries;
    if (has_other(e, p) && p->other.tries < (p->cheap ? 1 : most) &&
        sl_path_tests_may_ping(e, p->slot, &p->other.at) &&
        sl_probe_ping(e, p, &p->other.at, p->other.number + p->other.tries, false) != 0)
        p->other.tries++;
}

/* If nobody has answered in the probe's own plane meanwhile, that plane may have just failed. The
 * other path then needs all its tries, even at one PING a second. That also holds if a test has
 * taken that PING, and has validated the path meanwhile. */
bool sl_probe_awaits_other(const struct sl_engine *e, const struct sl_probe *p)
{
    return has_other(e, p) && sl_probe_measures_health(p) &&
           p->other.tries < e->config.probe_tries &&
           e->now_ns - p->started_ns < OTHER_PATIENCE_NS &&
           e->planes->all[p->endpoint.plane].heard_ns < p->started_ns &&
           !sl_paths_is_down(&e->planes->paths, p->slot, p->other.at.plane) &&
           (!sl_view_is_validated_in(e->view, p->slot, p->other.at.plane) ||
            e->planes->all[p->other.at.plane].heard_ns >= p->started_ns);
}

bool sl_probe_is_by_other(const struct sl_engine *e, const struct sl_probe *p,
                          const struct sl_input *input)
{
    return sl_answers_asked(e, input) / SL_TRIES_MAX != p->number / SL_TRIES_MAX;
}

void sl_probe_hand_over(struct sl_engine *e, const struct sl_probe *p, bool is_by_other)
{
    if (!has_other(e, p) || p->slot == SL_SLOT_NONE)
        return;
    if (!is_by_other && p->other.tries > 0)
        sl_path_tests_adopt(e, p->slot, &p->other.at, p->other.number);
    else if (is_by_other && p->tries > 0)
        sl_path_tests_adopt(e, p->slot, &p->endpoint, p->number);
    else
        sl_path_tests_validate(e, p->slot, is_by_other ? p->endpoint.plane : p->other.at.plane);
}
