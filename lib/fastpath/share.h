/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The bytes that single members have sent to this worker in the running second. An honest member
 * stays far below the byte cap, because its own cap limits all that it sends. What a member sends
 * beyond its share is refused, so that a faulty member costs the others neither bytes nor time.
 * Probes do not count and are not refused: their answers have limits of their own.
 *
 * A place remembers the member that sends most among those that hash to it (Misra, Gries 1982). One
 * thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/frame.h"

__BEGIN_DECLS

#define SL_SHARE_PLACES     512
#define SL_SHARE_SIXTEENTHS 12 /* one member's share of the byte cap */

struct sl_share {
    uint64_t id;
    uint32_t second; /* in units of 2^30 ns */
    uint32_t bytes;
};

struct sl_shares {
    struct sl_share places[SL_SHARE_PLACES];
    uint32_t over_second; /* the last second in which a member went beyond its share */
};

static inline uint32_t sl_share_second(uint64_t now_ns)
{
    return (uint32_t)(now_ns >> 30);
}

/* Leases under a pair's key have a share of their own. Otherwise any holder of the group key could
 * use it up in their sender's name. */
static inline uint64_t sl_share_id(const struct sl_header *header)
{
    return header->sender_id +
           (header->type == SL_FRAME_GOSSIP && (header->lane & SL_LANE_PAIR) != 0);
}

/* Ids are hashes already. */
static inline struct sl_share *sl_share_place(struct sl_shares *shares, uint64_t id)
{
    return &shares->places[id % SL_SHARE_PLACES];
}

/* Counts a frame of a member that proved genuine. true: it is beyond the member's share. */
bool sl_share_take(struct sl_shares *shares, uint64_t id, uint64_t now_ns, uint32_t bytes,
                   uint64_t bandwidth_limit);

/* Has this member used up its share of the running second? Costs nothing while no member has. */
static inline bool sl_share_is_over(struct sl_shares *shares, uint64_t id, uint64_t now_ns,
                                    uint64_t bandwidth_limit)
{
    const uint32_t second = sl_share_second(now_ns);
    if (__builtin_expect(shares->over_second != second, 1))
        return false;
    const struct sl_share *share = sl_share_place(shares, id);
    return share->id == id && share->second == second &&
           share->bytes * 16ull > bandwidth_limit * SL_SHARE_SIXTEENTHS;
}

__END_DECLS
