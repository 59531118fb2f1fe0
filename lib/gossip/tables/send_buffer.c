/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/tables/send_buffer.h"

#include "lib/base/assert.h"

#define INITIAL_WINDOW_FRAMES 4
/* The window may exceed SL_WINDOW_FRAMES_MAX by what the path holds at this interval: 75 MB/s. */
#define FRAME_INTERVAL_NS     (16 * SL_MICROSECOND_NS)
/*
 * A round trip may lose one frame and 1/N of the others without shrinking the window, as in BBRv2.
 * Otherwise, random loss on a long path would make the owner refuse writes.
 */
#define TOLERATED_LOSS_SHARE  32
/* The highest RTT, which tells reordering from loss, fades by 1/N per round trip. */
#define HIGH_RTT_DECAY        16
/* The timeout doubles this many times. A sender stops anyway once its receiver falls silent. */
#define BACKOFF_SHIFT_MAX     3

void sl_send_buffer_reset(struct sl_send_buffer *buffer)
{
    const bool is_first = buffer->window.frames == 0;
    *buffer = (struct sl_send_buffer){
        .ring = buffer->ring,
        .window = is_first ? sl_window_initial(INITIAL_WINDOW_FRAMES) : buffer->window,
    };
    if (is_first)
        buffer->window.threshold = SL_TRANSFER_FRAMES_MAX;
}

/* ---- Sending ---- */

bool sl_send_buffer_may_send(const struct sl_send_buffer *buffer)
{
    if (buffer->in_flight_count >= buffer->window.frames)
        return false;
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
    buffer->timeout_ns = now_ns + sl_window_timeout_ns(&buffer->window, config,
                                                       SL_MIN(buffer->timeouts, BACKOFF_SHIFT_MAX));
}

void sl_send_buffer_record_sent(struct sl_send_buffer *buffer, const struct sl_config *config,
                                uint32_t number, uint64_t now_ns)
{
    struct sl_sent_frame *frame = sl_send_buffer_frame(buffer, number);
    frame->is_resent = number != buffer->next;
    frame->state = SL_SENT_IN_FLIGHT;
    frame->sent_ns = now_ns;
    frame->order = ++buffer->order;
    if (frame->is_resent)
        buffer->lost_count--;
    else
        buffer->next++;
    if (buffer->in_flight_count++ == 0 || buffer->timeout_ns == UINT64_MAX)
        arm_timeout(buffer, config, now_ns);
    buffer->is_full |= buffer->in_flight_count >= buffer->window.frames;
}

/* ---- Losses ---- */

static void mark_lost(struct sl_send_buffer *buffer, struct sl_sent_frame *frame)
{
    frame->state = SL_SENT_LOST;
    buffer->in_flight_count--;
    buffer->lost_count++;
    buffer->round_lost_count++;
}

static bool is_overtaken(const struct sl_send_buffer *buffer, const struct sl_sent_frame *frame)
{
    return frame->order <= buffer->delivered_order || frame->sent_ns < buffer->confirmed_ns;
}

