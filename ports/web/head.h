/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The head of an answer, and errors that the server finds by itself. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SL_HTTP_ENDLESS UINT64_MAX /* the answer ends with the connection */

/* The policy for data, which a browser must neither run as a page nor show in a frame. */
#define SL_HTTP_POLICY "default-src 'none'; frame-ancestors 'none'"

struct sl_http_head {
    int status;
    const char *type;   /* a media type */
    const char *policy; /* Content-Security-Policy */
    uint64_t bytes;     /* the body's length, or SL_HTTP_ENDLESS */
    bool keeps_open;
};

/* Both return the length, which must fit. */
size_t sl_http_head_write(char *out, size_t out_bytes, const struct sl_http_head *head);

/* A line of JSON as `starling` writes it: what is wrong, and what to do. */
size_t sl_http_error_write(char *out, size_t out_bytes, int status);
