/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/bfd/link.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "ports/os/clocks.h"
#include "ports/os/log.h"
#include "ports/os/plain_text.h"

#define READS_AT_ONCE 16 /* most reads before other sources of the loop have their turn */

/* ---- answers ---- */

bool sl_bfdd_link_has_room(const struct sl_bfdd_link *link)
{
    return link->out_end - link->out_at + (1 + SL_BFDD_FILLERS) * SL_BFDD_ANSWER_BYTES_MAX <=
           sizeof(link->out);
}

/* Where the next answer goes; there must be room. */
static uint8_t *answer_at(struct sl_bfdd_link *link)
{
    if (link->out_end + SL_BFDD_ANSWER_BYTES_MAX > sizeof(link->out)) {
        memmove(link->out, link->out + link->out_at, link->out_end - link->out_at);
        link->out_end -= link->out_at;
        link->out_at = 0;
    }
    return link->out + link->out_end;
}

static int write_out(struct sl_bfdd_link *link)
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

void sl_bfdd_link_tell(struct sl_bfdd_link *link, const struct sl_bfd_status *status)
{
    bool is_settled = status->state == SL_BFD_UP || status->state == SL_BFD_ADMIN_DOWN;
    if (!is_settled && sl_bfd_wanted_owes(link->wanted, status->discriminator))
        return;
    sl_bfd_wanted_told(link->wanted, status->discriminator);
    link->out_end += sl_bfdd_state_write(answer_at(link), link->version, status);
    link->source.events |= POLLOUT;
}

/* ---- requests ---- */

static const char *explain(int error)
{
    switch (error) {
    case -ENOSPC:
        return "there are too many";
    case -EADDRINUSE:
        return "another one has the same addresses; if that is in another VRF, keep one of them "
               "out of BFD, because bfdd does not say which is which";
    default:
        return strerror(-error);
    }
}

static void log_refused(struct sl_bfdd_link *link, const struct sl_bfd_config *config, int error)
{
    static const struct sl_log_event event = {.id = SL_LOG_ID_OTHER};
    struct sl_endpoint remote = sl_bfd_remote_endpoint(&config->path);
    sl_log_rate_line(link->refusals, sl_loop_now_ns(), SL_LOG_WARNING, &event,
                     "bfdd: cannot take its session with %s: %s", sl_endpoint_text(&remote).text,
                     explain(error));
}

/* bfdd considers a session that it hands over down until it receives another state. A session that
 * cannot be changed continues as it was. */
static void set_session(struct sl_bfdd_link *link, const struct sl_bfd_config *config)
{
    const struct sl_bfd_provider *judge = link->judge;
    struct sl_bfd_status status;
    uint32_t replaced;
    int error = sl_bfd_wanted_add(link->wanted, config, link, &replaced);
    if (error != 0) {
        judge->remove(judge->context, config->discriminator);
        log_refused(link, config, error);
        return;
    }
    sl_bfd_wanted_owe(link->wanted, config->discriminator, sl_loop_now_ns() + SL_BFD_DOWN_HELD_NS);
    link->handed_over++;
    error = judge->set(judge->context, config);
    if (replaced != 0) /* only now: the new session continues one with the same path */
        judge->remove(judge->context, replaced);
    if (error != 0 && error != -ENODEV && error != -EAFNOSUPPORT) /* see provider.h */
        log_refused(link, config, error);
    if (judge->status(judge->context, config->discriminator, &status))
        sl_bfdd_link_tell(link, &status);
}

/* bfdd frees room in its buffer only when it reads three messages at once. Without fillers the
 * buffer would be full after a hundred answers, and bfdd would close the link. */
static void write_fillers(struct sl_bfdd_link *link, uint8_t version)
{
    const struct sl_bfdd_message nobody_asked = {.version = version};
    for (int i = 0; i < SL_BFDD_FILLERS; i++)
        link->out_end +=
            sl_bfdd_echo_write(answer_at(link), &nobody_asked, sl_time_ns(CLOCK_REALTIME) / 1000);
}

