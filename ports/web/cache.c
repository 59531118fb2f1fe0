/* SPDX-License-Identifier: BSD-3-Clause */
/* Response cache of starling-web. */
#include "ports/web/cache.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * Maximum fresh responses for different values of `since`. At the limit, a cache miss generates the
 * full list, which satisfies every client. Clients therefore cannot start more reader processes by
 * varying `since`.
 */
#define PARTIAL_RESPONSES_MAX 3

static void destroy_response(struct sl_http_response *r)
{
    struct sl_http_response **at = &r->cache->newest;
    int error_fd;
    while (*at != r)
        at = &(*at)->older;
    *at = r->older;
    if (r->reader.pid != 0) {
        sl_http_reader_finish(&r->reader, &error_fd);
        close(error_fd);
    }
    sl_loop_remove(r->cache->loop, &r->source);
    close(r->fd);
    free(r);
}

/* Evict the oldest responses beyond the size limit, disconnecting clients that still read them. */
static void enforce_size_limit(struct sl_http_cache *cache, const struct sl_http_response *newest)
{
    uint64_t bytes = newest->bytes;
    struct sl_http_response *r = cache->newest, *older;
    for (; r != NULL; r = older) {
        older = r->older;
        if (r == newest || r->status == 0)
            continue;
        bytes += r->bytes;
        if (bytes <= SL_HTTP_CACHE_BYTES)
            continue;
        bytes -= r->bytes;
        r->status = 0;
        r->clients++; /* hold a reference across the callback */
        cache->changed(cache->context, r);
        destroy_response(r);
    }
}

static void complete_response(struct sl_http_response *r)
{
    struct stat file;
    int error_fd;
    r->status = sl_http_reader_finish(&r->reader, &error_fd);
    int unused_fd = r->status == 200 ? error_fd : r->fd;
    r->fd = r->status == 200 ? r->fd : error_fd;
    close(unused_fd);
    r->bytes = fstat(r->fd, &file) == 0 ? (uint64_t)file.st_size : 0;
    r->source.fd = -1;
    r->source.due_ns = r->fresh_until_ns;
    enforce_size_limit(r->cache, r);
    r->clients++; /* hold a reference across the callback */
    r->cache->changed(r->cache->context, r);
    sl_http_response_release(r);
}

static void handle_completion_or_expiry(struct sl_source *source, short ready)
{
    struct sl_http_response *r = source->context;
    (void)ready;
    if (r->reader.pid != 0) {
        complete_response(r);
        return;
    }
    /* The response has expired. Free it now, or when its last client releases it. */
    sl_loop_remove(r->cache->loop, source);
    if (r->clients == 0)
        destroy_response(r);
}

static struct sl_http_response *create_response(struct sl_http_cache *cache,
                                                const struct sl_http_resource *resource,
                                                uint64_t since)
{
    uint64_t now_ns = sl_loop_now_ns();
    struct sl_http_response *r = calloc(1, sizeof(*r));
    if (r == NULL)
        return NULL;
    *r = (struct sl_http_response){.cache = cache, .resource = resource, .since = since};
    struct sl_http_resource requested = *resource;
    char number[24];
    snprintf(number, sizeof(number), "%" PRIu64, since);
    if (resource->accepts_since)
        requested.arguments[0] = number;
    r->fresh_until_ns = now_ns + (resource->is_urgent ? SL_HTTP_URGENT_NS : SL_HTTP_FRESH_NS);
    r->fd = memfd_create("answer", MFD_CLOEXEC);
    if (r->fd < 0 || sl_http_reader_start(&r->reader, cache->cli, &requested, r->fd) != 0) {
        if (r->fd >= 0)
            close(r->fd);
        free(r);
        return NULL;
    }
    r->source = (struct sl_source){.fd = r->reader.pidfd,
                                   .events = POLLIN,
                                   .due_ns = now_ns + SL_HTTP_READER_TIMEOUT_NS,
                                   .run = handle_completion_or_expiry,
                                   .context = r};
    r->older = cache->newest;
    cache->newest = r;
    if (sl_loop_add(cache->loop, &r->source) == 0)
        return r;
    destroy_response(r);
    return NULL;
}

struct sl_http_response *sl_http_cache_get(struct sl_http_cache *cache,
                                           const struct sl_http_resource *resource, uint64_t since)
{
    const uint64_t now_ns = sl_loop_now_ns();
    struct sl_http_response *r = NULL;
    uint32_t fresh_count = 0;
    for (struct sl_http_response *cached = cache->newest; cached != NULL; cached = cached->older) {
        if (cached->resource != resource ||
            (cached->reader.pid == 0 && now_ns >= cached->fresh_until_ns))
            continue;
        fresh_count++;
        if (cached->since <= since && r == NULL)
            r = cached;
    }
    if (r == NULL)
        r = create_response(cache, resource, fresh_count < PARTIAL_RESPONSES_MAX ? since : 0);
    if (r != NULL)
        r->clients++;
    return r;
}

void sl_http_response_release(struct sl_http_response *r)
{
    r->clients--;
    if (r->clients == 0 && r->reader.pid == 0 && sl_loop_now_ns() >= r->fresh_until_ns)
        destroy_response(r);
}
