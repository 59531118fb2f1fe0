/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Response cache. Each response is a memfd written by one reader process (reader.h). Requests that
 * arrive while it is being generated or is still fresh share it, so the load on the daemon does not
 * depend on the number of clients. Runs on the server's only thread.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "ports/os/loop.h"
#include "ports/programs/web/reader.h"

#define SL_HTTP_FRESH_NS          SL_SECOND_NS
#define SL_HTTP_URGENT_NS         (SL_SECOND_NS / 10)
/* A reader process that takes longer than this to generate a response is killed. */
#define SL_HTTP_READER_TIMEOUT_NS (30 * SL_SECOND_NS)
#define SL_HTTP_CACHE_BYTES       (64u << 20) /* cache size; the oldest entries are evicted */

struct sl_http_cache;

/* The parameters of a request. Those that are absent, or that its resource ignores, are 0 or "". */
struct sl_http_query {
    uint64_t since;
    const char *name, *tag;
};

struct sl_http_response {
    struct sl_source source; /* waits for the reader process to exit, then for cache expiry */
    struct sl_http_cache *cache;
    struct sl_http_response *older;
    const struct sl_http_resource *resource;
    uint64_t since; /* the ?since= revision, or 0 for a full response */
    struct sl_http_reader reader;
    int status; /* HTTP status, or 0 while incomplete */
    int fd;
    uint64_t bytes;
    uint64_t fresh_until_ns;
    uint32_t clients;
    const char *tag; /* the ?tag= value, which is stored after `name` */
    char name[];     /* the ?name= value */
};

struct sl_http_cache {
    struct sl_loop *loop;
    const struct sl_cli *cli;
    struct sl_http_response *newest;
    /* Called when a response is complete, or when it is evicted (with status 0). */
    void (*changed)(void *context, struct sl_http_response *response);
    void *context;
};

/*
 * Return a reference to a cached or new response, which may be for a smaller `since`. Release it
 * with sl_http_response_release(). Returns NULL if a reader process cannot be started, or if too
 * many different filters are in use.
 */
struct sl_http_response *sl_http_cache_get(struct sl_http_cache *cache,
                                           const struct sl_http_resource *resource,
                                           struct sl_http_query query);
void sl_http_response_release(struct sl_http_response *response);
