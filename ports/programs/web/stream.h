/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fan-out of the node's events as Server-Sent Events (WHATWG HTML, section 9.2). While there are
 * subscribers, one reader process feeds a ring buffer. A client that falls behind the ring is
 * disconnected, and can reconnect with Last-Event-ID. Runs on the server's only thread.
 */
#include <stddef.h>
#include <stdint.h>

#include "ports/os/loop.h"
#include "ports/programs/web/reader.h"

#define SL_HTTP_EVENTS_MAX       4096u
#define SL_HTTP_EVENT_LINE_BYTES 16384u

struct sl_http_event {
    uint64_t instance_id, sequence; /* together, the SSE event ID */
    char *text;                     /* formatted as an SSE message */
    size_t bytes;
};

/* A client's position in the event stream. */
struct sl_http_cursor {
    uint64_t number;                /* index of the next event to send */
    uint64_t instance_id, sequence; /* from the Last-Event-ID header */
};

struct sl_http_stream {
    struct sl_source source; /* waits for output from the reader process */
    struct sl_loop *loop;
    const struct sl_cli *cli;
    struct sl_http_reader reader;
    bool is_connected; /* the reader process has connected to the daemon */
    uint32_t clients;
    uint64_t count; /* total events received; the ring's write index before wrapping */
    struct sl_http_event events[SL_HTTP_EVENTS_MAX];
    size_t line_bytes;
    char line[SL_HTTP_EVENT_LINE_BYTES];
    /*
     * Called when the reader connects, delivers events, or exits. error_fd is -1 unless it has
     * exited. In that case, the file contains the error, `status` is the HTTP status, and the
     * callback must unsubscribe all clients.
     */
    void (*changed)(void *context, int status, int error_fd);
    void *context;
};

/* Add a subscriber, starting the reader if necessary. Returns 0 or a negative errno value. */
int sl_http_stream_subscribe(struct sl_http_stream *stream,
                             const struct sl_http_resource *resource);
void sl_http_stream_unsubscribe(struct sl_http_stream *stream);

/* Return a cursor that resumes after Last-Event-ID `id`, or at the oldest event if it is empty. */
struct sl_http_cursor sl_http_stream_seek(const struct sl_http_stream *stream, const char *id);

/*
 * Return the next event to send, without consuming it, or NULL if there is none. Sets *is_lost if
 * it has already been overwritten.
 */
const struct sl_http_event *sl_http_stream_peek(const struct sl_http_stream *stream,
                                                struct sl_http_cursor *cursor, bool *is_lost);
