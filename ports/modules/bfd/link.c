/* SPDX-License-Identifier: BSD-3-Clause */
/* Message handling for one bfdd connection. */
#include "ports/modules/bfd/link.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "ports/os/clocks.h"
#include "ports/os/log.h"
#include "ports/os/plain_text.h"

#define READS_PER_POLL_MAX 16 /* maximum reads before yielding to other event sources */

/* ---- Output ---- */

bool sl_bfdd_link_can_send(const struct sl_bfdd_link *link)
{
    return link->out_end - link->out_at + (1 + SL_BFDD_FILLERS) * SL_BFDD_REPLY_BYTES_MAX <=
           sizeof(link->out);
}

/* Return the write position for the next message, compacting the buffer if necessary. */
static uint8_t *reserve_output(struct sl_bfdd_link *link)
{
    if (link->out_end + SL_BFDD_REPLY_BYTES_MAX > sizeof(link->out)) {
        memmove(link->out, link->out + link->out_at, link->out_end - link->out_at);
        link->out_end -= link->out_at;
        link->out_at = 0;
    }
    return link->out + link->out_end;
}

static int flush_output(struct sl_bfdd_link *link)
{
    while (link->out_at < link->out_end) {
        ssize_t sent = send(link->source.fd, link->out + link->out_at, link->out_end - link->out_at,
                            MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0 && errno == EINTR)
            continue;
        if (sent < 0 && errno != EAGAIN)
            return -errno;
        if (sent < 0)
            break;
        link->out_at += (uint32_t)sent;
    }
    bool can_read = link->in_bytes < sizeof(link->in), must_write = link->out_at < link->out_end;
    link->source.events = (short)((can_read ? POLLIN : 0) | (must_write ? POLLOUT : 0));
    return 0;
}

void sl_bfdd_link_send_state(struct sl_bfdd_link *link, const struct sl_bfd_status *status)
{
    bool is_settled = status->state == SL_BFD_UP || status->state == SL_BFD_ADMIN_DOWN;
    if (!is_settled && sl_bfd_registry_has_pending_report(link->wanted, status->discriminator))
        return;
    sl_bfd_registry_mark_reported(link->wanted, status->discriminator);
    link->out_end += sl_bfdd_state_write(reserve_output(link), link->version, status);
    link->source.events |= POLLOUT;
}

/* ---- Requests ---- */

static const char *describe_error(int error)
{
    switch (error) {
    case -ENOSPC:
        return "too many sessions";
    case -EADDRINUSE:
        return "another session has the same addresses, possibly on another interface or in "
               "another VRF; disable BFD for one of them";
    default:
        return strerror(-error);
    }
}

static void log_rejected_session(struct sl_bfdd_link *link, const struct sl_bfd_config *config,
                                 int error)
{
    static const struct sl_log_event event = {.id = SL_LOG_ID_OTHER};
    struct sl_endpoint remote = sl_bfd_remote_endpoint(&config->path);
    sl_log_rate_limited_line(link->refusals, sl_loop_now_ns(), SL_LOG_WARNING, &event,
                             "bfdd: rejected the session with %s: %s",
                             sl_endpoint_text(&remote).text, describe_error(error));
}

/*
 * Add or update a session and report its state, because bfdd considers it down until told
 * otherwise. If the session manager rejects an update, the session keeps its old settings.
 */
static void add_or_update_session(struct sl_bfdd_link *link, const struct sl_bfd_config *config)
{
    const struct sl_bfdd_ops *ops = link->ops;
    struct sl_bfd_status status;
    uint32_t replaced;
    int error = sl_bfd_registry_add(link->wanted, config, link, &replaced);
    if (error != 0) {
        ops->remove(ops->context, config->discriminator);
        log_rejected_session(link, config, error);
        return;
    }
    sl_bfd_registry_schedule_report(link->wanted, config->discriminator,
                                    sl_loop_now_ns() + SL_BFD_DOWN_REPORT_DELAY_NS);
    link->accepted_sessions++;
    error = ops->set(ops->context, config);
    /* Remove the displaced session only after set(), so that the new one can inherit its state. */
    if (replaced != 0)
        ops->remove(ops->context, replaced);
    /* The session manager raises an alarm for a session that no port can serve. */
    if (error != 0 && error != -ENODEV && error != -ENOTUNIQ && error != -EAFNOSUPPORT)
        log_rejected_session(link, config, error);
    if (ops->status(ops->context, config->discriminator, &status))
        sl_bfdd_link_send_state(link, &status);
}

/*
 * Queue dummy echo replies. bfdd reclaims input buffer space only when it reads three messages at
 * once, so without them it closes the connection after about 100 replies.
 */
