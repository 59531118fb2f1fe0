/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/connection.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/web/head.h"
#include "ports/web/host.h"

#define ERROR_TYPE "application/json"
#define RETRY      "retry: 1000\n\n" /* a browser reconnects after 1,000 ms */

static void enter(struct sl_http_connection *c, enum sl_http_state state, short events,
                  uint64_t patience_ns)
{
    c->state = state;
    c->since_ns = sl_loop_now_ns();
    c->source.events = events;
    c->source.due_ns = patience_ns != UINT64_MAX ? c->since_ns + patience_ns : UINT64_MAX;
}

static void put_head(struct sl_http_connection *c, int status, const char *type, const char *policy,
                     uint64_t bytes)
{
    struct sl_http_head head = {.status = status,
                                .type = type,
                                .policy = policy,
                                .bytes = bytes,
                                .keeps_open = c->request.keeps_open};
    c->out_at = 0;
    c->out_bytes = sl_http_head_write(c->out, sizeof(c->out), &head);
}

/* ---- out ---- */

static bool has_file(const struct sl_http_connection *c)
{
    return c->answer != NULL && c->answer->bytes > 0 && !c->request.is_head;
}

/* False: the client has gone. *is_done: all has been sent. */
static bool flush(struct sl_http_connection *c, bool *is_done)
{
    ssize_t sent = send(c->source.fd, c->out + c->out_at, c->out_bytes - c->out_at,
                        MSG_NOSIGNAL | (has_file(c) ? MSG_MORE : 0));
    if (sent > 0)
        c->out_at += (size_t)sent;
    *is_done = c->out_at == c->out_bytes;
    return sent >= 0 || errno == EAGAIN || errno == EINTR;
}

static bool send_file(struct sl_http_connection *c, bool *is_done)
{
    off_t at = (off_t)c->answer_at;
    ssize_t sent = sendfile(c->source.fd, c->answer->fd, &at, c->answer->bytes - c->answer_at);
    if (sent > 0)
        c->answer_at += (uint64_t)sent;
    *is_done = c->answer_at == c->answer->bytes;
    return sent >= 0 || errno == EAGAIN || errno == EINTR;
}

static void leave(struct sl_http_connection *c)
{
    struct sl_http_answer *answer = c->answer;
    c->answer = NULL;
    if (answer != NULL)
        sl_http_answer_leave(answer);
    if (c->is_follower)
        sl_http_follow_leave(&c->site->follow);
    c->is_follower = false;
}

static bool send_answer(struct sl_http_connection *c)
{
    bool is_done;
    if (!flush(c, &is_done))
        return false;
    if (is_done && has_file(c) && !send_file(c, &is_done))
        return false;
    if (!is_done)
        return true;
    leave(c);
    if (c->request.keeps_open)
        enter(c, SL_HTTP_READING, POLLIN, SL_HTTP_IDLE_NS);
    else
        enter(c, SL_HTTP_ENDING, POLLIN, SL_HTTP_ENDING_NS);
    return c->request.keeps_open || shutdown(c->source.fd, SHUT_WR) == 0;
}

static bool begin_sending(struct sl_http_connection *c)
{
    enter(c, SL_HTTP_SENDING, POLLOUT, SL_HTTP_UNREAD_NS);
    return send_answer(c);
}

static void put_body(struct sl_http_connection *c, const char *body, size_t bytes)
{
    if (c->request.is_head)
        return;
    memcpy(c->out + c->out_bytes, body, bytes);
    c->out_bytes += bytes;
}

/* An error that needs no reader. */
static bool refuse(struct sl_http_connection *c, int status)
{
    char body[256];
    size_t bytes = sl_http_error_write(body, sizeof(body), status);
    put_head(c, status, ERROR_TYPE, SL_HTTP_POLICY, bytes);
    put_body(c, body, bytes);
    return begin_sending(c);
}

static bool send_events(struct sl_http_connection *c)
{
    bool is_done, is_lost;
    const struct sl_http_event *event;
    if (!flush(c, &is_done))
        return false;
    while (is_done && (event = sl_http_follow_event(&c->site->follow, &c->cursor, &is_lost))) {
        ssize_t sent =
            send(c->source.fd, event->text + c->event_at, event->bytes - c->event_at, MSG_NOSIGNAL);
        if (sent < 0 && errno != EAGAIN && errno != EINTR)
            return false;
        c->event_at += sent > 0 ? (size_t)sent : 0;
        is_done = c->event_at == event->bytes;
        if (is_done) {
            c->event_at = 0;
            c->cursor.number++;
        }
    }
    c->source.events = is_done ? POLLIN : POLLIN | POLLOUT;
    return !is_done || !is_lost;
}

/* ---- answers and events ---- */

static bool take_answer(struct sl_http_connection *c)
{
    const struct sl_http_answer *a = c->answer;
    bool is_good = a->status == 200;
    if (a->status == 0)
        return false;
    if (!is_good && a->bytes == 0) {
        leave(c);
        return refuse(c, 500);
    }
    put_head(c, a->status, is_good ? a->resource->type : ERROR_TYPE,
             is_good ? a->resource->policy : SL_HTTP_POLICY, a->bytes);
    return begin_sending(c);
}

