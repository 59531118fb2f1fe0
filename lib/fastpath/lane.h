/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A worker's state between frames. */
#include <stdint.h>
#include <string.h>

#include "lib/api/counters.h"
#include "lib/api/fast.h"
#include "lib/base/cpu_budget.h"
#include "lib/base/meter.h"
#include "lib/base/mix.h"
#include "lib/crypto/seal/seal.h"
#include "lib/fastpath/refused.h"
#include "lib/fastpath/share.h"
#include "lib/store/view/published.h"
#include "lib/wire/frame.h"

#define SL_LANE_BLOCKS \
    1024 /* (peer, block) pairs remembered; a collision costs one repeated block */
#define SL_LANE_CONFIRMED 256 /* confirmations remembered so that repeats are stale */

#define SL_LANE_ACKED 256 /* probes remembered while ACKs are limited */

/* Up to this share of the byte cap, all accepted traffic counts, because looking up the sender of
 * each frame would be expensive. Above it only traffic with validated members counts, so
 * unvalidated senders cannot use up the rest. */
#define SL_LOW_LOAD_SIXTEENTHS 4

/* Rumors are piggybacked up to this share of the byte cap. */
#define SL_BLOCKS_SIXTEENTHS 8

/* How sure it is that a PING comes from an honest member. ACKs count towards the share of their
 * rank and of the lower ones, so that a flood of PINGs leaves the higher ranks their answers. */
enum sl_ping_rank {
    SL_PING_ANY,
    SL_PING_PAIRED, /* by the key of a pair */
    SL_PING_MODEST, /* by a pair's key, from a sender of few PINGs in this second */
    SL_PING_RANKS
};

/* A worker's private memory of the fast path. Owner: one thread. */
struct sl_lane {
    struct sl_counters *counters;
    struct sl_seal *seal; /* NULL: frames leave and are accepted in the clear */
    uint64_t
        counter; /* frames stamped so far on this TX queue; sealed frames have their own counter */
    uint64_t backlog_end_ns; /* until then, frames may have waited for over a second */
    struct sl_meter meter;   /* bytes received and answered that count towards the cap */
    struct sl_meter acks[SL_PING_RANKS]; /* to members, while the load is not low */
    struct sl_meter
        unvalidated_acks; /* ACKs to unvalidated senders, once `meter` no longer counts them */
    struct sl_meter unvalidated_syncs;
    struct sl_meter piggybacked; /* rumors in its answers */
    uint8_t id;
    uint8_t lane_count;            /* lanes of the node: each has an equal share of every limit */
    uint64_t mismatch_reported_ns; /* last time a settled mismatch was handed to the engine */
    uint64_t summary_reported_ns[SL_STORE_KINDS]; /* last time a summary of each kind was handed to
                                                     the engine */
    uint64_t samples_reported_ns;                 /* last time samples were handed to the engine */
    uint64_t old_life_told_ns; /* last time this lane answered an old counter or key */
    uint64_t old_lives_refilled_ns;
    uint64_t blocks_sent[SL_LANE_BLOCKS];  /* peer id mixed with block number */
    uint64_t confirmed[SL_LANE_CONFIRMED]; /* accuser, member and word mixed */
    uint64_t acked[SL_LANE_ACKED];         /* prober and probe number mixed | ACKs sent */
    struct sl_shares shares;      /* bytes per member, once a quarter of the cap is used up */
    struct sl_shares ping_shares; /* counts each sender's PINGs by the key of a pair */
    struct sl_refused refused[SL_DROP_COUNT]; /* senders, by reason of refusal */
    struct sl_cpu_budget comparisons, unvalidated_comparisons;
    struct sl_cpu_budget messages; /* charged with sl_message_cost_ns() */
};

/* Makes a written frame of the engine ready to leave by this lane. to_id: as in struct sl_host. */
static inline void sl_lane_seal(struct sl_lane *lane, uint8_t *frame, uint32_t length_bytes,
                                uint64_t to_id)
{
    if (lane->seal == NULL)
        sl_header_stamp(frame, lane->id, ++lane->counter);
    else
        sl_seal_close_for(lane->seal, frame, length_bytes, to_id);
}

/* The boot salt in the frames that this node sends now. */
static inline uint64_t sl_lane_boot_salt(const struct sl_lane *lane, const struct sl_fast *fast)
{
    if (lane->seal == NULL)
        return fast->boot_salt;
    return fast->boot_salt ^
           sl_key_epoch_salt(lane->seal->node, sl_key_epoch_load(lane->seal->node));
}

/* The key for `blocks_sent`. It contains the peer's address, so that another node cannot take its
 * turn. */
static inline uint64_t sl_lane_block_key(uint64_t peer_id, const struct sl_endpoint *from,
                                         uint64_t block_number)
{
    uint64_t address;
    memcpy(&address, from->ip + 8, sizeof(address));
    return sl_mix(sl_mix(peer_id, address), block_number);
}