/* New frames are sent in order, so the search ends at the first that nothing has overtaken. */
static void detect_overtaken(struct sl_send_buffer *buffer, uint64_t now_ns)
{
    const uint64_t delay_ns = SL_MAX(buffer->window.rtt_ns, buffer->high_rtt_ns) * 5 / 4;
    buffer->loss_ns = 0;
    for (uint32_t number = buffer->base; number != buffer->next; number++) {
        struct sl_sent_frame *frame = sl_send_buffer_frame(buffer, number);
        if (!is_overtaken(buffer, frame) && !frame->is_resent)
            return;
        if (frame->state != SL_SENT_IN_FLIGHT || !is_overtaken(buffer, frame))
            continue;
        if (now_ns >= frame->sent_ns + delay_ns)
            mark_lost(buffer, frame);
        else if (buffer->loss_ns == 0 || frame->sent_ns + delay_ns < buffer->loss_ns)
            buffer->loss_ns = frame->sent_ns + delay_ns;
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
        sl_window_record_loss(&buffer->window);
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
    --*(frame->state == SL_SENT_LOST ? &buffer->lost_count : &buffer->in_flight_count);
    frame->state = SL_SENT_BUFFERED;
    if (!frame->is_resent)
        buffer->high_rtt_ns = SL_MAX(buffer->high_rtt_ns, now_ns - frame->sent_ns);
    if (*latest == NULL || frame->order > (*latest)->order)
        *latest = frame;
}

static void end_round_trip(struct sl_send_buffer *buffer, const struct sl_config *config)
{
    struct sl_window *window = &buffer->window;
    const uint64_t max_frames = SL_WINDOW_FRAMES_MAX + window->min_rtt_ns / FRAME_INTERVAL_NS;
    const uint64_t sent_count = buffer->order - buffer->round_order;
    const bool is_lossy = buffer->round_lost_count > 1 + sent_count / TOLERATED_LOSS_SHARE;
    window->max_frames = (uint16_t)SL_MIN(max_frames, SL_TRANSFER_FRAMES_MAX);
    if (is_lossy)
        sl_window_record_loss(window);
    else
        sl_window_record_round_trip(window, config, buffer->round_rtt_ns, buffer->was_full);
    buffer->round_order = buffer->order;
    buffer->midway_order = buffer->order - buffer->in_flight_count / 2;
    buffer->high_rtt_ns -= buffer->high_rtt_ns / HIGH_RTT_DECAY;
    buffer->round_rtt_ns = 0;
    buffer->round_lost_count = 0;
    buffer->was_full = buffer->is_full;
    buffer->is_full = false;
}

/*
 * If a path suddenly slows down, halving a large window would take many round trips, each as long
 * as the queue. Slow start begins again instead, as after a timeout in RFC 5681.
 */
static void restart_if_overloaded(struct sl_send_buffer *buffer, const struct sl_config *config,
                                  uint64_t rtt_ns)
{
    struct sl_window *window = &buffer->window;
    if (window->frames <= INITIAL_WINDOW_FRAMES ||
        rtt_ns <= 2 * window->min_rtt_ns + config->probe_try_interval_ns)
        return;
    sl_window_record_loss(window);
    window->frames = SL_MIN(window->frames, INITIAL_WINDOW_FRAMES);
    buffer->round_order = buffer->midway_order = buffer->order;
    buffer->round_rtt_ns = 0;
}

/*
 * Jitter raises only some samples, so a round trip takes the lowest. It ignores the first half,
 * which passed before the window had built its queue.
 */
static void sample_round_trip(struct sl_send_buffer *buffer, const struct sl_config *config,
                              const struct sl_sent_frame *frame, uint64_t now_ns)
{
    /* The RTT of a frame that was sent twice is ambiguous (Karn's algorithm). */
    if (frame->is_resent)
        return;
    const uint64_t rtt_ns = now_ns - frame->sent_ns;
    sl_window_record_delay(&buffer->window, rtt_ns);
    restart_if_overloaded(buffer, config, rtt_ns);
    if (frame->order <= buffer->midway_order)
        return;
    if (buffer->round_rtt_ns == 0 || rtt_ns < buffer->round_rtt_ns)
        buffer->round_rtt_ns = rtt_ns;
    if (frame->order > buffer->round_order)
        end_round_trip(buffer, config);
}

/* A receiver never discards a frame, so an earlier report was false. Nothing would resend it. */
static bool retracts_first_frame(const struct sl_send_buffer *buffer,
                                 const struct sl_table_report *report)
{
    return !sl_send_buffer_is_empty(buffer) &&
           sl_send_buffer_frame(buffer, buffer->base)->state == SL_SENT_BUFFERED &&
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
        sample_round_trip(buffer, config, latest, now_ns);
        buffer->delivered_order = SL_MAX(buffer->delivered_order, latest->order);
        buffer->timeouts = 0;
        arm_timeout(buffer, config, now_ns);
    }
    buffer->confirmed_ns = confirmed_ns;
    detect_overtaken(buffer, now_ns);
    return true;
}
