/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Per-zone path MTU discovery with black hole detection, modeled on RFC 8899.
 *
 * If members of a zone miss large PINGs but reply to small ones, this node falls back to the
 * minimum frame size for that zone, in both directions. It then uses padded PINGs in a binary
 * search for the largest working size. Frames for several zones use the smallest of their limits.
 *
 * Random loss can also trigger the fallback. The node therefore keeps sending full-size PINGs, and
 * reports a black hole only after many more have been lost. Engine thread only.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_pmtu {
    uint32_t bytes;            /* current frame size limit for the zone */
    uint32_t search_max_bytes; /* upper bound of the search: the smallest size that was lost */
    uint32_t long_lost;        /* consecutive probes in which only the large PING was lost */
    bool needs_test;           /* a full-size test PING is needed */
    bool is_path_verified;     /* a probe's first PING has been acknowledged since the fallback */
    uint8_t
        confirmations; /* test PINGs lost since the fallback; see sl_pmtu_confirm_black_hole() */
    uint64_t test_ns;  /* earliest time of the next padded PING */
    uint64_t wait_ns;  /* time between path MTU searches; doubles after each */
};

void sl_pmtu_create(struct sl_engine *e);
/* Return the member's zone index, or the local zone's for SL_SLOT_NONE. */
uint32_t sl_pmtu_zone_index(const struct sl_engine *e, uint32_t slot);
/* Return the frame size limit for one zone, or the minimum over all zones. */
uint32_t sl_pmtu_bytes(const struct sl_engine *e, uint32_t zone);
uint32_t sl_pmtu_min_bytes(const struct sl_engine *e);
/* Record that a frame of this size was delivered. */
void sl_pmtu_record_delivery(struct sl_engine *e, uint32_t zone, uint32_t bytes);
/*
 * Record that a probe's first PING was acknowledged. Until then, a lost test proves nothing about
 * its size: retries also use ECMP ports, and so pass a firewall or link that drops every first
 * PING.
 */
void sl_pmtu_verify_path(struct sl_engine *e, uint32_t zone);
/* Record that a member missed a large PING but replied to a later, small one. */
void sl_pmtu_record_large_loss(struct sl_engine *e, uint32_t zone);
/** Record that a test PING of `bytes` was lost although the very next, short PING got a reply. */
void sl_pmtu_confirm_black_hole(struct sl_engine *e, uint32_t zone, uint32_t bytes);
/* Request a full-size test PING, because large frames may be getting lost. */
void sl_pmtu_request_test(struct sl_engine *e, uint32_t zone);
/* Return the size to which the next PING should be padded, or 0 if no test is due. */
uint32_t sl_pmtu_test_bytes(struct sl_engine *e, uint32_t zone);
/* Record the result of a test PING. `acked` is false if only smaller PINGs got a reply. */
void sl_pmtu_record_test_result(struct sl_engine *e, uint32_t zone, uint32_t bytes, bool acked);

__END_DECLS
