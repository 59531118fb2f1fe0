/* SPDX-License-Identifier: BSD-3-Clause */
/* Response cache of starling-web. */
#include "ports/programs/web/cache.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * Maximum unexpired responses for different values of the ?since= parameter. At the limit, a cache
 * miss generates the full member list, which satisfies every client, so clients cannot force more
 * forks by varying the parameter.
 */
#define PARTIAL_RESPONSES_MAX  3
/*
 * Maximum unexpired responses for different filters, each of which makes the daemon scan its
 * members. No response satisfies every filter, so further ones are refused.
 */
#define FILTERED_RESPONSES_MAX 8

static void destroy_response(struct sl_http_response *response)
{
    struct sl_http_response **at = &response->cache->newest;
    int error_fd;
    while (*at != response)
        at = &(*at)->older;
    *at = response->older;
    if (response->reader.pid != 0) {
        sl_http_reader_finish(&response->reader, &error_fd);
        close(error_fd);
    }
    sl_loop_remove(response->cache->loop, &response->source);
    close(response->fd);
    free(response);
}

/* Evict the oldest responses beyond the size limit, disconnecting clients that still read them. */
static void enforce_size_limit(struct sl_http_cache *cache, const struct sl_http_response *newest)
{
    uint64_t bytes = newest->bytes;
    struct sl_http_response *response = cache->newest, *older;
    for (; response != NULL; response = older) {
        older = response->older;
        if (response == newest || response->status == 0)
            continue;
        bytes += response->bytes;
        if (bytes <= SL_HTTP_CACHE_BYTES)
            continue;
        bytes -= response->bytes;
        response->status = 0;
        response->clients++; /* hold a reference across the callback */
        cache->changed(cache->context, response);
        destroy_response(response);
    }
}

static void complete_response(struct sl_http_response *response)
{
    struct stat file;
    int error_fd;
    response->status = sl_http_reader_finish(&response->reader, &error_fd);
    int unused_fd = response->status == 200 ? error_fd : response->fd;
    response->fd = response->status == 200 ? response->fd : error_fd;
    close(unused_fd);
    response->bytes = fstat(response->fd, &file) == 0 ? (uint64_t)file.st_size : 0;
    response->source.fd = -1;
    response->source.due_ns = response->fresh_until_ns;
    enforce_size_limit(response->cache, response);
    response->clients++; /* hold a reference across the callback */
    response->cache->changed(response->cache->context, response);
    sl_http_response_release(response);
}

static void handle_completion_or_expiry(struct sl_source *source, short ready)
{
    struct sl_http_response *response = source->context;
    (void)ready;
    if (response->reader.pid != 0) {
        complete_response(response);
        return;
    }
    /* The response has expired. Free it now, or when its last client releases it. */
    sl_loop_remove(response->cache->loop, source);
    if (response->clients == 0)
        destroy_response(response);
}

static struct sl_http_response *create_response(struct sl_http_cache *cache,
                                                const struct sl_http_resource *resource,
                                                struct sl_http_query query)
{
    uint64_t now_ns = sl_loop_now_ns();
    struct sl_http_response *response =
        malloc(sizeof(*response) + strlen(query.name) + 1 + strlen(query.tag) + 1);
    if (response == NULL)
        return NULL;
    *response =
        (struct sl_http_response){.cache = cache, .resource = resource, .since = query.since};
    response->tag = strcpy(stpcpy(response->name, query.name) + 1, query.tag);
    struct sl_http_resource requested = *resource;
    char number[24];
    snprintf(number, sizeof(number), "%" PRIu64, query.since);
    if (resource->accepts_since)
        requested.arguments[0] = number;
    if (resource->accepts_filter) {
        requested.arguments[0] = query.name;
        requested.arguments[1] = query.tag;
    }
    response->fresh_until_ns =
        now_ns + (resource->is_urgent ? SL_HTTP_URGENT_NS : SL_HTTP_FRESH_NS);
    response->fd = memfd_create("answer", MFD_CLOEXEC);
    if (response->fd < 0 ||
        sl_http_reader_start(&response->reader, cache->cli, &requested, response->fd) != 0) {
        if (response->fd >= 0)
            close(response->fd);
        free(response);
        return NULL;
    }
    response->source = (struct sl_source){.fd = response->reader.pidfd,
                                          .events = POLLIN,
                                          .due_ns = now_ns + SL_HTTP_READER_TIMEOUT_NS,
                                          .run = handle_completion_or_expiry,
                                          .context = response};
    response->older = cache->newest;
    cache->newest = response;
    if (sl_loop_add(cache->loop, &response->source) == 0)
        return response;
    destroy_response(response);
    return NULL;
}

struct sl_http_response *sl_http_cache_get(struct sl_http_cache *cache,
                                           const struct sl_http_resource *resource,
                                           struct sl_http_query query)
{
    const uint64_t now_ns = sl_loop_now_ns();
    struct sl_http_response *response = NULL;
    uint32_t fresh_count = 0;
    for (struct sl_http_response *cached = cache->newest; cached != NULL; cached = cached->older) {
        if (cached->resource != resource ||
            (cached->reader.pid == 0 && now_ns >= cached->fresh_until_ns))
            continue;
        fresh_count++;
        if (response == NULL && cached->since <= query.since &&
            strcmp(cached->name, query.name) == 0 && strcmp(cached->tag, query.tag) == 0)
            response = cached;
    }
    if (fresh_count >= PARTIAL_RESPONSES_MAX)
        query.since = 0;
    if (response == NULL && (!resource->accepts_filter || fresh_count < FILTERED_RESPONSES_MAX))
        response = create_response(cache, resource, query);
    if (response != NULL)
        response->clients++;
    return response;
}

void sl_http_response_release(struct sl_http_response *response)
{
    response->clients--;
    if (response->clients == 0 && response->reader.pid == 0 &&
        sl_loop_now_ns() >= response->fresh_until_ns)
        destroy_response(response);
}
