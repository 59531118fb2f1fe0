/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Limits the entries that this node sends and receives, and the signatures that it verifies for
 * them. Every kind of transfer draws on the same limits, and a kind that may borrow further ahead
 * goes first when they are exhausted. Engine thread only.
 */
#include "lib/gossip/log/log.h"

__BEGIN_DECLS

/* How far a transfer may run ahead of the rate limit, in bursts of about 5 ms. */
enum sl_log_credit {
    SL_CREDIT_REQUEST = 1,     /* RX: below the server's, so that a lone pull is never refused */
    SL_CREDIT_EXTRA_REPLY = 3, /* TX: replies to a peer that has used its share */
    SL_CREDIT_TABLE = 3,       /* TX: tables that have used their share */
    SL_CREDIT_STREAM = 4,      /* TX */
    SL_CREDIT_REPLY = 5,       /* TX: replies within the peer's share */
    SL_CREDIT_INBOUND = 5,     /* RX: above the sender's, so that a lone stream never pauses */
    SL_CREDIT_MAX = 8,
};

/* Return the time that this many bytes take at the rate limit. */
uint64_t sl_log_cost_ns(struct sl_engine *e, uint64_t bytes);

/* Charge a frame with entries. */
void sl_log_charge(struct sl_engine *e, enum sl_log_direction direction, uint32_t bytes);

/* Return how long a transfer must wait for the rate limit, or 0. */
uint64_t sl_log_wait_ns(struct sl_engine *e, enum sl_log_direction direction,
                        enum sl_log_credit credit);

/* Like the two above, for tables. They always get half of the limit, and the rest if it is idle. */
void sl_log_charge_table(struct sl_engine *e, enum sl_log_direction direction, uint32_t bytes);
uint64_t sl_log_table_wait_ns(struct sl_engine *e, enum sl_log_direction direction);

/* Charge a frame that is not full, and return when the next one may be sent. */
void sl_log_charge_partial(struct sl_engine *e, struct sl_rate_limiter *limiter);
uint64_t sl_log_partial_ready_ns(struct sl_engine *e, const struct sl_rate_limiter *limiter);

/* Return how far RX is from SL_CREDIT_INBOUND (0) to SL_CREDIT_MAX (100). */
uint32_t sl_log_congestion_percent(struct sl_engine *e);

/* Return true if this node may send the peer a reply now. */
bool sl_log_may_serve(struct sl_engine *e, uint32_t peer_slot);

/* Charge bytes to the peer's share. What it gets beyond that share is spare capacity, and free. */
void sl_log_charge_peer(struct sl_engine *e, uint32_t peer_slot, uint32_t bytes);

/*
 * Time between a writer's signed entries. It is 4% more than each takes of a receiver's budget for
 * one writer, so that a receiver catches up after a delay.
 */
#define SL_SIGNED_INTERVAL_NS \
    (SL_COST_VERIFY_NS * SL_CPU_SENDER_PARTS * 104 / SL_CPU_PERCENT_MEMBERS)

/* Frames in flight per transfer with signing. Their verification must fit in a budget's burst. */
#define SL_SIGNED_FRAMES_MAX 6

/* Transfers pause at this reserve of a CPU budget, well before SL_VERIFY_RESERVE_NS. */
#define SL_VERIFY_PAUSE_RESERVE_NS (170 * SL_MILLISECOND_NS)

/* A budget that makes transfers pause does not regain this reserve in between. */
#define SL_VERIFY_BUSY_RESERVE_NS (185 * SL_MILLISECOND_NS)

/* Return true if a member's CPU budget has this reserve, or if signatures are not verified. */
bool sl_log_can_verify(struct sl_engine *e, uint64_t member_id, uint64_t reserve_ns);

/* Return how long the CPU budgets of a frame's sender and writers need to regain a reserve. */
uint64_t sl_log_verify_wait_ns(struct sl_engine *e, const struct sl_input *input, bool is_reply,
                               uint64_t reserve_ns);

/*
 * A sender pays for the verification of its frames. Move the cost of the entries that were new to
 * their writer, so that a relay pays only for forgeries and replays.
 */
void sl_log_charge_writer(struct sl_engine *e, const struct sl_input *input, bool is_reply,
                          uint64_t writer_id, uint32_t entry_count);

__END_DECLS