static void write_filler_echo_replies(struct sl_bfdd_link *link, uint8_t version)
{
    const struct sl_bfdd_message dummy_request = {.version = version};
    for (int i = 0; i < SL_BFDD_FILLERS; i++)
        link->out_end += sl_bfdd_echo_write(reserve_output(link), &dummy_request,
                                            sl_time_ns(CLOCK_REALTIME) / 1000);
}

/* bfdd blocks until it gets a reply, so reply even for an unknown session. */
static void send_counters(struct sl_bfdd_link *link, const struct sl_bfdd_message *message)
{
    uint32_t discriminator = sl_bfdd_counters_request_read(message);
    struct sl_bfd_status status;
    if (!link->ops->status(link->ops->context, discriminator, &status))
        status = (struct sl_bfd_status){.discriminator = discriminator};
    write_filler_echo_replies(link, message->version);
    link->out_end += sl_bfdd_counters_write(reserve_output(link), message, &status);
}

static int read_session(const struct sl_bfdd_message *message, struct sl_bfd_config *config)
{
    int error = sl_bfdd_session_read(message, config);
    if (error == -ENOTSUP)
        SL_LOG(SL_LOG_WARNING, "bfdd: rejected a session: Seamless BFD is not supported");
    return error;
}

/* Handle one message from bfdd. The output buffer must have space for a reply. */
static int handle_message(struct sl_bfdd_link *link, const struct sl_bfdd_message *message)
{
    struct sl_bfd_config config;
    int error = 0;
    switch (message->type) {
    case SL_BFDD_SESSION_SET:
        error = read_session(message, &config);
        if (error == 0)
            add_or_update_session(link, &config);
        break;
    case SL_BFDD_SESSION_REMOVE:
        error = sl_bfdd_session_read(message, &config);
        if (error == 0) {
            sl_bfd_registry_remove(link->wanted, config.discriminator);
            link->ops->remove(link->ops->context, config.discriminator);
        }
        break;
    case SL_BFDD_COUNTERS_REQUEST:
        send_counters(link, message);
        break;
    case SL_BFDD_ECHO_REQUEST:
        link->out_end +=
            sl_bfdd_echo_write(reserve_output(link), message, sl_time_ns(CLOCK_REALTIME) / 1000);
        break;
    default: /* ignore other types, which a newer bfdd may send */
        break;
    }
    return error == -EPROTO ? error : 0;
}

/*
 * Handle the complete messages in the input buffer. Stop when the output buffer is full, which
 * applies backpressure to bfdd.
 */
static int handle_buffered_messages(struct sl_bfdd_link *link)
{
    struct sl_bfdd_message message;
    uint32_t at = 0;
    int length = 0, error = 0;
    while (error == 0 && sl_bfdd_link_can_send(link)) {
        length = sl_bfdd_message_read(link->in + at, link->in_bytes - at, &message);
        if (length <= 0)
            break;
        link->version = message.version;
        error = handle_message(link, &message);
        at += (uint32_t)length;
    }
    link->in_bytes -= at;
    memmove(link->in, link->in + at, link->in_bytes);
    return length < 0 ? length : error;
}

/*
 * Handle buffered messages and flush the replies. Repeat if the flush freed output space, because
 * buffered input triggers no further poll event.
 */
static int process_and_flush(struct sl_bfdd_link *link)
{
    int result;
    bool had_space;
    do {
        result = handle_buffered_messages(link);
        had_space = sl_bfdd_link_can_send(link);
        if (result == 0)
            result = flush_output(link);
    } while (result == 0 && !had_space && sl_bfdd_link_can_send(link));
    return result;
}

/*
 * Return the number of bytes read, 0 if there is no data or no buffer space, or -errno (-ECONNRESET
 * at end of file).
 */
static int read_input(struct sl_bfdd_link *link)
{
    size_t free_bytes = sizeof(link->in) - link->in_bytes;
    ssize_t got = -1;
    if (free_bytes == 0)
        return 0;
    do
        got = recv(link->source.fd, link->in + link->in_bytes, free_bytes, MSG_DONTWAIT);
    while (got < 0 && errno == EINTR);
    if (got < 0)
        return errno == EAGAIN ? 0 : -errno;
    link->in_bytes += (uint32_t)got;
    return got > 0 ? (int)got : -ECONNRESET;
}

int sl_bfdd_link_serve(struct sl_bfdd_link *link)
{
    int result = flush_output(link);
    for (int i = 0; result == 0 && i < READS_PER_POLL_MAX; i++) {
        int got = read_input(link);
        result = process_and_flush(link);
        if (got < 0 && result != -EPROTO)
            result = got;
        if (got == 0)
            break;
    }
    return result;
}
