/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Per-sender byte quotas for the current second, private to one worker. An honest member's own
 * bandwidth limit keeps it well below the quota. Excess frames are dropped, which bounds the
 * bandwidth and CPU time that a faulty member can consume. Probes are limited separately.
 *
 * Each bucket tracks the heaviest sender that hashes to it (Misra and Gries, 1982).
 */
#include <stdint.h>

#include "lib/base/bandwidth.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

#define SL_SENDER_QUOTA_BUCKETS 512

struct sl_sender_quota {
    uint64_t id;
    uint32_t second; /* time window that `bytes` covers, in units of 2^30 ns */
    uint32_t bytes;
};

struct sl_sender_quotas {
    struct sl_sender_quota buckets[SL_SENDER_QUOTA_BUCKETS];
    uint32_t over_second; /* the last second in which any sender exceeded its quota */
};

static inline uint32_t sl_sender_quota_window(uint64_t now_ns)
{
    return (uint32_t)(now_ns >> 30);
}

/*
 * Return the ID under which the sender's quota is tracked. GOSSIP frames that use a pair key, such
 * as lease traffic, have their own quota, so that other holders of the cluster key cannot exhaust
 * it by impersonation.
 */
static inline uint64_t sl_sender_quota_key(const struct sl_header *header)
{
    return header->sender_id + ((header->type == SL_FRAME_GOSSIP || header->type == SL_FRAME_LOG) &&
                                (header->lane & SL_LANE_PAIR) != 0);
}

/* Return the sender's bucket. Member IDs are already hashes, so they need no mixing. */
static inline struct sl_sender_quota *sl_sender_quota_bucket(struct sl_sender_quotas *shares,
                                                             uint64_t id)
{
    return &shares->buckets[id % SL_SENDER_QUOTA_BUCKETS];
}

/* Count bytes for the sender. Return its bytes in this second, or 0 if it is not tracked. */
uint32_t sl_sender_quota_add(struct sl_sender_quotas *shares, uint64_t id, uint64_t now_ns,
                             uint32_t bytes);

/* Charge an authenticated frame to its sender. Return true if the quota is exceeded. */
bool sl_sender_quota_charge(struct sl_sender_quotas *shares, uint64_t id, uint64_t now_ns,
                            uint32_t bytes, uint64_t bandwidth_limit);

/* Return true if the sender has exceeded its quota. Skips the lookup if no sender has. */
static inline bool sl_sender_quota_is_exceeded(struct sl_sender_quotas *shares, uint64_t id,
                                               uint64_t now_ns, uint64_t bandwidth_limit)
{
    const uint32_t second = sl_sender_quota_window(now_ns);
    if (__builtin_expect(shares->over_second != second, 1))
        return false;
    const struct sl_sender_quota *share = sl_sender_quota_bucket(shares, id);
    return share->id == id && share->second == second &&
           share->bytes * 16ull > bandwidth_limit * SL_TRAFFIC(ONE_SENDER).share;
}

__END_DECLS
