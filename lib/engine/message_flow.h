/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State of the sender of messages (lib/host/message.h). Engine thread only. */
#include "lib/base/rate_limiter.h"
#include "lib/gossip/node/core.h"
#include "lib/host/message.h"

__BEGIN_DECLS

/* Recipients with flow control at a time. With more, each gets too little to be overrun. */
#define SL_MESSAGE_FLOWS_MAX 32

/* The messages to one recipient. Offsets sum their costs (WIRE.md), from a random start. */
struct sl_message_flow {
    uint64_t member_id, generation;
    struct sl_endpoint to;
    uint32_t batch_bytes;
    uint64_t offset;           /* the end of the accepted messages */
    uint64_t requested_offset; /* where credit was last requested */
    uint64_t granted_offset;   /* the request that `max_offset` answers */
    uint64_t max_offset;
    uint64_t used_ns, requested_ns;
    uint64_t blocked_ns;                    /* since when the flow has had no credit, or 0 */
    uint64_t unanswered_ns;                 /* since when requests have had no reply, or 0 */
    struct sl_rate_limiter partial_limiter; /* for frames that are not full */
    /* Frames have the minimum size, because nothing repeats what a PMTU black hole drops. */
    uint8_t batch[SL_FRAME_BYTES_MIN - SL_HEADER_BYTES];
};

struct sl_messages {
    struct sl_timer timer;          /* sends the batches that are not full */
    struct sl_rate_limiter limiter; /* for message_bandwidth_limit */
    uint32_t flow_count;
    struct sl_message_flow *flows;
    /* Queries have their own limiter, so that they and the application cannot starve each other. */
    struct sl_rate_limiter query_limiter;
    struct sl_cpu_budget reply_budget; /* gives each requester about a quarter of that limiter */
    struct sl_queries *queries;        /* NULL without sl_queries_attach() */
};

__END_DECLS
