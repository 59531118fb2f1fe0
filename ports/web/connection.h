/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One client's end: its requests in, one answer after the other out. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ports/web/answer.h"
#include "ports/web/follow.h"
#include "ports/web/request.h"

#define SL_HTTP_HEAD_NS   10000000000ull /* time to send a request, from its first byte */
#define SL_HTTP_IDLE_NS   90000000000ull /* between two requests, and before the first */
#define SL_HTTP_UNREAD_NS 60000000000ull /* time to read an answer */
#define SL_HTTP_ENDING_NS 2000000000ull  /* time to drain a refused request */
#define SL_HTTP_BEAT_NS   15000000000ull /* between heartbeats, which detect lost clients */
#define SL_HTTP_OUT_BYTES 4096u

/* The state that all connections share. */
struct sl_http_site {
    struct sl_http_answers answers;
    struct sl_http_follow follow;
    const char *const *names; /* host.h; NULL: no browser can reach this server by itself */
};

enum sl_http_state {
    SL_HTTP_READING, /* reading a request */
    SL_HTTP_WAITING, /* waiting for an answer, or for the daemon's first response */
    SL_HTTP_SENDING,
    SL_HTTP_FOLLOWING, /* following events */
    SL_HTTP_ENDING,    /* the last answer is sent */
};

struct sl_http_connection {
    struct sl_source source;
    struct sl_http_site *site;
    enum sl_http_state state;
    uint64_t since_ns; /* when it entered this state */
    struct sl_http_request request;
    /* NULL: the whole answer is in `out`, or the client follows events. */
    struct sl_http_answer *answer;
    uint64_t answer_at;
    bool is_follower;
    struct sl_http_cursor cursor;
    size_t event_at; /* bytes already sent of the event at the cursor */
    size_t out_at, out_bytes, in_bytes;
    char out[SL_HTTP_OUT_BYTES];
    char in[SL_HTTP_REQUEST_BYTES];
};

/* All return false if the connection is to be closed. */
bool sl_http_connection_serve(struct sl_http_connection *client, short ready);
bool sl_http_connection_answered(struct sl_http_connection *client); /* its answer has changed */
/* The arguments are those of `changed` in struct sl_http_follow. */
bool sl_http_connection_news(struct sl_http_connection *client, int status, int error_fd);

/* Releases the connection's shared answer or stream. Call it before closing. */
void sl_http_connection_end(struct sl_http_connection *client);
