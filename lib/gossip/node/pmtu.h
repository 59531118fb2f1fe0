/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The longest frame that the path to each zone carries, because a path may drop longer ones
 * silently. If members of a zone miss long PINGs and answer short ones, this node sends only short
 * frames to that zone, and requests only short ones from it. Each sign that long frames are lost
 * makes the next PING to that zone as long as the longest allowed frame. While the zone gets short
 * frames, a padded PING from time to time tests a length halfway between the longest that passed
 * and the shortest that did not (after RFC 8899). A frame for several zones fits all of their
 * paths.
 *
 * Random loss can trigger the fallback, too. The node therefore keeps sending full-size PINGs, and
 * reports a black hole only after many more have been lost. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_pmtu {
    uint32_t bytes;        /* longest frame that is sent to the zone, or requested from it */
    uint32_t most_bytes;   /* while limited: shortest length that was lost */
    uint32_t long_lost;    /* probes in a row whose long PING was lost and a short one was not */
    bool is_doubted;       /* the next PING is to show whether the longest frames pass */
    uint8_t confirmations; /* test PINGs lost since the fallback; see sl_pmtu_confirm() */
    uint64_t test_ns;      /* earliest time of the next padded PING */
    uint64_t wait_ns;      /* from the end of a search to the next one */
};

void sl_pmtu_create(struct sl_engine *e);
/* Index of a member's zone; for an unknown member (SL_SLOT_NONE), the index of this node's own
 * zone. */
uint32_t sl_pmtu_zone(const struct sl_engine *e, uint32_t slot);
/* Longest frame that a zone gets; longest frame that reaches all zones. */
uint32_t sl_pmtu_bytes(const struct sl_engine *e, uint32_t zone);
uint32_t sl_pmtu_least_bytes(const struct sl_engine *e);
/* A frame of this length has passed. */
void sl_pmtu_passed(struct sl_engine *e, uint32_t zone, uint32_t bytes);
/* A member missed a long PING, and answered the short one that followed. */
void sl_pmtu_long_lost(struct sl_engine *e, uint32_t zone);
/** Record that a test PING of `bytes` was lost although the very next, short PING got a reply. */
void sl_pmtu_confirm(struct sl_engine *e, uint32_t zone, uint32_t bytes);
/* Long frames may be lost on this path; the next PING tests it. */
void sl_pmtu_doubt(struct sl_engine *e, uint32_t zone);
/* Length of a PING that tests whether longer frames pass; 0: no test is due. */
uint32_t sl_pmtu_test_bytes(struct sl_engine *e, uint32_t zone);
/* The test's result: a PING of this length was answered, or only shorter ones were. */
void sl_pmtu_tested(struct sl_engine *e, uint32_t zone, uint32_t bytes, bool answered);

__END_DECLS
