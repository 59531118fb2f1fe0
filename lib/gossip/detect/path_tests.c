/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/path_tests.h"

#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"

/* ---- Periodic retests of failed paths and planes ---- */

#define RETEST_NS_MIN      SL_SECOND_NS
/*
 * Retests favor failed paths that have no path-down event yet. One round in RETEST_CYCLE is
 * reserved for the other failed paths, and for pinging random members in a plane that is down.
 */
#define RETEST_CYCLE       4
/*
 * Every node retests a member with a broken link. Their combined rate is limited to this multiple
 * of the normal probe rate.
 */
#define RETEST_RATE_FACTOR 3
/* Consecutive sampled members that must reply for a silent plane to count as partially up. */
#define SAMPLES_NEEDED     8
/* The search for a failed path scans SLOTS_PER_STEP member slots at a time, STEP_NS apart. */
#define SLOTS_PER_STEP     4096
#define STEP_NS            SL_MILLISECOND_NS

static uint64_t retest_interval_ns(const struct sl_engine *e)
{
    return SL_MAX(e->config.probe_period_ns, RETEST_NS_MIN);
}

static void arm_retest_timer(struct sl_engine *e)
{
    struct sl_path_tests *tests = &e->detect->tests;
    const uint64_t a_ns = tests->retests[0].due_ns, b_ns = tests->retests[1].due_ns;
    sl_timer_set(&e->timers, &tests->retest_timer, SL_MIN(a_ns, b_ns));
}

void sl_path_retests_start(struct sl_engine *e)
{
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        e->detect->tests.retests[plane].due_ns =
            e->now_ns + sl_random_next(&e->random) % retest_interval_ns(e);
    arm_retest_timer(e);
}

static void schedule_immediate_retest(struct sl_engine *e, uint32_t plane)
{
    struct sl_path_retest *retest = &e->detect->tests.retests[plane];
    retest->due_ns = e->now_ns;
    retest->count -= retest->count % RETEST_CYCLE;
    arm_retest_timer(e);
}

/*
 * Retest the next failed path that has had its path-down event or, if is_reported is false, has
 * not. Such a path must exist. Return false if the scan has to continue in another step.
 */
static bool test_next_failed_path(struct sl_engine *e, uint32_t plane, bool is_reported)
{
    uint32_t *cursor = &e->detect->tests.retests[plane].cursor;
    for (uint32_t i = 0; i < SLOTS_PER_STEP; i++) {
        const uint32_t slot = *cursor,
                       fail_count = sl_paths_fail_count(&e->planes->paths, slot, plane);
        *cursor = slot + 1 < e->config.max_members ? slot + 1 : 0;
        if (fail_count == 0 || (fail_count == SL_PATH_FAILURES_REPORTED) != is_reported)
            continue;
        const struct sl_endpoint at = sl_engine_member_plane_endpoint(e, slot, plane);
        if (!sl_endpoint_is_set(&at))
            sl_planes_reset_path(e, slot, plane);
        sl_path_tests_start(e, slot, plane, SL_TEST_RETRY);
        return true;
    }
    return false;
}

/* Test a random member, preferring one that has this plane and no known path failure. */
static void test_random_member(struct sl_engine *e, uint32_t plane)
{
    uint32_t slots[SL_PICK_MAX];
    const uint32_t count = sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, slots, SL_PICK_MAX);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_endpoint at = sl_engine_member_plane_endpoint(e, slots[i], plane);
        if (sl_endpoint_is_set(&at) &&
            sl_paths_fail_count(&e->planes->paths, slots[i], plane) == 0) {
            sl_path_tests_start(e, slots[i], plane, SL_TEST_SAMPLE);
            return;
        }
    }
    if (count > 0)
        sl_path_tests_start(e, slots[0], plane, SL_TEST_RETRY);
}

/*
 * Start pinging random members on a network (plane) that appears to be down. This continues for as
 * long as they reply.
 */
static void start_plane_sampling(struct sl_engine *e, uint32_t plane)
{
    e->detect->tests.retests[plane].sampled = 0;
    test_random_member(e, plane);
}

static void handle_sample_ack(struct sl_engine *e, uint32_t plane)
{
    if (sl_paths_state(&e->planes->paths, plane) != SL_PLANE_SILENT)
        return;
    if (++e->detect->tests.retests[plane].sampled < SAMPLES_NEEDED)
        test_random_member(e, plane);
    else
        sl_planes_mark_partially_up(e, plane);
}

