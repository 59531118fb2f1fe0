/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Answers, each a file in memory that one reader (reader.h) writes for any number of clients.
 * Clients that ask within a second, or while the reader runs, share one answer. So the daemon's
 * load does not depend on the number of clients, and a slow client costs only its connection. */
#include <stdint.h>

#include "lib/api/macros.h"
#include "ports/os/loop.h"
#include "ports/web/reader.h"

#define SL_HTTP_FRESH_NS     SL_SECOND_NS
#define SL_HTTP_URGENT_NS    (SL_SECOND_NS / 10)
#define SL_HTTP_ANSWER_NS    30000000000ull /* a reader that takes longer is ended */
#define SL_HTTP_ANSWER_BYTES (64u << 20)    /* total size; beyond it, the oldest are dropped */

struct sl_http_answers;

struct sl_http_answer {
    struct sl_source source; /* waits for the reader, then for expiry */
    struct sl_http_answers *owner;
    struct sl_http_answer *older;
    const struct sl_http_resource *resource;
    uint64_t since; /* for a resource that takes it; else 0 */
    struct sl_http_reader reader;
    int status; /* the HTTP status; 0: not complete */
    int fd;
    uint64_t bytes;
    uint64_t fresh_until_ns;
    uint32_t clients;
};

struct sl_http_answers {
    struct sl_loop *loop;
    const struct sl_cli *cli;
    struct sl_http_answer *newest;
    /* Called when an answer is complete, or is dropped (status 0). */
    void (*changed)(void *context, struct sl_http_answer *answer);
    void *context;
};

/* The client gives it back by sl_http_answer_leave(). NULL: no process or memory for it.
 * Answers are shared, so this one may be for a smaller `since`. */
struct sl_http_answer *sl_http_answers_get(struct sl_http_answers *answers,
                                           const struct sl_http_resource *resource, uint64_t since);
void sl_http_answer_leave(struct sl_http_answer *answer);
