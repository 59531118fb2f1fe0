/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/head.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "lib/base/assert.h"
#include "ports/cli/cli.h"

static const struct {
    int status;
    const char *reason, *advice; /* advice: for errors that the server itself detects */
} statuses[] = {
    {200, "OK", ""},
    {400, "Bad Request", "this is not an HTTP/1.1 request"},
    {403, "Forbidden",
     "this server is not known by the name in Host; use its address, or allow the name with "
     "--name"},
    {404, "Not Found", "there is no such path; /v1/openapi.json lists all paths"},
    {405, "Method Not Allowed", "this server is read-only; use GET"},
    {413, "Content Too Large", "requests have no body here; leave it out"},
    {431, "Request Header Fields Too Large", "send fewer or shorter header fields"},
    {500, "Internal Server Error", "the command for this answer has crashed; try again"},
    {503, "Service Unavailable", "there is no room for another client now; try again"},
    {505, "HTTP Version Not Supported", "this server speaks HTTP/1.1"},
};

static size_t row_of(int status)
{
    size_t i = 0;
    while (statuses[i].status != status) {
        i++;
        SL_ASSERT(i < sizeof(statuses) / sizeof(statuses[0]));
    }
    return i;
}

size_t sl_http_head_write(char *out, size_t out_bytes, const struct sl_http_head *head)
{
    char date[40], length[48] = "X-Accel-Buffering: no\r\n"; /* nginx would hold back events */
    time_t now = time(NULL);
    struct tm utc;
    gmtime_r(&now, &utc);
    strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S GMT", &utc);
    if (head->bytes != SL_HTTP_ENDLESS)
        snprintf(length, sizeof(length), "Content-Length: %" PRIu64 "\r\n", head->bytes);
    int written = snprintf(out, out_bytes,
                           "HTTP/1.1 %d %s\r\n"
                           "Date: %s\r\n"
                           "Content-Type: %s\r\n"
                           "%s%s"
                           "Connection: %s\r\n"
                           "Cache-Control: no-store\r\n"
                           "Content-Security-Policy: %s\r\n"
                           "Cross-Origin-Resource-Policy: same-origin\r\n"
                           "Referrer-Policy: no-referrer\r\n"
                           "X-Content-Type-Options: nosniff\r\n\r\n",
                           head->status, statuses[row_of(head->status)].reason, date, head->type,
                           length, head->status == 405 ? "Allow: GET, HEAD\r\n" : "",
                           head->keeps_open ? "keep-alive" : "close", head->policy);
    SL_ASSERT(written > 0 && (size_t)written < out_bytes);
    return (size_t)written;
}

size_t sl_http_error_write(char *out, size_t out_bytes, int status)
{
    int code = status < 500 ? SL_CLI_USAGE : SL_CLI_REFUSED;
    int written =
        snprintf(out, out_bytes,
                 "{\"schema\":%d,\"error\":{\"command\":\"\",\"code\":%d,\"text\":\"%s\"}}\n",
                 SL_CLI_SCHEMA, code, statuses[row_of(status)].advice);
    SL_ASSERT(written > 0 && (size_t)written < out_bytes);
    return (size_t)written;
}
