/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A lane is one worker's fast-path state: its TX counter, rate meters, and duplicate caches. */
#include <stdint.h>
#include <string.h>

#include "lib/base/cpu_budget.h"
#include "lib/base/meter.h"
#include "lib/base/mix.h"
#include "lib/crypto/seal/seal.h"
#include "lib/fastpath/drop_sample.h"
#include "lib/fastpath/share.h"
#include "lib/host/counters.h"
#include "lib/host/crash_notice.h"
#include "lib/host/fast.h"
#include "lib/store/view/published.h"
#include "lib/wire/frame.h"

/* Entries in `blocks_sent`; a collision only causes a rumor block to be resent. */
#define SL_LANE_BLOCKS    1024
#define SL_LANE_CONFIRMED 256 /* size of the cache that suppresses duplicate confirmations */

/* Entries in sl_lane.acked, which counts the ACKs sent per probe while ACKs are rate-limited. */
#define SL_LANE_ACKED 256

/*
 * Priority of a PING when ACKs are rate-limited, from lowest to highest. An ACK counts against the
 * budgets of its own rank and all lower ones, so a low-rank flood cannot starve higher ranks.
 */
enum sl_ping_rank {
    SL_PING_ANY,
    SL_PING_PAIRED,   /* authenticated with a pair key */
    SL_PING_LOW_RATE, /* uses a pair key, and its sender's PING rate is low */
    SL_PING_RANKS
};

/* Used by a single worker thread. */
struct sl_lane {
    struct sl_counters *counters;
    struct sl_seal *seal; /* NULL if encryption is off */
    uint64_t counter;     /* TX counter for unencrypted frames */
    /* Until this time, received frames may have been queued while this node was stalled. */
    uint64_t backlog_end_ns;
    uint64_t busy_end_ns;                /* until this time, `loads` tracks the members' traffic */
    struct sl_meter meter;               /* RX and reply bytes charged to the bandwidth limit */
    struct sl_meter acks[SL_PING_RANKS]; /* bytes of ACKs sent to validated members under load */
    struct sl_meter
        unvalidated_acks; /* bytes of ACKs and relays for unvalidated senders under load */
    struct sl_meter unvalidated_syncs;
    struct sl_meter excess; /* bytes that members caused beyond SENDER_LOAD, which `meter` omits */
    struct sl_meter piggybacked; /* bytes of gossip updates piggybacked on replies */
    uint8_t id;
    uint8_t lane_count;            /* number of lanes, which share the bandwidth limit equally */
    uint64_t mismatch_reported_ns; /* last time a view hash mismatch was handed to the engine */
    uint64_t summary_reported_ns[SL_STORE_KINDS]; /* last time a summary of each kind was handed to
                                                     the engine */
    uint64_t old_counter_sent_ns;                 /* time of the last OLD_COUNTER reply */
    uint64_t old_epoch_refill_ns;
    /* Which rumor blocks were sent to which peers, as hashes from sl_lane_sent_block_hash(). */
    uint64_t blocks_sent[SL_LANE_BLOCKS];
    /* Duplicate cache: hashes of the accusations and transitive records handed to the engine. */
    uint64_t confirmed[SL_LANE_CONFIRMED];
    uint64_t acked[SL_LANE_ACKED];       /* hash of the probe, with an ACK count in the low byte */
    struct sl_sender_quotas shares;      /* per-sender bytes, tracked only under load */
    struct sl_sender_quotas ping_shares; /* per-sender bytes of PINGs that use a pair key */
    /* RX and reply bytes per member, and sync reply bytes per unvalidated address. */
    struct sl_sender_quotas loads;
    /* One sampled source per drop reason. Only sl_frame_drop() records samples. */
    struct sl_drop_sample refused[SL_DROP_COUNT];
    struct sl_cpu_budget comparisons, unvalidated_comparisons;
    /* Rate limiter for received LOG frames, each of which costs sl_state_cost_ns(). */
    struct sl_cpu_budget log_frames;
    /* Rate limiter for received direct messages, each of which costs sl_message_cost_ns(). */
    struct sl_cpu_budget messages;
};

/*
 * Stamp an engine frame with the lane's counter and encrypt it if enabled. See sl_host.send for
 * `to_id`. `plane` is the plane in which the frame will be sent.
 */
static inline void sl_lane_seal_frame(struct sl_lane *lane, uint8_t *frame, uint32_t length_bytes,
                                      uint64_t to_id, uint16_t plane)
{
    if (lane->seal == NULL)
        sl_header_set_counter(frame, lane->id, ++lane->counter);
    else
        sl_seal_encrypt(lane->seal, frame, length_bytes, to_id, plane);
}

/* Like sl_lane_seal_frame(), for a crash notice. `lane` must be the one that the engine uses. */
static inline void sl_lane_seal_crash_notice(struct sl_lane *lane, struct sl_crash_notice *notice)
{
    if (notice->recipient_count == 0)
        return;
    if (lane->seal == NULL)
        sl_header_set_counter(notice->frame, SL_LANE_CRASH_NOTICE, ++lane->counter);
    else
        sl_seal_encrypt_crash_notice(lane->seal, notice->frame, notice->frame_bytes);
}

/* Return the boot salt that this node currently puts in its frame headers. */
static inline uint64_t sl_lane_boot_salt(const struct sl_lane *lane, const struct sl_fast *fast)
{
    if (lane->seal == NULL)
        return fast->boot_salt;
    return fast->boot_salt ^
           sl_key_epoch_salt(lane->seal->node, sl_key_epoch_load(lane->seal->node));
}

/*
 * Return the hash that records in `blocks_sent` that a peer was sent a rumor block. It covers the
 * source address, so that an impersonator cannot keep the real peer from receiving the block.
 */
static inline uint64_t sl_lane_sent_block_hash(uint64_t peer_id, const struct sl_endpoint *from,
                                               uint64_t block_number)
{
    uint64_t address;
    memcpy(&address, from->ip + 8, sizeof(address));
    return sl_hash_mix(sl_hash_mix(peer_id, address), block_number);
}
