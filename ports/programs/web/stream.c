/* SPDX-License-Identifier: BSD-3-Clause */
/* Server-Sent Events stream of starling-web. */
#include "ports/programs/web/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/management/control/reports.h"

static void clear_events(struct sl_http_stream *stream)
{
    for (uint32_t i = 0; i < SL_HTTP_EVENTS_MAX; i++)
        free(stream->events[i].text);
    memset(stream->events, 0, sizeof(stream->events));
    stream->count = 0;
    stream->line_bytes = 0;
    stream->is_connected = false;
}

static void stop_reader(struct sl_http_stream *stream, int *status, int *error_fd)
{
    sl_loop_remove(stream->loop, &stream->source);
    close(stream->source.fd);
    *status = sl_http_reader_finish(&stream->reader, error_fd);
}

/* Format a line of JSON as an SSE message and append it to the ring. */
static void append_event(struct sl_http_stream *stream, const char *line)
{
    json_t *json = json_loads(line, 0, NULL);
    struct sl_http_event event = {
        .instance_id = (uint64_t)json_integer_value(json_object_get(json, "instance_id")),
        .sequence = (uint64_t)json_integer_value(json_object_get(json, "sequence"))};
    /*
     * Remove the payload of unicast messages, because HTTP clients are unauthenticated even if this
     * process has admin rights on the control socket.
     */
    char *redacted = NULL;
    if (json == NULL || sl_event_json_redact(json))
        line = redacted = json_dumps(json, JSON_COMPACT | JSON_ENSURE_ASCII);
    json_decref(json);
    if (line == NULL)
        return;
    int bytes = asprintf(&event.text, "id: %" PRIu64 "-%" PRIu64 "\ndata: %s\n\n",
                         event.instance_id, event.sequence, line);
    free(redacted);
    if (bytes < 0)
        return;
    event.bytes = (size_t)bytes;
    struct sl_http_event *slot = &stream->events[stream->count++ % SL_HTTP_EVENTS_MAX];
    free(slot->text);
    *slot = event;
}

static void parse_lines(struct sl_http_stream *stream)
{
    char *line = stream->line, *end_of_line;
    size_t left = stream->line_bytes;
    while ((end_of_line = memchr(line, '\n', left)) != NULL) {
        *end_of_line = '\0';
        if (end_of_line > line)
            append_event(stream, line);
        stream->is_connected = true;
        left -= (size_t)(end_of_line + 1 - line);
        line = end_of_line + 1;
    }
    memmove(stream->line, line, left);
    stream->line_bytes = left;
}

static void handle_reader_output(struct sl_source *source, short ready)
{
    struct sl_http_stream *stream = source->context;
    (void)ready;
    ssize_t got = read(source->fd, stream->line + stream->line_bytes,
                       sizeof(stream->line) - stream->line_bytes);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (got > 0) {
        stream->line_bytes += (size_t)got;
        parse_lines(stream);
        stream->changed(stream->context, 0, -1);
        return;
    }
    int status, error_fd;
    stop_reader(stream, &status, &error_fd);
    clear_events(stream);
    stream->changed(stream->context, status, error_fd);
    close(error_fd);
}

static int start_reader(struct sl_http_stream *stream, const struct sl_http_resource *resource)
{
    int pipe_fds[2];
    if (pipe2(pipe_fds, O_CLOEXEC) != 0)
        return -errno;
    int error = sl_http_reader_start(&stream->reader, stream->cli, resource, pipe_fds[1]);
    close(pipe_fds[1]);
    if (error != 0) {
        close(pipe_fds[0]);
        return error;
    }
    fcntl(pipe_fds[0], F_SETFL, O_NONBLOCK);
    stream->source = (struct sl_source){.fd = pipe_fds[0],
                                        .events = POLLIN,
                                        .due_ns = UINT64_MAX,
                                        .run = handle_reader_output,
                                        .context = stream};
    error = sl_loop_add(stream->loop, &stream->source);
    if (error != 0) {
        int status, error_fd;
        stop_reader(stream, &status, &error_fd);
        close(error_fd);
    }
    return error;
}

int sl_http_stream_subscribe(struct sl_http_stream *stream, const struct sl_http_resource *resource)
{
    int error = stream->reader.pid == 0 ? start_reader(stream, resource) : 0;
    stream->clients += error == 0;
    return error;
}

void sl_http_stream_unsubscribe(struct sl_http_stream *stream)
{
    int status, error_fd;
    if (--stream->clients > 0 || stream->reader.pid == 0)
        return;
    stop_reader(stream, &status, &error_fd);
    close(error_fd);
    clear_events(stream);
}

static uint64_t oldest_event_index(const struct sl_http_stream *stream)
{
    return stream->count > SL_HTTP_EVENTS_MAX ? stream->count - SL_HTTP_EVENTS_MAX : 0;
}

struct sl_http_cursor sl_http_stream_seek(const struct sl_http_stream *stream, const char *id)
{
    struct sl_http_cursor cursor = {.number = oldest_event_index(stream)};
    if (sscanf(id, "%" SCNu64 "-%" SCNu64, &cursor.instance_id, &cursor.sequence) != 2)
        cursor.instance_id = cursor.sequence = 0;
    return cursor;
}

static bool was_delivered(const struct sl_http_cursor *cursor, const struct sl_http_event *event)
{
    return event->instance_id == cursor->instance_id && event->sequence <= cursor->sequence;
}

const struct sl_http_event *sl_http_stream_peek(const struct sl_http_stream *stream,
                                                struct sl_http_cursor *cursor, bool *is_lost)
{
    *is_lost = cursor->number < oldest_event_index(stream);
    for (; !*is_lost && cursor->number < stream->count; cursor->number++) {
        const struct sl_http_event *event = &stream->events[cursor->number % SL_HTTP_EVENTS_MAX];
        if (!was_delivered(cursor, event))
            return event;
    }
    return NULL;
}
