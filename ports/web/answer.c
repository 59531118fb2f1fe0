/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/answer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* Fresh answers for different values of `since`. The next answer is the whole list, which serves
 * every client, so no choice of `since` can start more readers. */
#define PARTIAL_ANSWERS_MAX 3

static void destroy(struct sl_http_answer *a)
{
    struct sl_http_answer **at = &a->owner->newest;
    int error_fd;
    while (*at != a)
        at = &(*at)->older;
    *at = a->older;
    if (a->reader.pid != 0) {
        sl_http_reader_finish(&a->reader, &error_fd);
        close(error_fd);
    }
    sl_loop_remove(a->owner->loop, &a->source);
    close(a->fd);
    free(a);
}

/* Gives up the oldest answers, and the clients that still read them. */
static void keep_bound(struct sl_http_answers *answers, const struct sl_http_answer *newest)
{
    uint64_t bytes = newest->bytes;
    struct sl_http_answer *a = answers->newest, *older;
    for (; a != NULL; a = older) {
        older = a->older;
        if (a == newest || a->status == 0)
            continue;
        bytes += a->bytes;
        if (bytes <= SL_HTTP_ANSWER_BYTES)
            continue;
        bytes -= a->bytes;
        a->status = 0;
        a->clients++; /* it must outlast the call */
        answers->changed(answers->context, a);
        destroy(a);
    }
}

static void complete(struct sl_http_answer *a)
{
    struct stat file;
    int error_fd;
    a->status = sl_http_reader_finish(&a->reader, &error_fd);
    int unused_fd = a->status == 200 ? error_fd : a->fd;
    a->fd = a->status == 200 ? a->fd : error_fd;
    close(unused_fd);
    a->bytes = fstat(a->fd, &file) == 0 ? (uint64_t)file.st_size : 0;
    a->source.fd = -1;
    a->source.due_ns = a->fresh_until_ns;
    keep_bound(a->owner, a);
    a->clients++; /* it must outlast the call */
    a->owner->changed(a->owner->context, a);
    sl_http_answer_leave(a);
}

static void run(struct sl_source *source, short ready)
{
    struct sl_http_answer *a = source->context;
    (void)ready;
    if (a->reader.pid != 0) {
        complete(a);
        return;
    }
    sl_loop_remove(a->owner->loop, source); /* its last client ends it */
    if (a->clients == 0)
        destroy(a);
}

static struct sl_http_answer *begin(struct sl_http_answers *answers,
                                    const struct sl_http_resource *resource, uint64_t since)
{
    uint64_t now_ns = sl_loop_now_ns();
    struct sl_http_answer *a = calloc(1, sizeof(*a));
    if (a == NULL)
        return NULL;
    *a = (struct sl_http_answer){.owner = answers, .resource = resource, .since = since};
    struct sl_http_resource asked = *resource;
    char number[24];
    snprintf(number, sizeof(number), "%" PRIu64, since);
    if (resource->takes_since)
        asked.arguments[0] = number;
    a->fresh_until_ns = now_ns + (resource->is_urgent ? SL_HTTP_URGENT_NS : SL_HTTP_FRESH_NS);
    a->fd = memfd_create("answer", MFD_CLOEXEC);
    if (a->fd < 0 || sl_http_reader_start(&a->reader, answers->cli, &asked, a->fd) != 0) {
        if (a->fd >= 0)
            close(a->fd);
        free(a);
        return NULL;
    }
    a->source = (struct sl_source){.fd = a->reader.end_fd,
                                   .events = POLLIN,
                                   .due_ns = now_ns + SL_HTTP_ANSWER_NS,
                                   .run = run,
                                   .context = a};
    a->older = answers->newest;
    answers->newest = a;
    if (sl_loop_add(answers->loop, &a->source) == 0)
        return a;
    destroy(a);
    return NULL;
}

struct sl_http_answer *sl_http_answers_get(struct sl_http_answers *answers,
                                           const struct sl_http_resource *resource, uint64_t since)
{
    const uint64_t now_ns = sl_loop_now_ns();
    struct sl_http_answer *a = NULL;
    uint32_t fresh_count = 0;
    for (struct sl_http_answer *cached = answers->newest; cached != NULL; cached = cached->older) {
        if (cached->resource != resource ||
            (cached->reader.pid == 0 && now_ns >= cached->fresh_until_ns))
            continue;
        fresh_count++;
        if (cached->since <= since && a == NULL)
            a = cached;
    }
    if (a == NULL)
        a = begin(answers, resource, fresh_count < PARTIAL_ANSWERS_MAX ? since : 0);
    if (a != NULL)
        a->clients++;
    return a;
}

void sl_http_answer_leave(struct sl_http_answer *a)
{
    a->clients--;
    if (a->clients == 0 && a->reader.pid == 0 && sl_loop_now_ns() >= a->fresh_until_ns)
        destroy(a);
}
