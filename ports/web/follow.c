/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/follow.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/control/reports.h"

static void forget(struct sl_http_follow *f)
{
    for (uint32_t i = 0; i < SL_HTTP_EVENTS_MAX; i++)
        free(f->events[i].text);
    memset(f->events, 0, sizeof(f->events));
    f->count = 0;
    f->line_bytes = 0;
    f->is_connected = false;
}

static void end(struct sl_http_follow *f, int *status, int *error_fd)
{
    sl_loop_remove(f->loop, &f->source);
    close(f->source.fd);
    *status = sl_http_reader_finish(&f->reader, error_fd);
}

/* Keeps a line of JSON as clients are to get it. */
static void keep(struct sl_http_follow *f, const char *line)
{
    json_t *json = json_loads(line, 0, NULL);
    struct sl_http_event event = {
        .life = (uint64_t)json_integer_value(json_object_get(json, "instance_id")),
        .sequence = (uint64_t)json_integer_value(json_object_get(json, "sequence"))};
    /* HTTP clients are anonymous, even if this process is an administrator of the node. */
    char *redacted = NULL;
    if (json == NULL || sl_event_json_redact(json))
        line = redacted = json_dumps(json, JSON_COMPACT | JSON_ENSURE_ASCII);
    json_decref(json);
    if (line == NULL)
        return;
    int bytes = asprintf(&event.text, "id: %" PRIu64 "-%" PRIu64 "\ndata: %s\n\n", event.life,
                         event.sequence, line);
    free(redacted);
    if (bytes < 0)
        return;
    event.bytes = (size_t)bytes;
    struct sl_http_event *place = &f->events[f->count++ % SL_HTTP_EVENTS_MAX];
    free(place->text);
    *place = event;
}

static void take_lines(struct sl_http_follow *f)
{
    char *line = f->line, *end_of_line;
    size_t left = f->line_bytes;
    while ((end_of_line = memchr(line, '\n', left)) != NULL) {
        *end_of_line = '\0';
        if (end_of_line > line)
            keep(f, line);
        f->is_connected = true;
        left -= (size_t)(end_of_line + 1 - line);
        line = end_of_line + 1;
    }
    memmove(f->line, line, left);
    f->line_bytes = left;
}

static void run(struct sl_source *source, short ready)
{
    struct sl_http_follow *f = source->context;
    (void)ready;
    ssize_t got = read(source->fd, f->line + f->line_bytes, sizeof(f->line) - f->line_bytes);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (got > 0) {
        f->line_bytes += (size_t)got;
        take_lines(f);
        f->changed(f->context, 0, -1);
        return;
    }
    int status, error_fd;
    end(f, &status, &error_fd);
    forget(f);
    f->changed(f->context, status, error_fd);
    close(error_fd);
}

static int begin(struct sl_http_follow *f, const struct sl_http_resource *resource)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return -errno;
    int error = sl_http_reader_start(&f->reader, f->cli, resource, ends[1]);
    close(ends[1]);
    if (error != 0) {
        close(ends[0]);
        return error;
    }
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    f->source = (struct sl_source){
        .fd = ends[0], .events = POLLIN, .due_ns = UINT64_MAX, .run = run, .context = f};
    error = sl_loop_add(f->loop, &f->source);
    if (error != 0) {
        int status, error_fd;
        end(f, &status, &error_fd);
        close(error_fd);
    }
    return error;
}

int sl_http_follow_join(struct sl_http_follow *f, const struct sl_http_resource *resource)
{
    int error = f->reader.pid == 0 ? begin(f, resource) : 0;
    f->clients += error == 0;
    return error;
}

void sl_http_follow_leave(struct sl_http_follow *f)
{
    int status, error_fd;
    if (--f->clients > 0 || f->reader.pid == 0)
        return;
    end(f, &status, &error_fd);
    close(error_fd);
    forget(f);
}

static uint64_t oldest(const struct sl_http_follow *f)
{
    return f->count > SL_HTTP_EVENTS_MAX ? f->count - SL_HTTP_EVENTS_MAX : 0;
}

struct sl_http_cursor sl_http_follow_from(const struct sl_http_follow *f, const char *id)
{
    struct sl_http_cursor cursor = {.number = oldest(f)};
    if (sscanf(id, "%" SCNu64 "-%" SCNu64, &cursor.life, &cursor.sequence) != 2)
        cursor.life = cursor.sequence = 0;
    return cursor;
}

static bool is_known(const struct sl_http_cursor *cursor, const struct sl_http_event *event)
{
    return event->life == cursor->life && event->sequence <= cursor->sequence;
}

const struct sl_http_event *sl_http_follow_event(const struct sl_http_follow *f,
                                                 struct sl_http_cursor *cursor, bool *is_lost)
{
    *is_lost = cursor->number < oldest(f);
    for (; !*is_lost && cursor->number < f->count; cursor->number++) {
        const struct sl_http_event *event = &f->events[cursor->number % SL_HTTP_EVENTS_MAX];
        if (!is_known(cursor, event))
            return event;
    }
    return NULL;
}