static bool should_retest_reported_path(struct sl_engine *e, const struct sl_plane *plane_info,
                                        const struct sl_path_retest *retest, bool is_down)
{
    if (plane_info->reported == 0)
        return false;
    if (retest->is_searching)
        return true;
    const uint64_t cycle_ns = (e->peers.count + 1ull) * e->config.probe_period_ns;
    const uint64_t share_ns = RETEST_RATE_FACTOR * retest_interval_ns(e) * plane_info->reported;
    const bool is_sampling_round = is_down && retest->count / RETEST_CYCLE % 2 != 0;
    return sl_random_next(&e->random) % cycle_ns < share_ns && !is_sampling_round;
}

/*
 * Retest one failed path, or ping random members in a plane that is down. Return false if the scan
 * for a failed path is unfinished and needs another call.
 */
static bool run_retest_round(struct sl_engine *e, uint32_t plane, struct sl_path_retest *retest)
{
    const struct sl_plane *plane_info = &e->planes->all[plane];
    const bool is_down = sl_paths_is_plane_down(&e->planes->paths, plane);
    const bool has_others = is_down || plane_info->reported > 0;
    const bool is_reserved = has_others && retest->count % RETEST_CYCLE == RETEST_CYCLE - 1;
    if (plane_info->unreported > 0 && !is_reserved)
        return test_next_failed_path(e, plane, false);
    if (should_retest_reported_path(e, plane_info, retest, is_down))
        return test_next_failed_path(e, plane, true);
    if (is_down)
        start_plane_sampling(e, plane);
    return true;
}

void sl_path_retests_handle_timer(struct sl_engine *e)
{
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        struct sl_path_retest *retest = &e->detect->tests.retests[plane];
        if (retest->due_ns > e->now_ns)
            continue;
        retest->is_searching = !run_retest_round(e, plane, retest);
        retest->count += !retest->is_searching;
        retest->due_ns = e->now_ns + (retest->is_searching ? STEP_NS : retest_interval_ns(e));
    }
    arm_retest_timer(e);
}

void sl_engine_set_link(struct sl_engine *e, uint64_t now_ns, uint32_t plane, bool has_link)
{
    SL_ASSERT(now_ns >= e->now_ns && e->planes != NULL && plane < SL_PLANES);
    const bool is_back = has_link && sl_paths_state(&e->planes->paths, plane) == SL_PLANE_NO_LINK;
    e->now_ns = now_ns;
    sl_planes_set_link(e, plane, has_link);
    if (is_back)
        schedule_immediate_retest(e, plane);
}

/* ---- Running a test ---- */

/*
 * Number of PINGs in a standalone path test, and in one that continues a probe. The test fails if
 * all are lost.
 */
#define PINGS_STANDALONE     3
#define PINGS_AFTER_PROBE    2
/* Extra members probed after a path failure, to find out whether the whole plane is down. */
#define EXTRA_PROBES         4
/* PING interval for unvalidated addresses, which matches their rate limit. */
#define UNVALIDATED_PAUSE_NS SL_SECOND_NS

void sl_path_tests_create(struct sl_engine *e, struct sl_arena *arena)
{
    if (sl_endpoint_is_set(&e->config.second))
        e->detect->tests.all = sl_arena_alloc(arena, SL_PATH_TESTS, sizeof(struct sl_path_test));
}

/* Return true if the member is still live, not revoked, and at the tested address. */
static bool is_target_unchanged(const struct sl_engine *e, const struct sl_path_test *test)
{
    return sl_detect_is_still_live(e, test->slot, test->id) &&
           !sl_engine_id_is_revoked(e, test->id) &&
           sl_engine_member_has_address(e, test->slot, &test->at);
}

static void schedule_next_step(struct sl_engine *e, struct sl_path_test *test)
{
    struct sl_timer *timer = &e->detect->tests.timer;
    uint64_t wait_ns = sl_round_trip_timeout_ns(sl_probe_zone_rtt_estimator(e, test->slot));
    wait_ns = SL_MAX(wait_ns, e->config.probe_try_interval_ns);
    if (test->pings_left > 0)
        wait_ns = sl_engine_is_address_validated(e, test->slot, &test->at) ? wait_ns / 2
                                                                           : UNVALIDATED_PAUSE_NS;
    test->due_ns = e->now_ns + wait_ns;
    if (!sl_timer_is_set(timer) || test->due_ns < timer->deadline_ns)
        sl_timer_set(&e->timers, timer, test->due_ns);
}

static bool is_retest(enum sl_path_test_kind kind)
{
    return kind == SL_TEST_RETRY || kind == SL_TEST_SAMPLE;
}

