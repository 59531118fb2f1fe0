/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/member/replay.h"

#include "lib/base/macros.h"
#include "lib/gossip/member/member_state.h"
#include "lib/host/clock_skew.h"

#define WINDOW_FRAMES 64 /* bits in sl_message_window.delivered */

/* The longest time for which one timestamp can be current. */
#define TIMESTAMP_LIFETIME_NS ((2 * SL_TIMESTAMP_TOLERANCE_S + 1) * SL_SECOND_NS)

static bool is_near_clock(const struct sl_engine *e, uint32_t timestamp_s, uint32_t tolerance_s)
{
    return timestamp_s - (sl_engine_timestamp_s(e) - tolerance_s) <= 2 * tolerance_s;
}

/* Gossip carries its send time, and sync frames the start time of their session. */
bool sl_replay_has_current_timestamp(const struct sl_engine *e, const struct sl_input *input)
{
    switch (input->header.type) {
    case SL_FRAME_GOSSIP:
    case SL_FRAME_PULL:
        return is_near_clock(e, input->header.probe, SL_TIMESTAMP_TOLERANCE_S);
    case SL_FRAME_SYNC_REQUEST:
    case SL_FRAME_SYNC:
    case SL_FRAME_STATE_REQUEST:
    case SL_FRAME_STATE:
        return is_near_clock(e, (uint32_t)(input->body.sync.salt >> 32), SL_TIMESTAMP_TOLERANCE_S);
    default:
        return false;
    }
}

/* Return the sender's window, or else the least recently used one. */
static struct sl_message_window *find_window(struct sl_message_windows *windows, uint64_t id)
{
    struct sl_message_window *oldest = &windows->all[id % SL_MESSAGE_WINDOWS];
    for (uint32_t i = 0; i < SL_MESSAGE_WINDOWS; i++) {
        struct sl_message_window *window = &windows->all[(id + i) % SL_MESSAGE_WINDOWS];
        if (window->sender_id == id)
            return window;
        if (window->delivered_ns < oldest->delivered_ns)
            oldest = window;
    }
    return oldest;
}

/* A sliding window as in RFC 4303, section 3.4.3. Return false for a seen or too old counter. */
static bool mark_delivered(struct sl_message_window *window, const struct sl_header *header)
{
    if (header->counter > window->counter) {
        const uint64_t shift = header->counter - window->counter;
        window->delivered = shift < WINDOW_FRAMES ? window->delivered << shift : 0;
        window->counter = header->counter;
        window->boot_salt = header->boot_salt;
    }
    const uint64_t age = window->counter - header->counter;
    if (age >= WINDOW_FRAMES || (window->delivered >> age & 1) != 0)
        return false;
    window->delivered |= 1ull << age;
    return true;
}

/* A new key epoch has lower counters if the previous one was far in the future, or forged. */
static bool has_sender_reset_counter(const struct sl_engine *e,
                                     const struct sl_message_window *window,
                                     const struct sl_input *input)
{
    return input->header.counter < window->counter &&
           input->header.boot_salt != window->boot_salt &&
           e->now_ns - window->delivered_ns > TIMESTAMP_LIFETIME_NS &&
           sl_replay_has_current_timestamp(e, input);
}

bool sl_replay_admit_message(struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_header *header = &input->header;
    struct sl_message_windows *windows = &e->member->message_windows;
    /* A single worker has rejected duplicates already, and tolerates more reordering. */
    if (e->lane_count <= 1 || header->suite == 0)
        return true;
    struct sl_message_window *window = find_window(windows, header->sender_id);
    if (window->sender_id != header->sender_id) {
        /* This sender's window may have been evicted. Tolerate any skew that raises no alarm. */
        if (windows->has_evicted && !is_near_clock(e, header->probe, SL_CLOCK_SKEW_ALARM_S))
            return false;
        windows->has_evicted |= window->sender_id != 0;
        *window = (struct sl_message_window){.sender_id = header->sender_id};
    } else if (has_sender_reset_counter(e, window, input)) {
        *window = (struct sl_message_window){.sender_id = header->sender_id};
    }
    if (!mark_delivered(window, header))
        return false;
    window->delivered_ns = e->now_ns;
    return true;
}
