/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The rate limit of bulk transfers, which change logs and tables share. A kind of transfer that may
 * borrow further ahead goes first when the limit is exhausted. Engine thread only.
 */
#include "lib/gossip/node/core.h"

__BEGIN_DECLS

/* How far a transfer may run ahead of the rate limit, in bursts of about 5 ms. */
enum sl_bulk_credit {
    SL_CREDIT_REQUEST = 1,     /* RX: below the server's, so that a lone pull is never refused */
    SL_CREDIT_EXTRA_REPLY = 3, /* TX: replies to a peer that has used its share */
    SL_CREDIT_TABLE = 3,       /* TX: tables that have used their share */
    SL_CREDIT_STREAM = 4,      /* TX */
    SL_CREDIT_REPLY = 5,       /* TX: replies within the peer's share */
    SL_CREDIT_INBOUND = 5,     /* RX: above the sender's, so that a lone stream never pauses */
    SL_CREDIT_MAX = 8,
};

/* Return the time that this many bytes take at the rate limit. */
uint64_t sl_bulk_cost_ns(struct sl_engine *e, uint64_t bytes);

/* Charge a frame with entries. */
void sl_bulk_charge(struct sl_engine *e, enum sl_bulk_direction direction, uint32_t bytes);

/* Return how long a transfer must wait for the rate limit, or 0. */
uint64_t sl_bulk_wait_ns(struct sl_engine *e, enum sl_bulk_direction direction,
                         enum sl_bulk_credit credit);

/* Like the two above, for tables. They always get half of the limit, and the rest if it is idle. */
void sl_bulk_charge_table(struct sl_engine *e, enum sl_bulk_direction direction, uint32_t bytes);
uint64_t sl_bulk_table_wait_ns(struct sl_engine *e, enum sl_bulk_direction direction);

/* Charge a table's report, which never waits. Reports count up to a quarter of the limit. */
void sl_bulk_charge_report(struct sl_engine *e, uint32_t bytes);

/* Charge a frame that is not full, and return when the next one may be sent. */
void sl_bulk_charge_partial(struct sl_engine *e, struct sl_rate_limiter *limiter);
uint64_t sl_bulk_partial_ready_ns(struct sl_engine *e, const struct sl_rate_limiter *limiter);

/* Return how far RX is from SL_CREDIT_INBOUND (0) to SL_CREDIT_MAX (100). */
uint32_t sl_bulk_congestion_percent(struct sl_engine *e);

__END_DECLS
