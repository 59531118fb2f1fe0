/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Path tests on a dual-plane node (PLANES.md). A test sends a few PINGs without payload to one
 * address of a member, and never raises a suspicion. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/ip_address.h"
#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

#define SL_PATH_TESTS 32 /* maximum concurrent tests */

enum sl_path_test_kind {
    SL_TEST_VERIFY, /* the member replies in the other plane, so a timeout is a path failure */
    SL_TEST_RETRY,  /* one PING on a path that is down */
    SL_TEST_SAMPLE, /* one PING to a random member in a plane that is down */
    SL_TEST_LISTEN, /* sends nothing; only matches a late ACK of a probe */
};

/* One path test. The entry is kept until it is reused, so that late ACKs can be matched. */
struct sl_path_test {
    uint64_t id;
    uint64_t valid_since_ns; /* a local stall after this time invalidates the test */
    uint64_t due_ns;         /* time of the next PING or the timeout; 0 when finished */
    uint32_t slot;
    uint32_t number; /* nonce for this address only; 0 once acknowledged */
    uint32_t pings_left;
    enum sl_path_test_kind kind;
    struct sl_endpoint at;
};

/* Per-plane schedule for retesting failed paths. */
struct sl_path_retest {
    uint64_t due_ns;
    uint32_t count;   /* number of completed retest rounds */
    uint32_t cursor;  /* next member slot to check for a failed path */
    uint32_t sampled; /* consecutive sampled members that replied */
    bool is_searching;
};

struct sl_path_tests {
    struct sl_timer timer, retest_timer;
    struct sl_path_test *all; /* SL_PATH_TESTS entries, or NULL with one plane */
    uint32_t next;            /* entry to be used next */
    struct sl_path_retest retests[SL_PLANES];
};

void sl_path_tests_create(struct sl_engine *e, struct sl_arena *arena);
/*
 * Start a path test, unless the member has no address in the plane, the path is already being
 * tested, or the table is full.
 */
void sl_path_tests_start(struct sl_engine *e, uint32_t slot, uint32_t plane,
                         enum sl_path_test_kind kind);
/*
 * Test this path if it is unvalidated or stale, and not known to be down. Call this after a reply
 * in the other plane.
 */
void sl_path_tests_start_validation(struct sl_engine *e, uint32_t slot, uint32_t plane);
/*
 * Start a path test for a finished probe whose PINGs to `at` are still unacknowledged. If the path
 * is already down or being tested, only listen for a late ACK.
 */
void sl_path_tests_continue_probe(struct sl_engine *e, uint32_t slot, const struct sl_endpoint *at,
                                  uint32_t number);
/* Complete the path test that the ACK belongs to. Return false if there is none. */
bool sl_path_tests_handle_ack(struct sl_engine *e, const struct sl_input *input);
void sl_path_tests_handle_timer(struct sl_engine *e);

/*
 * Start the periodic retests, which send about one PING per second in each plane that is down or
 * has failed paths.
 */
void sl_path_retests_start(struct sl_engine *e);
void sl_path_retests_handle_timer(struct sl_engine *e);

__END_DECLS