/* Sends the reader's error, which says why the daemon's events cannot be followed. */
static bool take_reason(struct sl_http_connection *c, int status, int error_fd)
{
    char reason[SL_HTTP_OUT_BYTES / 2];
    ssize_t bytes = pread(error_fd, reason, sizeof(reason), 0);
    leave(c);
    if (bytes <= 0)
        return refuse(c, 500);
    put_head(c, status, ERROR_TYPE, SL_HTTP_POLICY, (uint64_t)bytes);
    put_body(c, reason, (size_t)bytes);
    return begin_sending(c);
}

static bool take_news(struct sl_http_connection *c, int status, int error_fd)
{
    if (error_fd >= 0)
        return c->state == SL_HTTP_WAITING && take_reason(c, status, error_fd);
    if (c->state == SL_HTTP_WAITING && c->site->follow.is_connected) {
        c->request.keeps_open = false;
        put_head(c, 200, "text/event-stream", SL_HTTP_POLICY, SL_HTTP_ENDLESS);
        if (c->request.is_head)
            return begin_sending(c);
        put_body(c, RETRY, strlen(RETRY));
        enter(c, SL_HTTP_FOLLOWING, POLLIN, SL_HTTP_BEAT_NS);
    }
    return c->state != SL_HTTP_FOLLOWING || send_events(c);
}

/* ---- in ---- */

static bool answer(struct sl_http_connection *c)
{
    const struct sl_http_resource *resource = sl_http_resource_find(&c->request);
    if (c->site->names != NULL && c->request.has_host &&
        !sl_http_host_is_known(c->request.host, c->site->names))
        return refuse(c, 403);
    if (resource == NULL)
        return refuse(c, 404);
    enter(c, SL_HTTP_WAITING, 0, UINT64_MAX);
    if (resource->is_endless) {
        c->is_follower = sl_http_follow_join(&c->site->follow, resource) == 0;
        if (!c->is_follower)
            return refuse(c, 503);
        c->cursor = sl_http_follow_from(&c->site->follow, c->request.last_event_id);
        return take_news(c, 0, -1);
    }
    c->answer = sl_http_answers_get(&c->site->answers, resource);
    c->answer_at = 0;
    if (c->answer == NULL)
        return refuse(c, 503);
    return c->answer->status == 0 || take_answer(c);
}

/* Answers the requests that have come, until one has to wait. */
static bool take_requests(struct sl_http_connection *c)
{
    while (c->state == SL_HTTP_READING) {
        int used = sl_http_request_parse(&c->request, c->in, c->in_bytes);
        if (used == 0)
            return true;
        if (used < 0) {
            c->request.keeps_open = false;
            return refuse(c, -used);
        }
        c->in_bytes -= (size_t)used;
        memmove(c->in, c->in + used, c->in_bytes);
        if (!answer(c))
            return false;
    }
    return true;
}

static bool receive(struct sl_http_connection *c)
{
    ssize_t got = recv(c->source.fd, c->in + c->in_bytes, sizeof(c->in) - c->in_bytes, 0);
    if (got < 0)
        return errno == EAGAIN || errno == EINTR;
    if (got == 0)
        return false;
    if (c->in_bytes == 0)
        enter(c, SL_HTTP_READING, POLLIN, SL_HTTP_HEAD_NS);
    c->in_bytes += (size_t)got;
    return true;
}

/* Drains the input, because the kernel otherwise resets the connection, and the client may lose its
 * answer (RFC 9112, 9.6). */
static bool end(struct sl_http_connection *c)
{
    ssize_t got = recv(c->source.fd, c->in, sizeof(c->in), 0);
    return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

/* Input from a client that follows events is discarded. */
static bool follow(struct sl_http_connection *c)
{
    ssize_t got = recv(c->source.fd, c->in, sizeof(c->in), 0);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        return false;
    if (sl_loop_now_ns() >= c->source.due_ns) {
        if (c->event_at == 0 && c->out_at == c->out_bytes) {
            c->out_at = 0;
            c->out_bytes = (size_t)snprintf(c->out, sizeof(c->out), ":\n\n");
        }
        c->source.due_ns += SL_HTTP_BEAT_NS;
    }
    return send_events(c);
}

/* ---- called by the server ---- */

bool sl_http_connection_serve(struct sl_http_connection *c, short ready)
{
    if ((ready & (POLLERR | POLLHUP | POLLNVAL)) != 0)
        return false;
    if (c->state == SL_HTTP_FOLLOWING)
        return follow(c);
    if (sl_loop_now_ns() >= c->source.due_ns)
        return false;
    if (c->state == SL_HTTP_ENDING)
        return end(c);
    return (c->state == SL_HTTP_READING ? receive(c) : send_answer(c)) && take_requests(c);
}

bool sl_http_connection_answered(struct sl_http_connection *c)
{
    return take_answer(c) && take_requests(c);
}

bool sl_http_connection_news(struct sl_http_connection *c, int status, int error_fd)
{
    return take_news(c, status, error_fd) && take_requests(c);
}

void sl_http_connection_end(struct sl_http_connection *c)
{
    leave(c);
}
