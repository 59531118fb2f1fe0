/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The frames of a transfer that its receiver has not applied yet. A lost frame is sent again with
 * the same bytes, so the receiver can apply all of them in their original order. Losses are
 * detected as in RACK (RFC 8985): a frame is lost only if a later frame or report has arrived. A
 * timeout merely asks for a report, since the frames may be waiting in a queue. Frame numbers wrap
 * around. Not thread-safe.
 */
#include "lib/failover/tables/changed_ranges.h"
#include "lib/failover/tables/path.h"
#include "lib/wire/table_record.h"

__BEGIN_DECLS

enum sl_sent_state { SL_SENT_IN_FLIGHT, SL_SENT_LOST, SL_SENT_BUFFERED };

struct sl_sent_frame {
    uint64_t sent_ns;
    uint64_t order;     /* the path's number of transmissions up to its latest one */
    uint32_t oldest_ms; /* when the first change in it was made */
    uint16_t ops_bytes;
    uint8_t state; /* enum sl_sent_state */
    uint8_t is_resent;
};

/* The ring's memory, indexed by frame number modulo its size. */
struct sl_sent_frames {
    struct sl_sent_frame frames[SL_TRANSFER_FRAMES_MAX];
    uint8_t ops[SL_TRANSFER_FRAMES_MAX][SL_TABLE_DATA_BYTES_MAX];
    struct sl_changed_ranges ranges; /* those that the sweep or the merge scans */
};

struct sl_send_buffer {
    struct sl_sent_frames *ring;
    struct sl_table_path *path;
    uint32_t base, next; /* the first frame that is not applied, and the first that is not sent */
    uint32_t in_flight_count, lost_count;
    uint64_t delivered_order; /* the latest transmission that has arrived */
    uint64_t confirmed_ns;    /* when the latest report that has arrived was sent */

    uint64_t loss_ns;    /* when an overtaken frame counts as lost, or 0 */
    uint64_t timeout_ns; /* when to ask for a report, or UINT64_MAX after asking */
    uint32_t timeouts;   /* since a frame last arrived */
};

/* Forget the frames at the end of a transfer. */
void sl_send_buffer_reset(struct sl_send_buffer *buffer);

static inline struct sl_sent_frame *sl_send_buffer_frame(const struct sl_send_buffer *buffer,
                                                         uint32_t number)
{
    return &buffer->ring->frames[number % SL_TRANSFER_FRAMES_MAX];
}

static inline uint8_t *sl_send_buffer_ops(const struct sl_send_buffer *buffer, uint32_t number)
{
    return buffer->ring->ops[number % SL_TRANSFER_FRAMES_MAX];
}

static inline bool sl_send_buffer_is_empty(const struct sl_send_buffer *buffer)
{
    return buffer->base == buffer->next;
}

/* Return true if a timeout has asked for a report, and no frame has arrived since. */
static inline bool sl_send_buffer_has_timed_out(const struct sl_send_buffer *buffer)
{
    return buffer->in_flight_count > 0 && buffer->timeout_ns == UINT64_MAX;
}

/* Return true if the receiver holds a frame that it could apply, but has not. */
static inline bool sl_send_buffer_has_unapplied(const struct sl_send_buffer *buffer)
{
    return !sl_send_buffer_is_empty(buffer) &&
           sl_send_buffer_frame(buffer, buffer->base)->state == SL_SENT_BUFFERED;
}

/* Return true if a lost frame waits, or the receiver has room for a new one. */
bool sl_send_buffer_may_send(const struct sl_send_buffer *buffer);

/* Return the number of the first lost frame, or else that of the next new one. */
uint32_t sl_send_buffer_pick(const struct sl_send_buffer *buffer);

/* Record the transmission of the picked frame. A new one must have its other fields set. */
void sl_send_buffer_record_sent(struct sl_send_buffer *buffer, const struct sl_config *config,
                                uint32_t number, uint64_t now_ns);

/*
 * Process the receiver's report, which confirms this node's report of `confirmed_ns`. Return false
 * if the transfer must end, because the report acknowledges frames that were never sent, or
 * retracts an acknowledgment.
 */
bool sl_send_buffer_handle_report(struct sl_send_buffer *buffer, const struct sl_config *config,
                                  const struct sl_table_report *report, uint64_t confirmed_ns,
                                  uint64_t now_ns);

/* Count all frames in flight as lost, so that they leave the window to the other transfers. */
void sl_send_buffer_abandon_flight(struct sl_send_buffer *buffer);

/* Mark the frames that count as lost by now. */
void sl_send_buffer_detect_losses(struct sl_send_buffer *buffer, uint64_t now_ns);

/* Return true once per timeout. The caller must then send reports until one is confirmed. */
bool sl_send_buffer_handle_timeout(struct sl_send_buffer *buffer, uint64_t now_ns);

/* Return when to call the two functions above, or UINT64_MAX. */
uint64_t sl_send_buffer_deadline_ns(const struct sl_send_buffer *buffer);

__END_DECLS
