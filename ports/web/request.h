/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Parses the head of an HTTP/1.1 request (RFC 9112), for a server that only answers GET and HEAD.
 *
 * It does not use libmicrohttpd, because requests have no body here and every answer is a file, so
 * little remains to do. It allocates nothing, and a fuzz target covers it.
 */
#include <stdbool.h>
#include <stddef.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_HTTP_REQUEST_BYTES 8192 /* the longest head; a longer one is refused */
#define SL_HTTP_PATH_BYTES    64
#define SL_HTTP_HOST_BYTES    256
#define SL_HTTP_ID_BYTES      48

struct sl_http_request {
    bool is_head;           /* only the answer's head is wanted */
    bool keeps_open;        /* further requests may follow */
    bool wants_openmetrics; /* for metrics; else Prometheus' older text */
    bool has_host;          /* required, except in HTTP/1.0 */
    bool names_host;        /* the target has a host, which overrides Host (RFC 9112, 3.2.2) */
    char path[SL_HTTP_PATH_BYTES]; /* without the query */
    char host[SL_HTTP_HOST_BYTES]; /* with its port, as sent */
    char last_event_id[SL_HTTP_ID_BYTES];
};

/* Reads the first request in these bytes. Returns the length of its head; 0: it is not complete;
 * else the negative status to refuse it with, after which the connection must end. */
int sl_http_request_parse(struct sl_http_request *request, const char *bytes, size_t count);

__END_DECLS
