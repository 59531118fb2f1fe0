/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Queries: requests that are retried until each member replies, and that run a member's handler at
 * most once (lib/wire/WIRE.md, "Queries"). Engine thread only, unless noted.
 */
#include <string.h>

#include "lib/base/wake.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_queries;

#define SL_QUERY_BYTES_MAX      480 /* a payload or an output; with the header, it fits a message */
#define SL_QUERY_TIMEOUT_MS_MAX 60000 /* bounds how long a query occupies a responder's cache */
#define SL_QUERY_CACHE_MAX      512   /* unexpired queries that a responder remembers */
#define SL_QUERY_TARGETS_MAX    4096  /* bounds the engine's work in one poll */
#define SL_QUERY_BATCH          64    /* requests sent and replies returned by one poll */

/* These are wire values. SL_QUERY_DONE and those after it end the exchange with a member. */
enum sl_query_type {
    SL_QUERY_REQUEST,
    SL_QUERY_TICKET,
    SL_QUERY_BUSY,
    SL_QUERY_DONE,
    SL_QUERY_NO_HANDLER,
    SL_QUERY_INTERRUPTED,
    SL_QUERY_TYPES,
};

struct sl_query_message {
    uint64_t member_id; /* the other party */
    uint64_t id, ticket;
    uint32_t timeout_ms;
    uint8_t type; /* enum sl_query_type */
    uint8_t exit_status;
    bool is_truncated;
    uint16_t payload_bytes;
    char name[SL_NAME_BYTES_MAX + 1];
    uint8_t payload[SL_QUERY_BYTES_MAX + 1]; /* zero-padded */
};

struct sl_query_target {
    uint64_t member_id, ticket, retry_ns;
    uint8_t last_reply; /* enum sl_query_type; SL_QUERY_REQUEST before the first reply */
    char name[SL_NAME_BYTES_MAX + 1];
};

/* A query that this node asks. Zero it, and set the targets and the request's name, payload, and
 * timeout. */
struct sl_query {
    struct sl_query_message request;
    uint64_t deadline_ns, inbox_position;
    uint32_t target_count, next_target, finished_count;
    uint32_t reply_count; /* final replies that the last poll received */
    struct sl_query_message replies[SL_QUERY_BATCH];
    struct sl_query_target targets[SL_QUERY_TARGETS_MAX]; /* sorted by ID */
};

/* A query for this node's handler. */
struct sl_query_job {
    uint64_t number;
    char sender[SL_NAME_BYTES_MAX + 1];
    struct sl_query_message message; /* the request, and later the reply */
};

/* Return true if `name` is one of the comma-separated `names`. */
static inline bool sl_query_is_listed(const char *names, const char *name)
{
    for (const char *at = names; *at != '\0';) {
        const size_t bytes = strcspn(at, ", ");
        if (bytes > 0 && bytes == strlen(name) && memcmp(at, name, bytes) == 0)
            return true;
        at += bytes + strspn(at + bytes, ", ");
    }
    return false;
}

/*
 * Enable asking and handling queries, before the engine runs. Otherwise, a node only replies that
 * it has no handler. `queries` is zeroed memory of sl_queries_bytes(), `names` lists the handled
 * queries with commas, and `wake` signals a new job. All must stay valid while the engine runs.
 */
void sl_queries_attach(struct sl_engine *e, struct sl_queries *queries, const char *names,
                       struct sl_wake *wake);
size_t sl_queries_bytes(void);

/* Handle a query record from the member in `slot`, which may be this node. */
void sl_query_receive(struct sl_engine *e, uint32_t slot, const void *name, uint32_t name_bytes,
                      const uint8_t *body, uint32_t bytes);

/* Return false if sl_query_take_job() would have nothing to do. Any thread. */
bool sl_queries_may_have_job(const struct sl_queries *queries);

/* Return the target with this ID, or NULL. Any thread, between polls. */
struct sl_query_target *sl_query_find_target(struct sl_query *query, uint64_t member_id);

/* The argument of these engine commands is a pointer to a structure that they use in place. */

/* Advance a struct sl_query. Return 0 once it is complete or has timed out, and -EAGAIN before. */
int sl_query_poll(struct sl_engine *e, uint64_t now_ns, const void *pointer, uint32_t bytes);

/* Fill in the next waiting struct sl_query_job, or return -EAGAIN. An unfinished job is
 * interrupted. */
int sl_query_take_job(struct sl_engine *e, uint64_t now_ns, const void *pointer, uint32_t bytes);

/*
 * Reply with the output and exit status in a struct sl_query_job, unless it has expired. Return 0.
 */
int sl_query_finish_job(struct sl_engine *e, uint64_t now_ns, const void *pointer, uint32_t bytes);

__END_DECLS
