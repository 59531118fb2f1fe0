/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Nonblocking HTTP client that drives libcurl from an sl_loop. libcurl is loaded on first use. Not
 * thread-safe.
 */
#include <stddef.h>

#include <curl/curl.h>

#include "ports/os/loop.h"

__BEGIN_DECLS

#define SL_HTTP_ERRBUF_SIZE 320 /* bytes for the longest error message */

struct sl_http; /* opaque: connections, and the requests on them */

/* TLS file paths, each of which may be NULL or empty. They must outlive the client. */
struct sl_http_identity {
    const char *ca, *certificate, *key;
};

/* Broker job (ports/os/broker.h) that returns a memfd copy of a TLS file. */
int sl_http_copy_file_to_memfd_job(const char *path, const void *unused);

/*
 * The caller sets the callbacks and keeps the struct alive until `end` runs or it cancels the
 * request.
 */
struct sl_http_request {
    void *context;
    /* Called for each chunk of the response body. Return false to abort the request. */
    bool (*data)(void *context, long status, const char *bytes, size_t count);
    /*
     * Called on completion with the HTTP status (0 if there was no response) and the transport
     * error (NULL on success). May start requests, including this one.
     */
    void (*end)(void *context, long status, const char *failure);

    /* Private to http.c. */
    struct sl_http *http;
    void *handle; /* libcurl easy handle; NULL unless the request is in progress */
    void *headers;
    bool is_paused;
    size_t upload_at, upload_bytes;
    char upload[1024];
    char error[CURL_ERROR_SIZE];
};

/* Create a client. Return 0, -ELIBACC if libcurl is not installed, or another -errno. */
int sl_http_open(struct sl_http **out, struct sl_loop *loop,
                 const struct sl_http_identity *identity);

/*
 * Close all connections, because idle ones may have died along with one that failed. All requests
 * must have ended or been canceled. Must not be called from `end`. Return 0 or -ENOMEM.
 */
int sl_http_reset(struct sl_http *http);

/* All requests must have ended or been canceled. Does nothing for NULL. */
void sl_http_close(struct sl_http *http);

struct sl_http_post {
    const char *url;
    const char *token; /* Authorization header; may be NULL or empty */
    const char *body;  /* request body, which is copied */
    bool stays_open;   /* stream the request body with sl_http_send() */
    long timeout_ms;   /* for the whole request; 0 for no timeout */
};

/* Start a POST request. Return 0, or -errno without calling `end`. */
int sl_http_begin_post(struct sl_http *http, struct sl_http_request *request,
                       const struct sl_http_post *post);

/*
 * Queue more body text for a `stays_open` request. Return false if the previous text has not been
 * sent yet, or if this one does not fit in `upload`.
 */
bool sl_http_send(struct sl_http_request *request, const char *text);

/* Cancel the request if it is in progress. Must not be called from `data`. */
void sl_http_cancel(struct sl_http_request *request);

/** Load libcurl ahead of its first use. Return false if it cannot be loaded or initialized. */
bool sl_http_load_libcurl(void);

struct sl_http_get {
    const char *url;  /* starts with http:// or https:// */
    const char *host; /* name for the Host header, SNI, and verification, or empty for the URL's */
    const char *ca_file; /* the only trusted certificates, or empty for the system's */
    bool skips_verification;
};

/**
 * Send a blocking GET request without a proxy, and describe the response or the failure in
 * `outcome`. Return the HTTP status, or 0 if the transfer failed.
 */
long sl_http_get_status(const struct sl_http_get *get, char outcome[SL_HTTP_ERRBUF_SIZE]);

__END_DECLS
