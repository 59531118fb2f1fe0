/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/connection.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define TURNS_AT_ONCE 64 /* requests of one client, before others have their turn */

/* The outcome of a client's turn. */
enum turn {
    TURN_AGAIN,
    TURN_READ,  /* wait for more input */
    TURN_WRITE, /* wait until the client has read */
    TURN_WAIT,  /* wait for the result of its command */
    TURN_CLOSE,
};

static enum turn send_output(struct sl_control_connection *client)
{
    struct sl_control_output *output = &client->session.output;
    ssize_t sent = send(client->source.fd, output->bytes + output->at, output->end - output->at,
                        MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0)
        return errno == EAGAIN ? TURN_WRITE : errno == EINTR ? TURN_AGAIN : TURN_CLOSE;
    output->at += (size_t)sent;
    if (output->at == output->end && output->room > SL_CONTROL_OUTPUT_BYTES) {
        free(output->bytes);
        memset(output, 0, sizeof(*output));
    }
    return TURN_AGAIN;
}

void sl_control_connection_flush(struct sl_control_connection *client)
{
    const struct sl_control_output *output = &client->session.output;
    while (output->at < output->end && send_output(client) == TURN_AGAIN) {
    }
}

static enum turn receive(struct sl_control_connection *client)
{
    ssize_t got = recv(client->source.fd, client->in + client->in_bytes,
                       sizeof(client->in) - client->in_bytes, MSG_DONTWAIT);
    if (got < 0)
        return errno == EAGAIN ? TURN_READ : errno == EINTR ? TURN_AGAIN : TURN_CLOSE;
    client->in_bytes += (size_t)got;
    return got == 0 ? TURN_CLOSE : TURN_AGAIN;
}

/* Answers the first request in the buffer, if it is complete. */
static bool answer_first(struct sl_control_connection *client, const struct sl_node_access *node)
{
    size_t taken = sl_control_session_take(&client->session, node, client->in, client->in_bytes);
    client->in_bytes -= taken;
    memmove(client->in, client->in + taken, client->in_bytes);
    explicit_bzero(client->in + client->in_bytes, taken); /* it may have held a secret key */
    return taken > 0;
}

/* Output goes before input, so at most one answer waits for a client that does not read. */
static enum turn take_turn(struct sl_control_connection *client, const struct sl_node_access *node)
{
    struct sl_control_session *s = &client->session;
    if (s->end == SL_CONTROL_END_SLOW || s->end == SL_CONTROL_END_MEMORY)
        return TURN_CLOSE;
    if (s->output.at < s->output.end)
        return send_output(client);
    if (s->end != SL_CONTROL_OPEN)
        return TURN_CLOSE;
    if (s->pending != NULL)
        return TURN_WAIT;
    if (s->streaming) {
        sl_control_session_pump(s, node);
        if (s->output.at < s->output.end || !s->streaming)
            return TURN_AGAIN;
    }
    if (!s->streaming && answer_first(client, node))
        return TURN_AGAIN;
    if (s->streaming && client->in_bytes > 0) {
        s->end = SL_CONTROL_END_PROTOCOL;
        return TURN_CLOSE;
    }
    return receive(client);
}

/* A client must send its hello in time, and read its answers. */
static void set_deadline(struct sl_control_connection *client, uint32_t unread_ms, bool moved)
{
    const struct sl_control_session *s = &client->session;
    bool unread = s->output.at < s->output.end && !s->streaming;
    if (!s->greeted)
        return; /* its deadline was set when it connected */
    if (!unread)
        client->source.due_ns = UINT64_MAX;
    else if (moved || client->source.due_ns == UINT64_MAX)
        client->source.due_ns = sl_loop_now_ns() + unread_ms * 1000000ull;
}

bool sl_control_connection_serve(struct sl_control_connection *client,
                                 const struct sl_node_access *node, short ready, uint32_t unread_ms)
{
    /* TURN_AGAIN: the turns are used up; POLLOUT continues at once, even without further input. */
    static const short events[] = {
        [TURN_AGAIN] = POLLOUT, [TURN_READ] = POLLIN, [TURN_WRITE] = POLLOUT, [TURN_WAIT] = 0};
    struct sl_control_session *s = &client->session;
    enum turn turn = TURN_AGAIN;
    int turns = 0;
    /* Even a client that reads nothing must learn that it has lost events. */
    sl_control_session_pump(s, node);
    for (; turns < TURNS_AT_ONCE && turn == TURN_AGAIN; turns++)
        turn = take_turn(client, node);
    if (turn == TURN_CLOSE || (turn == TURN_WAIT && (ready & (POLLHUP | POLLERR)) != 0))
        return false;
    set_deadline(client, unread_ms, turns > 1);
    client->source.events = events[turn];
    client->source.wants_news = s->streaming || s->pending != NULL;
    return true;
}