/* bfdd blocks until the answer arrives, so unknown sessions get an answer, too. */
static void answer_counters(struct sl_bfdd_link *link, const struct sl_bfdd_message *message)
{
    uint32_t discriminator = sl_bfdd_counters_request_read(message);
    struct sl_bfd_status status;
    if (!link->judge->status(link->judge->context, discriminator, &status))
        status = (struct sl_bfd_status){.discriminator = discriminator};
    write_fillers(link, message->version);
    link->out_end += sl_bfdd_counters_write(answer_at(link), message, &status);
}

static int read_session(const struct sl_bfdd_message *message, struct sl_bfd_config *config)
{
    int error = sl_bfdd_session_read(message, config);
    if (error == -ENOTSUP)
        SL_LOG(SL_LOG_WARNING, "bfdd: cannot take its session: this node speaks no Seamless BFD");
    return error;
}

/* There must be room for an answer. */
static int act(struct sl_bfdd_link *link, const struct sl_bfdd_message *message)
{
    struct sl_bfd_config config;
    int error = 0;
    switch (message->type) {
    case SL_BFDD_SESSION_SET:
        error = read_session(message, &config);
        if (error == 0)
            set_session(link, &config);
        break;
    case SL_BFDD_SESSION_REMOVE:
        error = sl_bfdd_session_read(message, &config);
        if (error == 0) {
            sl_bfd_wanted_remove(link->wanted, config.discriminator);
            link->judge->remove(link->judge->context, config.discriminator);
        }
        break;
    case SL_BFDD_COUNTERS_REQUEST:
        answer_counters(link, message);
        break;
    case SL_BFDD_ECHO_REQUEST:
        link->out_end +=
            sl_bfdd_echo_write(answer_at(link), message, sl_time_ns(CLOCK_REALTIME) / 1000);
        break;
    default: /* a type of a later version */
        break;
    }
    return error == -EPROTO ? error : 0;
}

/* Stops while the output buffer is full: this node does not read while bfdd does not. */
static int act_on_all(struct sl_bfdd_link *link)
{
    struct sl_bfdd_message message;
    uint32_t at = 0;
    int length = 0, error = 0;
    while (error == 0 && sl_bfdd_link_has_room(link)) {
        length = sl_bfdd_message_read(link->in + at, link->in_bytes - at, &message);
        if (length <= 0)
            break;
        link->version = message.version;
        error = act(link, &message);
        at += (uint32_t)length;
    }
    link->in_bytes -= at;
    memmove(link->in, link->in + at, link->in_bytes);
    return length < 0 ? length : error;
}

/* Repeats when writing has made room for more answers, because no event may wake this link
 * again. */
static int act_and_write(struct sl_bfdd_link *link)
{
    int result;
    bool had_room;
    do {
        result = act_on_all(link);
        had_room = sl_bfdd_link_has_room(link);
        if (result == 0)
            result = write_out(link);
    } while (result == 0 && !had_room && sl_bfdd_link_has_room(link));
    return result;
}

/* Returns the number of bytes read, 0 if none are waiting, or -errno. */
static int read_in(struct sl_bfdd_link *link)
{
    size_t room = sizeof(link->in) - link->in_bytes;
    ssize_t got = -1;
    if (room == 0)
        return 0;
    do
        got = recv(link->source.fd, link->in + link->in_bytes, room, MSG_DONTWAIT);
    while (got < 0 && errno == EINTR);
    if (got < 0)
        return errno == EAGAIN ? 0 : -errno;
    link->in_bytes += (uint32_t)got;
    return got > 0 ? (int)got : -ECONNRESET;
}

int sl_bfdd_link_serve(struct sl_bfdd_link *link)
{
    int result = write_out(link);
    for (int i = 0; result == 0 && i < READS_AT_ONCE; i++) {
        int got = read_in(link);
        result = act_and_write(link);
        if (got < 0 && result != -EPROTO)
            result = got;
        if (got == 0)
            break;
    }
    return result;
}
