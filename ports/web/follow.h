/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The node's events for any number of clients, as Server-Sent Events (WHATWG HTML, 9.2). One reader
 * follows them while there is a client, and the latest are kept: a client that falls behind them is
 * disconnected, and can come back with the id of the last event that it got.
 */
#include <stddef.h>
#include <stdint.h>

#include "ports/os/loop.h"
#include "ports/web/reader.h"

#define SL_HTTP_EVENTS_MAX       4096u
#define SL_HTTP_EVENT_LINE_BYTES 16384u

struct sl_http_event {
    uint64_t life, sequence; /* the event's id; each node process counts anew */
    char *text;              /* in the format that clients get */
    size_t bytes;
};

/* A client's place among the events. */
struct sl_http_cursor {
    uint64_t number;         /* the event that the client gets next */
    uint64_t life, sequence; /* the last event that it had when it connected */
};

struct sl_http_follow {
    struct sl_source source; /* the reader's output */
    struct sl_loop *loop;
    const struct sl_cli *cli;
    struct sl_http_reader reader;
    bool is_connected; /* the daemon has answered */
    uint32_t clients;
    uint64_t count; /* events so far; the latest are kept, each at its number modulo the maximum */
    struct sl_http_event events[SL_HTTP_EVENTS_MAX];
    size_t line_bytes;
    char line[SL_HTTP_EVENT_LINE_BYTES];
    /* Called when events arrive or the daemon has answered. error_fd is -1, unless the reader has
     * ended: then the file has the reason, `status` is its HTTP status, and all clients must
     * leave. */
    void (*changed)(void *context, int status, int error_fd);
    void *context;
};

/* 0 or -errno. */
int sl_http_follow_join(struct sl_http_follow *follow, const struct sl_http_resource *resource);
void sl_http_follow_leave(struct sl_http_follow *follow);

/* Returns the cursor for `id`, the header Last-Event-ID. An empty id selects all remembered
 * events. */
struct sl_http_cursor sl_http_follow_from(const struct sl_http_follow *follow, const char *id);

/* Returns the next event that the client lacks. Returns NULL if it has not arrived yet, or, with
 * *is_lost set, if the client was too slow. */
const struct sl_http_event *sl_http_follow_event(const struct sl_http_follow *follow,
                                                 struct sl_http_cursor *cursor, bool *is_lost);
