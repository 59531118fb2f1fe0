/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Calls of etcd's JSON gateway. A call is answered by one object, or by a stream of them, one a
 * line. Numbers of 64 bits are strings there, and what is zero is absent. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "ports/modules/authority/http.h"
#include "ports/modules/authority/store.h"

__BEGIN_DECLS

struct sl_etcd_call {
    void *context;
    /* Receives each object of the answer. Returning false ends the call as failed. */
    bool (*answer)(void *context, const json_t *answer);
    /* why: NULL, or what failed. The function may begin calls, including this one. */
    void (*end)(void *context, const char *why);
    long timeout_ms; /* for a whole call; 0: 3 s. Streams may last for ever */

    /* Private to etcd_call.c. */
    struct sl_http_request request;
    char *line; /* the received part of the next object */
    size_t line_bytes, line_room;
    char error[SL_HTTP_WHY]; /* the error that the server reported */
};

/* Begins a call and takes over the body. `method` is a path such as "/v3/kv/range". 0 or -errno;
 * then `end` is not called. */
int sl_etcd_call_begin(struct sl_etcd_call *call, struct sl_http *http, const char *endpoint,
                       const char *method, const char *token, json_t *body);

/* Like sl_etcd_call_begin(), but begins a stream, which lasts until one side ends it.
 * sl_etcd_call_send() adds to it. */
int sl_etcd_stream_begin(struct sl_etcd_call *call, struct sl_http *http, const char *endpoint,
                         const char *method, const char *token, json_t *body);

/* Returns false if the previous text has not been sent yet. */
bool sl_etcd_call_send(struct sl_etcd_call *call, const char *text);

/* Must not be called from within `answer`. Does nothing if the call is not under way. */
void sl_etcd_call_cancel(struct sl_etcd_call *call);

static inline bool sl_etcd_call_is_busy(const struct sl_etcd_call *call)
{
    return call->request.handle != NULL;
}

/* ---- values ---- */

/* Decodes a key or value and appends a zero. The caller frees it. NULL: malformed, or no memory. */
char *sl_etcd_text(const json_t *encoded, size_t *count);

/* A number of 64 bits; 0: it is absent or malformed. */
uint64_t sl_etcd_number(const json_t *object, const char *name);

json_t *sl_etcd_from_number(uint64_t number);

/* ---- a user's login, which yields the token for all later calls ---- */

#define SL_ETCD_TOKEN_BYTES 512

/* Begins the login with the password in the store's password file. Returns 0, or -errno if the file
 * cannot be read. */
int sl_etcd_login_begin(struct sl_etcd_call *call, struct sl_http *http, const char *server,
                        const struct sl_authority_store *store);

/* false: the answer has no token. */
bool sl_etcd_login_take(const json_t *answer, char token[SL_ETCD_TOKEN_BYTES]);

__END_DECLS
