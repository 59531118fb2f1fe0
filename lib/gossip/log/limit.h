/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Limits what one member's requests and signatures may cost this node. Engine thread only. */
#include "lib/gossip/bulk/rate.h"
#include "lib/gossip/log/log.h"

__BEGIN_DECLS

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