static bool send_ping(struct sl_engine *e, const struct sl_path_test *test)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_probe_may_ping_path(e, test->slot, &test->at) ||
        !sl_engine_alloc_frame(e, SL_FRAME_PING,
                               test->number | sl_reply_auth_key_flag(e, test->slot), &buffer,
                               &length))
        return false;
    const struct sl_probe_body body = {test->id, e->self_id,
                                       sl_view_slot_word(e->view, test->slot)};
    sl_probe_body_write(buffer.bytes, &body);
    buffer.flow = test->pings_left +
                  (is_retest(test->kind) ? e->detect->tests.retests[test->at.plane].count : 0);
    sl_engine_send_to_member(e, &buffer, length, SL_CLASS_PROBE, &test->at, test->id);
    sl_budget_charge_ping(e, length, true);
    SL_STAT(e, path_tests);
    return true;
}

/*
 * Return true if the path test's timeout counts as a path failure. A retest uses only one plane and
 * cannot tell a path failure from a crash, so it never counts as the first failure. A test that
 * spans a local stall does not count, because its ACK may still be in the RX queue.
 */
static bool is_path_failure(const struct sl_engine *e, const struct sl_path_test *test)
{
    const bool is_silent = sl_paths_fail_count(&e->planes->paths, test->slot, test->at.plane) != 0;
    return (test->kind == SL_TEST_VERIFY || is_silent) &&
           test->valid_since_ns > e->detect->stalled_ns;
}

/*
 * Record a path failure. If the plane has had no reply since the path test began, probe a few more
 * members to see whether the plane is down. If this failure marks the plane down, verify that by
 * sampling, since a few broken members could be the cause.
 */
static void handle_path_failure(struct sl_engine *e, const struct sl_path_test *test)
{
    const struct sl_plane *plane = &e->planes->all[test->at.plane];
    const bool is_first =
        test->kind == SL_TEST_VERIFY && plane->is_failure_suspected && (plane->recent & 1) == 0;
    const bool was_down = sl_paths_is_plane_down(&e->planes->paths, test->at.plane);
    uint32_t slots[EXTRA_PROBES];
    sl_planes_record_failure(e, test->slot, test->at.plane);
    const bool is_down = sl_paths_is_plane_down(&e->planes->paths, test->at.plane);
    if (is_down && !was_down)
        start_plane_sampling(e, test->at.plane);
    if (!is_first || is_down)
        return;
    const uint32_t count = sl_peers_pick(&e->peers, &e->random, test->slot, slots, EXTRA_PROBES);
    for (uint32_t i = 0; i < count; i++)
        (void)sl_probe_start(e, slots[i], SL_PROBE_ROUND, sl_view_slot_word(e->view, slots[i]));
}

/*
 * Send the path test's next PING, or handle its timeout. A test whose PING cannot be sent ends
 * without a result.
 */
static void advance_path_test(struct sl_engine *e, struct sl_path_test *test)
{
    test->due_ns = 0;
    if (!is_target_unchanged(e, test))
        return;
    if (test->pings_left == 0) {
        if (is_path_failure(e, test))
            handle_path_failure(e, test);
    } else if (send_ping(e, test)) {
        /*
         * Testing an unvalidated address takes seconds, and a busy node stalls more often than
         * that. Only a stall after the last PING can hide an ACK.
         */
        if (!sl_engine_is_address_validated(e, test->slot, &test->at))
            test->valid_since_ns = e->now_ns;
        test->pings_left--;
        schedule_next_step(e, test);
    }
}

void sl_path_tests_handle_timer(struct sl_engine *e)
{
    struct sl_path_tests *tests = &e->detect->tests;
    uint64_t next_ns = UINT64_MAX;
    for (struct sl_path_test *test = tests->all; test < tests->all + SL_PATH_TESTS; test++) {
        if (test->due_ns != 0 && test->due_ns <= e->now_ns)
            advance_path_test(e, test);
    }
    /*
     * Find the next deadline in a second loop, because advance_path_test() may have started a path
     * test in any entry.
     */
    for (struct sl_path_test *test = tests->all; test < tests->all + SL_PATH_TESTS; test++) {
        if (test->due_ns != 0 && test->due_ns < next_ns)
            next_ns = test->due_ns;
    }
    if (next_ns != UINT64_MAX)
        sl_timer_set(&e->timers, &tests->timer, next_ns);
}

/* ---- Starting a test ---- */

static bool is_test_active(const struct sl_engine *e, uint32_t slot, uint32_t plane)
{
    const struct sl_path_test *all = e->detect->tests.all;
    for (uint32_t i = 0; i < SL_PATH_TESTS; i++) {
        if (all[i].due_ns != 0 && all[i].slot == slot && all[i].at.plane == plane)
            return true;
    }
    return false;
}

