/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/send_buffer.h"

#include "lib/base/assert.h"

/* The timeout doubles this many times. A sender stops anyway once its receiver falls silent. */
#define BACKOFF_SHIFT_MAX 3

void sl_send_buffer_reset(struct sl_send_buffer *buffer)
{
    buffer->path->in_flight_count -= buffer->in_flight_count;
    *buffer = (struct sl_send_buffer){.ring = buffer->ring, .path = buffer->path};
}

/* ---- Sending ---- */

bool sl_send_buffer_may_send(const struct sl_send_buffer *buffer)
{
    return buffer->lost_count > 0 || buffer->next - buffer->base < SL_TRANSFER_FRAMES_MAX;
}

/* Return the first frame in a state. There must be one. */
static uint32_t find_first(const struct sl_send_buffer *buffer, enum sl_sent_state state)
{
    uint32_t number = buffer->base;
    while (sl_send_buffer_frame(buffer, number)->state != state)
        SL_ASSERT(++number != buffer->next);
    return number;
}

uint32_t sl_send_buffer_pick(const struct sl_send_buffer *buffer)
{
    return buffer->lost_count > 0 ? find_first(buffer, SL_SENT_LOST) : buffer->next;
}

static void arm_timeout(struct sl_send_buffer *buffer, const struct sl_config *config,
                        uint64_t now_ns)
{
    buffer->timeout_ns = now_ns + sl_window_timeout_ns(&buffer->path->window, config,
                                                       SL_MIN(buffer->timeouts, BACKOFF_SHIFT_MAX));
}

void sl_send_buffer_record_sent(struct sl_send_buffer *buffer, const struct sl_config *config,
                                uint32_t number, uint64_t now_ns)
{
    struct sl_sent_frame *frame = sl_send_buffer_frame(buffer, number);
    frame->is_resent = number != buffer->next;
    frame->state = SL_SENT_IN_FLIGHT;
    frame->sent_ns = now_ns;
    frame->order = sl_table_path_record_sent(buffer->path, now_ns);
    if (frame->is_resent)
        buffer->lost_count--;
    else
        buffer->next++;
    if (buffer->in_flight_count++ == 0 || buffer->timeout_ns == UINT64_MAX)
        arm_timeout(buffer, config, now_ns);
}

/* ---- Losses ---- */

static void mark_lost(struct sl_send_buffer *buffer, struct sl_sent_frame *frame)
{
    frame->state = SL_SENT_LOST;
    buffer->in_flight_count--;
    buffer->path->in_flight_count--;
    buffer->lost_count++;
}

void sl_send_buffer_abandon_flight(struct sl_send_buffer *buffer)
{
    for (uint32_t number = buffer->base; buffer->in_flight_count > 0; number++) {
        struct sl_sent_frame *frame = sl_send_buffer_frame(buffer, number);
        if (frame->state == SL_SENT_IN_FLIGHT)
            mark_lost(buffer, frame);
    }
}

static bool is_overtaken(const struct sl_send_buffer *buffer, const struct sl_sent_frame *frame)
{
    return frame->order <= buffer->delivered_order || frame->sent_ns < buffer->confirmed_ns;
}

/* New frames are sent in order, so the search ends at the first that nothing has overtaken. */
static void detect_overtaken(struct sl_send_buffer *buffer, uint64_t now_ns)
{
    const uint64_t delay_ns = sl_table_path_loss_delay_ns(buffer->path);
    buffer->loss_ns = 0;
    for (uint32_t number = buffer->base; number != buffer->next; number++) {
        struct sl_sent_frame *frame = sl_send_buffer_frame(buffer, number);
        if (!is_overtaken(buffer, frame) && !frame->is_resent)
            return;
        if (frame->state != SL_SENT_IN_FLIGHT || !is_overtaken(buffer, frame))
            continue;
        if (now_ns >= frame->sent_ns + delay_ns) {
            mark_lost(buffer, frame);
            buffer->path->round_lost_count++;
        } else if (buffer->loss_ns == 0 || frame->sent_ns + delay_ns < buffer->loss_ns) {
            buffer->loss_ns = frame->sent_ns + delay_ns;
        }
    }
}

