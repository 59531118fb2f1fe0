/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The sending end of a stream, which carries the segments of many logs to one peer. Frames are
 * numbered and acknowledged selectively, and the segments of a lost one are queued again, as in
 * QUIC (RFC 9002). Engine thread only.
 */
#include "lib/gossip/log/transmit.h"

__BEGIN_DECLS

/* Return the stream to a peer, or NULL if there is none. */
struct sl_stream *sl_stream_find(const struct sl_engine *e, uint32_t peer_slot);

/*
 * Find or add a stream, or return NULL if too many are busy. Streams that are not essential leave
 * half of the table to those that are.
 */
struct sl_stream *sl_stream_open(struct sl_engine *e, uint32_t peer_slot, bool is_essential);

static inline bool sl_stream_is_idle(const struct sl_stream *stream)
{
    return stream->queued.count == 0 && stream->in_flight.count == 0;
}

/* Keep testing a silent stream, because its peer is still being routed around. */
void sl_stream_keep_polling(struct sl_stream *stream);

/* Queue the segments in flight again, without waiting for their acknowledgment. */
void sl_stream_recall(struct sl_engine *e, struct sl_stream *stream);

/* Free a stream, and discard its segments. */
void sl_stream_close(struct sl_engine *e, struct sl_stream *stream);

void sl_stream_handle_ack(struct sl_engine *e, uint32_t peer_slot, uint32_t number,
                          const struct sl_stream_ack *ack);

/* Recover from losses and timeouts that are due, and update stream->state. */
void sl_stream_update(struct sl_engine *e, struct sl_stream *stream);

/* Send what the windows and the rate limit allow, and arm SL_LOG_TIMER_STREAMS. */
void sl_streams_send(struct sl_engine *e);

__END_DECLS