/* Return NULL if all entries are in use. */
static struct sl_path_test *alloc_path_test(struct sl_engine *e, uint32_t slot,
                                            const struct sl_endpoint *at,
                                            enum sl_path_test_kind kind)
{
    struct sl_path_tests *tests = &e->detect->tests;
    for (uint32_t i = 0; i < SL_PATH_TESTS; i++) {
        struct sl_path_test *test = &tests->all[tests->next++ % SL_PATH_TESTS];
        if (test->due_ns != 0)
            continue;
        *test = (struct sl_path_test){.id = sl_view_slot_id(e->view, slot),
                                      .valid_since_ns = e->now_ns,
                                      .slot = slot,
                                      .kind = kind,
                                      .at = *at};
        return test;
    }
    return NULL;
}

void sl_path_tests_start(struct sl_engine *e, uint32_t slot, uint32_t plane,
                         enum sl_path_test_kind kind)
{
    const struct sl_endpoint at = sl_engine_member_plane_endpoint(e, slot, plane);
    if (!sl_endpoint_is_set(&at) || is_test_active(e, slot, plane))
        return;
    struct sl_path_test *test = alloc_path_test(e, slot, &at, kind);
    if (test == NULL)
        return;
    test->number = sl_reply_auth_generate_number(e, SL_TRIES_MAX, 0);
    test->pings_left = is_retest(kind) ? 1 : PINGS_STANDALONE;
    advance_path_test(e, test);
}

/*
 * Skip a path that is known to be down, because the periodic retests cover it. If the plane is
 * down because of a single path, ping a member that has returned, whose reply would disprove that.
 */
void sl_path_tests_start_validation(struct sl_engine *e, uint32_t slot, uint32_t plane)
{
    const struct sl_paths *paths = &e->planes->paths;
    const bool is_stale = sl_planes_is_stale(e->planes, slot, plane);
    if (!sl_paths_is_down(paths, slot, plane)) {
        if (is_stale || !sl_view_is_validated_in_plane(e->view, slot, plane))
            sl_path_tests_start(e, slot, plane, SL_TEST_VERIFY);
    } else if (is_stale && e->planes->all[plane].unreported <= 1 &&
               sl_paths_fail_count(paths, slot, plane) == 0) {
        sl_path_tests_start(e, slot, plane, SL_TEST_RETRY);
    }
}

void sl_path_tests_continue_probe(struct sl_engine *e, uint32_t slot, const struct sl_endpoint *at,
                                  uint32_t number)
{
    const bool is_known =
        sl_paths_is_down(&e->planes->paths, slot, at->plane) || is_test_active(e, slot, at->plane);
    struct sl_path_test *test =
        alloc_path_test(e, slot, at, is_known ? SL_TEST_LISTEN : SL_TEST_VERIFY);
    if (test == NULL)
        return;
    test->number = number;
    if (is_known)
        return;
    e->planes->all[at->plane].is_failure_suspected = true;
    test->pings_left = PINGS_AFTER_PROBE;
    schedule_next_step(e, test);
}

/* ---- Replies ---- */

static struct sl_path_test *find_test_for_ack(const struct sl_engine *e,
                                              const struct sl_input *input)
{
    const uint32_t number = sl_reply_auth_request_number(e, input) / SL_TRIES_MAX * SL_TRIES_MAX;
    struct sl_path_test *all = e->detect->tests.all;
    for (struct sl_path_test *test = all; number != 0 && test < all + SL_PATH_TESTS; test++) {
        if (test->number == number && test->id == input->header.sender_id &&
            test->id == input->body.probe.target_id && sl_ip_equal(&test->at, &input->from))
            return test;
    }
    return NULL;
}

bool sl_path_tests_handle_ack(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_path_test *test = e->planes != NULL ? find_test_for_ack(e, input) : NULL;
    if (test == NULL)
        return false;
    sl_budget_charge_reply(e, input);
    if (sl_view_slot_id(e->view, test->slot) != test->id ||
        !sl_reply_auth_accept(e, test->slot, input))
        return true;
    const uint32_t plane = test->at.plane;
    test->number = 0;
    test->due_ns = 0;
    sl_member_validate_address(e, test->id, &test->at);
    /* Retest the plane's other failed paths now, because they may have recovered too. */
    if (is_retest(test->kind) && e->planes->all[plane].unreported > 0)
        schedule_immediate_retest(e, plane);
    if (test->kind == SL_TEST_SAMPLE)
        handle_sample_ack(e, plane);
    return true;
}
