/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* HTTP requests by libcurl, which is loaded on first use. They run on a loop of sources: no call
 * waits. One thread. */
#include <stdbool.h>
#include <stddef.h>

#include <curl/curl.h>

#include "ports/os/loop.h"

__BEGIN_DECLS

#define SL_HTTP_WHY 320 /* bytes for the longest error message */

struct sl_http; /* opaque: connections, and the requests on them */

/* Paths; NULL or empty: none. Copied by libcurl at each request, so they must stay. */
struct sl_http_identity {
    const char *ca, *certificate, *key;
};

/* The opener's job (ports/os/broker.h) for each file of an identity. */
int sl_http_copy_file(const char *path, const void *none);

/* The caller sets the functions and keeps the struct until `end`, or until it cancels. */
struct sl_http_request {
    void *context;
    /* Receives a part of the answer. Returning false ends the request as failed. */
    bool (*data)(void *context, const char *bytes, size_t count);
    /* status: the HTTP status, or 0 without an answer. why: NULL, or the transport's error. The
     * function may begin requests, including this one. */
    void (*end)(void *context, long status, const char *why);

    /* Private to http.c. */
    struct sl_http *http;
    void *handle; /* NULL: not under way */
    void *headers;
    bool stays_open, is_paused;
    size_t upload_at, upload_bytes;
    char upload[1024];
    char error[256];
};

/* 0; -ELIBACC: libcurl is not installed; or another -errno. */
int sl_http_open(struct sl_http **out, struct sl_loop *loop, const struct sl_http_identity *by);

/* All requests must have ended or been canceled. Does nothing for NULL. */
void sl_http_close(struct sl_http *http);

struct sl_http_post {
    const char *url;
    const char *token; /* NULL or empty: none */
    const char *body;  /* copied */
    bool stays_open;   /* sl_http_send() adds to the body while the answer comes */
    long timeout_ms;   /* for the whole request; 0: it may last for ever */
};

/* 0, or -errno; then `end` is not called. */
int sl_http_begin(struct sl_http *http, struct sl_http_request *request,
                  const struct sl_http_post *post);

/* Returns false if the previous text has not been sent yet. */
bool sl_http_send(struct sl_http_request *request, const char *text);

/* Must not be called from within `data`. Does nothing if the request is not under way. */
void sl_http_cancel(struct sl_http_request *request);

/** Load libcurl ahead of its first use. Return false if it is not installed. */
bool sl_http_load(void);

/** Send a GET without a proxy. Unlike the calls above, it blocks. Return NULL or an error text. */
const char *sl_http_get_status(const char *url, long *status);

__END_DECLS