void sl_send_buffer_detect_losses(struct sl_send_buffer *buffer, uint64_t now_ns)
{
    if (buffer->loss_ns != 0 && now_ns >= buffer->loss_ns)
        detect_overtaken(buffer, now_ns);
}

bool sl_send_buffer_handle_timeout(struct sl_send_buffer *buffer, uint64_t now_ns)
{
    if (buffer->in_flight_count == 0 || now_ns < buffer->timeout_ns)
        return false;
    /* An outage causes one timeout. More mean that reports pass, but no frames. */
    if (++buffer->timeouts > 1)
        sl_window_record_loss(&buffer->path->window);
    buffer->timeout_ns = UINT64_MAX;
    return true;
}

uint64_t sl_send_buffer_deadline_ns(const struct sl_send_buffer *buffer)
{
    if (buffer->in_flight_count == 0)
        return UINT64_MAX;
    return buffer->loss_ns != 0 ? SL_MIN(buffer->loss_ns, buffer->timeout_ns) : buffer->timeout_ns;
}

/* ---- Acknowledgments ---- */

/* Record that a frame has arrived, and keep track of the one that was sent last. */
static void mark_delivered(struct sl_send_buffer *buffer, uint32_t number, uint64_t now_ns,
                           const struct sl_sent_frame **latest)
{
    struct sl_sent_frame *frame = sl_send_buffer_frame(buffer, number);
    if (frame->state == SL_SENT_BUFFERED)
        return;
    if (frame->state == SL_SENT_LOST) {
        buffer->lost_count--;
    } else {
        buffer->in_flight_count--;
        buffer->path->in_flight_count--;
    }
    frame->state = SL_SENT_BUFFERED;
    if (!frame->is_resent)
        buffer->path->high_rtt_ns = SL_MAX(buffer->path->high_rtt_ns, now_ns - frame->sent_ns);
    if (*latest == NULL || frame->order > (*latest)->order)
        *latest = frame;
}

/*
 * The RTT of a frame that was sent twice may be too low, so it must not pass for the path's own.
 * Ignoring it (Karn's algorithm) would keep the window from growing until all losses are repaired.
 */
static void sample_rtt(struct sl_table_path *path, const struct sl_config *config,
                       const struct sl_sent_frame *frame, uint64_t now_ns)
{
    const uint64_t least_ns = frame->is_resent ? path->window.min_rtt_ns : 1;
    if (least_ns != 0)
        sl_table_path_record_sample(path, config, frame->order,
                                    SL_MAX(now_ns - frame->sent_ns, least_ns));
}

/* A receiver never discards a frame, so an earlier report was false. Nothing would resend it. */
static bool retracts_first_frame(const struct sl_send_buffer *buffer,
                                 const struct sl_table_report *report)
{
    return sl_send_buffer_has_unapplied(buffer) &&
           (report->buffered_bytes == 0 || !(report->buffered[0] & 1));
}

bool sl_send_buffer_handle_report(struct sl_send_buffer *buffer, const struct sl_config *config,
                                  const struct sl_table_report *report, uint64_t confirmed_ns,
                                  uint64_t now_ns)
{
    if (report->next_frame - buffer->base > buffer->next - buffer->base)
        return false;
    const struct sl_sent_frame *latest = NULL;
    for (; buffer->base != report->next_frame; buffer->base++)
        mark_delivered(buffer, buffer->base, now_ns, &latest);
    if (retracts_first_frame(buffer, report))
        return false;
    for (uint32_t i = 0; i < SL_MIN(8 * report->buffered_bytes, buffer->next - buffer->base); i++) {
        if (report->buffered[i / 8] >> i % 8 & 1)
            mark_delivered(buffer, buffer->base + i, now_ns, &latest);
    }
    if (latest != NULL) {
        sample_rtt(buffer->path, config, latest, now_ns);
        buffer->delivered_order = SL_MAX(buffer->delivered_order, latest->order);
        buffer->timeouts = 0;
        buffer->path->progress_ns = now_ns;
        arm_timeout(buffer, config, now_ns);
    }
    buffer->confirmed_ns = confirmed_ns;
    detect_overtaken(buffer, now_ns);
    return true;
}
