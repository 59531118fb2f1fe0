/* SPDX-License-Identifier: BSD-3-Clause */
/* The beginning of a node's leases, their turn, and the host's commands. */
#include <errno.h>

#include "lib/modules/lease/lease_private.h"

void sl_lease_create(struct sl_engine *e, struct sl_arena *arena)
{
    if (e->config.ownership != NULL)
        e->lease = sl_arena_take(arena, 1, sizeof(*e->lease));
}

struct sl_timer *sl_lease_timer(struct sl_engine *e)
{
    return &e->lease->timer;
}

void sl_lease_read_clock(struct sl_lease *l)
{
    l->now_ns = l->config->read_clock(l->config->context);
}

/* Nothing of an earlier life is known, and nothing that it was promised counts. */
static void begin_life(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    sl_random_stir(&e->random, l->now_ns ^ e->wall_us);
    l->life = sl_random_next(&e->random);
    l->started_ns = l->now_ns;
    l->promises.ready_ns = l->now_ns + SL_LEASE_WAIT_NS;
    l->must_ask = true;
}

void sl_lease_start(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    const struct sl_ownership_config *c = l->config = e->config.ownership;
    SL_ASSERT(c->read_clock != NULL && c->group_count <= SL_OWNER_GROUPS_MAX);
    sl_lease_read_clock(l);
    l->promise_ns =
        c->promise_ns != 0 ? c->promise_ns : sl_ownership_usual_promise_ns(e->config.max_pause_ns);
    begin_life(e);
    sl_voters_set(e, &c->witnesses);
    for (uint32_t i = 0; i < c->group_count; i++) {
        sl_group_start(e, &l->groups[i], &c->groups[i]);
        l->is_candidate |= l->groups[i].self != SL_LEASE_NOBODY;
    }
    sl_witness_start(l);
    e->stats.owners_groups = c->group_count;
    sl_timer_set(&e->timers, &l->timer, e->now_ns);
}

/* Reports a group of which this node is no candidate. The node knows the witnesses' answers only if
 * it asks for other groups, and else its own promise. */
static void watch(struct sl_engine *e, struct sl_group *g, struct sl_lease_due *due)
{
    const struct sl_lease *l = e->lease;
    const struct sl_asker *holder = sl_witness_holder(l, sl_lease_index(l, g), NULL);
    const struct sl_votes votes = sl_voters_count(e, sl_lease_index(l, g));
    if (votes.rival_votes >= sl_lease_majority(l)) {
        sl_report_owner(e, g, votes.rival_id, votes.rival_votes, votes.rival_ns);
    } else if (holder != NULL) {
        sl_report_owner(e, g, holder->id, 1, holder->until_ns);
        due->turn_ns = sl_lease_least(due->turn_ns, holder->until_ns);
    } else if (l->short_ns == 0 || sl_lease_is_cut_off(l) || !l->is_candidate) {
        sl_report_owner(e, g, 0, 0, 0);
    }
}

static struct sl_lease_due decide(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    struct sl_lease_due due = {SL_LEASE_NEVER, SL_LEASE_NEVER};
    sl_voters_review(e);
    for (struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        if (g->self == SL_LEASE_NOBODY)
            watch(e, g, &due);
        else
            sl_candidate_decide(e, g, &due);
    }
    if (l->is_candidate)
        due.ask_ns = sl_lease_least(due.ask_ns, sl_asking_due_ns(l));
    return due;
}

void sl_lease_turn(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    if (e->phase == SL_PHASE_LEFT)
        return;
    sl_lease_read_clock(l);
    struct sl_lease_due due = decide(e);
    if (due.ask_ns <= l->now_ns) {
        sl_asking_send(e);
        due = decide(e);
    }
    if (l->notes_ns != 0 && l->notes_ns <= l->now_ns)
        sl_handover_send(e);
    sl_report_voters(l);

    /* The engine's clock only wakes this room, so the two clocks need not agree. */
    uint64_t next_ns = sl_lease_least(due.ask_ns, due.turn_ns);
    next_ns = l->notes_ns != 0 ? sl_lease_least(next_ns, l->notes_ns) : next_ns;
    if (next_ns == SL_LEASE_NEVER)
        sl_timer_cancel(&e->timers, &l->timer);
    else
        sl_timer_set(&e->timers, &l->timer,
                     e->now_ns + (next_ns > l->now_ns ? next_ns - l->now_ns : 1));
}

bool sl_lease_hands_over(const struct sl_engine *e)
{
    return e->lease->repeats > 0 || e->lease->notes_ns != 0;
}

bool sl_lease_enter(struct sl_engine *e, uint64_t now_ns)
{
    if (e->lease == NULL)
        return false;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    sl_lease_read_clock(e->lease);
    return true;
}

int sl_ownership_set_obstacle(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                              uint32_t bytes)
{
    const struct sl_owner_obstacle *o = arguments;
    if (!sl_lease_enter(e, now_ns))
        return -ENOTSUP;
    const uint32_t count = e->lease->config->group_count;
    if (bytes != sizeof(*o) || o->why < SL_OWNER_NO_CARRIER || o->why > SL_OWNER_NO_GATE ||
        (o->group >= count && o->group != SL_OWNER_ALL_GROUPS))
        return -EINVAL;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t *obstacles = &e->lease->groups[i].obstacles;
        if (o->group == i || o->group == SL_OWNER_ALL_GROUPS)
            *obstacles = o->is_present ? *obstacles | 1u << o->why : *obstacles & ~(1u << o->why);
    }
    sl_lease_turn(e);
    return 0;
}

int sl_ownership_note_snapshot(struct sl_engine *e, uint64_t now_ns, const void *none,
                               uint32_t bytes)
{
    (void)none;
    (void)bytes;
    if (!sl_lease_enter(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *l = e->lease;
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        if (l->groups[i].is_wanted)
            sl_group_give(e, &l->groups[i], SL_OWNER_EXPIRED);
    }
    for (uint32_t i = 0; i < l->voter_count; i++)
        l->voters[i].asked_ns = 0;
    begin_life(e);
    sl_lease_turn(e);
    return 0;
}
