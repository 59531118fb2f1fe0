/* SPDX-License-Identifier: BSD-3-Clause */
/* The one test PING a second that a plane gets while it, or a path in it, is silent. */
#include "lib/gossip/detect/detect_state.h"

#define TURN_NS_MIN    1000000000ull
/* One turn in ROTA is not for the paths that fell silent lately. */
#define ROTA           4
/* A member with a cut cable is silent for all nodes. Together they test it at most this many times
 * as often as they probe it. */
#define SHARE          3
/* A silent plane is patchy once this many members that were drawn in a row have answered. */
#define DRAWS          8
/* Slots searched in one step, and the pause until the next step of the same turn. */
#define SLOTS_PER_STEP 4096
#define STEP_NS        1000000ull

static uint64_t turn_ns(const struct sl_engine *e)
{
    return e->config.probe_period_ns > TURN_NS_MIN ? e->config.probe_period_ns : TURN_NS_MIN;
}

static void set_timer(struct sl_engine *e)
{
    struct sl_path_tests *tests = &e->detect->tests;
    const uint64_t a_ns = tests->turns[0].due_ns, b_ns = tests->turns[1].due_ns;
    sl_timer_set(&e->timers, &tests->turn_timer, a_ns < b_ns ? a_ns : b_ns);
}

void sl_path_turns_start(struct sl_engine *e)
{
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        e->detect->tests.turns[plane].due_ns = e->now_ns + sl_random_next(&e->random) % turn_ns(e);
    set_timer(e);
}

void sl_path_turns_hurry(struct sl_engine *e, uint32_t plane)
{
    struct sl_path_turn *turn = &e->detect->tests.turns[plane];
    turn->due_ns = e->now_ns;
    turn->count -= turn->count % ROTA;
    set_timer(e);
}

/* Tests the next silent path of one kind, which must exist. false: the search is to go on. */
static bool test_next(struct sl_engine *e, uint32_t plane, bool is_reported)
{
    uint32_t *cursor = &e->detect->tests.turns[plane].cursor;
    for (uint32_t i = 0; i < SLOTS_PER_STEP; i++) {
        const uint32_t slot = *cursor, strikes = sl_paths_strikes(&e->planes->paths, slot, plane);
        *cursor = slot + 1 < e->config.max_members ? slot + 1 : 0;
        if (strikes == 0 || (strikes == SL_STRIKES_REPORTED) != is_reported)
            continue;
        const struct sl_endpoint at = sl_engine_endpoint_in(e, slot, plane);
        if (!sl_endpoint_is_set(&at))
            sl_planes_forget(e, slot, plane);
        sl_path_tests_begin(e, slot, plane, SL_TEST_TURN);
        return true;
    }
    return false;
}

/* Members that are known to be silent, or lack the plane, say nothing about the others. */
static void draw(struct sl_engine *e, uint32_t plane)
{
    uint32_t slots[SL_PICK_MAX];
    const uint32_t count = sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots, SL_PICK_MAX);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_endpoint at = sl_engine_endpoint_in(e, slots[i], plane);
        if (sl_endpoint_is_set(&at) && sl_paths_strikes(&e->planes->paths, slots[i], plane) == 0) {
            sl_path_tests_begin(e, slots[i], plane, SL_TEST_DRAW);
            return;
        }
    }
    if (count > 0)
        sl_path_tests_begin(e, slots[0], plane, SL_TEST_TURN);
}

void sl_path_turns_draw(struct sl_engine *e, uint32_t plane)
{
    e->detect->tests.turns[plane].drawn = 0;
    draw(e, plane);
}

void sl_path_turns_draw_next(struct sl_engine *e, uint32_t plane)
{
    if (sl_paths_state(&e->planes->paths, plane) != SL_PLANE_SILENT)
        return;
    if (++e->detect->tests.turns[plane].drawn < DRAWS)
        draw(e, plane);
    else
        sl_planes_set_patchy(e, plane);
}

static bool is_due_for_reported(struct sl_engine *e, const struct sl_plane *p)
{
    const uint64_t pass_ns = (e->peers.count + 1ull) * e->config.probe_period_ns;
    return p->reported > 0 &&
           sl_random_next(&e->random) % pass_ns < SHARE * turn_ns(e) * p->reported;
}

/* false: the turn is to go on. */
static bool take_turn(struct sl_engine *e, uint32_t plane, struct sl_path_turn *turn)
{
    const struct sl_plane *p = &e->planes->all[plane];
    const bool is_down = sl_paths_are_all_down(&e->planes->paths, plane);
    const bool has_others = is_down || p->reported > 0;
    if (p->fresh > 0 && (!has_others || turn->count % ROTA != ROTA - 1))
        return test_next(e, plane, false);
    if (turn->is_searching ? p->reported > 0
                           : is_due_for_reported(e, p) && (!is_down || turn->count / ROTA % 2 == 0))
        return test_next(e, plane, true);
    if (is_down)
        sl_path_turns_draw(e, plane);
    return true;
}

void sl_path_turns_fire(struct sl_engine *e)
{
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        struct sl_path_turn *turn = &e->detect->tests.turns[plane];
        if (turn->due_ns > e->now_ns)
            continue;
        turn->is_searching = !take_turn(e, plane, turn);
        turn->count += !turn->is_searching;
        turn->due_ns = e->now_ns + (turn->is_searching ? STEP_NS : turn_ns(e));
    }
    set_timer(e);
}

void sl_engine_note_link(struct sl_engine *e, uint64_t now_ns, uint32_t plane, bool has_link)
{
    SL_ASSERT(now_ns >= e->now_ns && e->planes != NULL && plane < SL_PLANES);
    const bool is_back = has_link && sl_paths_state(&e->planes->paths, plane) == SL_PLANE_NO_LINK;
    e->now_ns = now_ns;
    sl_planes_set_link(e, plane, has_link);
    if (is_back)
        sl_path_turns_hurry(e, plane);
}
