/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Tests of single paths, at a node with two planes (PLANES.md). A test is a few bare PINGs to one
 * address of a member. It accuses nobody. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/ip_address.h"
#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

#define SL_PATH_TESTS 32 /* under way at once; a further one does not begin */

enum sl_path_test_kind {
    SL_TEST_DOUBT,  /* the member answers in the other plane, so its silence is a strike */
    SL_TEST_TURN,   /* one PING to a silent path */
    SL_TEST_DRAW,   /* one PING into a silent plane, to a member drawn at random */
    SL_TEST_LISTEN, /* sends nothing, and only takes a late answer to a probe */
};

/* An entry stays after its test, because a late answer still counts. */
struct sl_path_test {
    uint64_t id;
    uint64_t judged_ns; /* a stall of this node after this time voids the test */
    uint64_t due_ns;    /* of its next step; 0: it is over */
    uint32_t slot;
    uint32_t number; /* on the wire, and sent to no other address; 0: answered */
    uint32_t pings_left;
    enum sl_path_test_kind kind;
    struct sl_endpoint at;
};

/* The search for the silent path that is tested next. */
struct sl_path_turn {
    uint64_t due_ns;
    uint32_t count;  /* turns so far */
    uint32_t cursor; /* next slot to look at */
    uint32_t drawn;  /* members drawn in a row that have answered */
    bool is_searching;
};

struct sl_path_tests {
    struct sl_timer timer, turn_timer;
    struct sl_path_test *all; /* SL_PATH_TESTS of them; NULL with one plane */
    uint32_t next;            /* entry to be used next */
    struct sl_path_turn turns[SL_PLANES];
};

void sl_path_tests_create(struct sl_engine *e, struct sl_arena *arena);
/* May a bare PING go to this address of the member now? If so, it is noted. */
bool sl_path_tests_may_ping(struct sl_engine *e, uint32_t slot, const struct sl_endpoint *at);
/* Begins a test, unless one of this path is under way. */
void sl_path_tests_begin(struct sl_engine *e, uint32_t slot, uint32_t plane,
                         enum sl_path_test_kind kind);
/* The member has answered in the other plane: tests this path if the member is not validated there.
 */
void sl_path_tests_validate(struct sl_engine *e, uint32_t slot, uint32_t plane);
/* Goes on where a probe has ended, whose PINGs to `at` with this number are still unanswered. */
void sl_path_tests_adopt(struct sl_engine *e, uint32_t slot, const struct sl_endpoint *at,
                         uint32_t number);
/* false: the ACK answers no test. */
bool sl_path_tests_answered(struct sl_engine *e, const struct sl_input *input);
void sl_path_tests_fire(struct sl_engine *e);

/* Turns: a plane gets one test PING a second while it, or a path in it, is silent. */
void sl_path_turns_start(struct sl_engine *e);
void sl_path_turns_fire(struct sl_engine *e);

__END_DECLS
