/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Client for etcd's JSON gateway. A reply is one object, or a stream with one object per line. The
 * gateway encodes 64-bit integers as strings and omits zero values. Not thread-safe.
 */
#include <stdint.h>

#include <jansson.h>

#include "ports/modules/authority/http.h"
#include "ports/modules/authority/store.h"

__BEGIN_DECLS

struct sl_etcd_call {
    void *context;
    /* Called for each reply object. Return false to abort the call. */
    bool (*on_reply)(void *context, const json_t *reply);
    /* Called on completion; `failure` is NULL on success. May start calls, including this one. */
    void (*end)(void *context, const char *failure);
    long timeout_ms; /* 0 selects the default of 3 s; streams have no timeout */

    /* Private to etcd_call.c. */
    struct sl_http_request request;
    char *line; /* the received part of the next object */
    size_t line_bytes, line_capacity;
    char error[SL_HTTP_ERRBUF_SIZE]; /* the error that the server reported */
};

/*
 * Start a call and free `body`. `method` is a path such as "/v3/kv/range". Return 0, or -errno
 * without calling `end`.
 */
int sl_etcd_call_begin(struct sl_etcd_call *call, struct sl_http *http, const char *endpoint,
                       const char *method, const char *token, json_t *body);

/*
 * Like sl_etcd_call_begin(), but open a bidirectional stream. Write to it with sl_etcd_call_send().
 */
int sl_etcd_stream_begin(struct sl_etcd_call *call, struct sl_http *http, const char *endpoint,
                         const char *method, const char *token, json_t *body);

/*
 * Queue text on an open stream. Return false if the previous text has not been sent yet, or if this
 * one does not fit in the upload buffer.
 */
bool sl_etcd_call_send(struct sl_etcd_call *call, const char *text);

/* Cancel the call if it is in progress. Must not be called from `on_reply`. */
void sl_etcd_call_cancel(struct sl_etcd_call *call);

static inline bool sl_etcd_call_is_busy(const struct sl_etcd_call *call)
{
    return call->request.handle != NULL;
}

/* ---- Values ---- */

/* Decode a base64 key or value into an allocated, NUL-terminated buffer. Return NULL on failure. */
char *sl_etcd_decode_bytes(const json_t *encoded, size_t *count);

/* Parse a 64-bit integer field. Return 0 if it is absent or malformed. */
uint64_t sl_etcd_get_u64(const json_t *object, const char *name);

json_t *sl_etcd_encode_u64(uint64_t number);

/* ---- Password authentication ---- */

/*
 * Start a login with the password in the store's password file. If the file is unusable, call `end`
 * at once. Return 0, or -errno if the call cannot be started.
 */
int sl_etcd_login_begin(struct sl_etcd_call *call, struct sl_http *http, const char *server,
                        const struct sl_authority_store *store);

/* Replace *token with an allocated copy of a login reply's token. Return NULL, or an error. */
const char *sl_etcd_parse_token(const json_t *reply, char **token);

__END_DECLS
