/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/etcd_call.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/control/json.h"
#include "ports/os/broker.h"

#define CALL_TIMEOUT_MS 3000l
#define LINE_BYTES_MAX  (16u << 20) /* etcd's own limit for a request is 1.5 MB */

/* ---- answers ---- */

/* An error has a `message`, which for streams lies within `error`. Only older servers also have
 * `error` in answers to calls. */
static const char *error_of(const json_t *answer)
{
    const json_t *error = json_object_get(answer, "error");
    const json_t *message = json_object_get(json_is_object(error) ? error : answer, "message");
    if (json_is_string(message))
        return json_string_value(message);
    if (error == NULL)
        return NULL;
    return json_is_string(error) ? json_string_value(error) : "an error without a text";
}

static bool take_line(struct sl_etcd_call *call)
{
    json_error_t wrong;
    json_t *whole = json_loadb(call->line, call->line_bytes, 0, &wrong);
    const char *error = error_of(whole);
    const json_t *result = json_object_get(whole, "result"); /* only streams have it */
    call->line_bytes = 0;
    if (whole == NULL)
        snprintf(call->error, sizeof(call->error), "the answer is not JSON: %.200s", wrong.text);
    else if (error != NULL)
        snprintf(call->error, sizeof(call->error), "%.300s", error);
    bool is_good =
        call->error[0] == '\0' && call->answer(call->context, result != NULL ? result : whole);
    json_decref(whole);
    return is_good;
}

static bool add_to_line(struct sl_etcd_call *call, const char *bytes, size_t count)
{
    if (count > LINE_BYTES_MAX - call->line_bytes) {
        snprintf(call->error, sizeof(call->error), "the answer is too long");
        return false;
    }
    if (call->line_bytes + count > call->line_room) {
        size_t room = 2 * (call->line_bytes + count);
        char *grown = realloc(call->line, room);
        if (grown == NULL)
            return false;
        call->line = grown;
        call->line_room = room;
    }
    memcpy(call->line + call->line_bytes, bytes, count);
    call->line_bytes += count;
    return true;
}

static bool take_data(void *context, const char *bytes, size_t count)
{
    struct sl_etcd_call *call = context;
    while (count > 0) {
        const char *newline = memchr(bytes, '\n', count);
        size_t part = newline != NULL ? (size_t)(newline - bytes) : count;
        if (!add_to_line(call, bytes, part))
            return false;
        if (newline == NULL)
            return true;
        if (call->line_bytes > 0 && !take_line(call))
            return false;
        bytes += part + 1;
        count -= part + 1;
    }
    return true;
}

static void forget_line(struct sl_etcd_call *call)
{
    free(call->line);
    call->line = NULL;
    call->line_bytes = call->line_room = 0;
}

/* No newline follows the last object: a call's answer, or a stopping server's last message. */
static void end_call(void *context, long status, const char *why)
{
    struct sl_etcd_call *call = context;
    char text[SL_HTTP_WHY];
    if (call->line_bytes > 0 && (why == NULL || call->request.stays_open))
        take_line(call);
    forget_line(call);
    if (call->error[0] != '\0')
        why = call->error;
    if (why == NULL && status != 200) {
        snprintf(call->error, sizeof(call->error), "HTTP status %ld", status);
        why = call->error;
    }
    if (why != NULL)
        snprintf(text, sizeof(text), "%s", why);
    call->end(call->context, why != NULL ? text : NULL);
}

/* ---- calls ---- */

static int begin(struct sl_etcd_call *call, struct sl_http *http, struct sl_http_post *post,
                 const char *endpoint, const char *method, json_t *body)
{
    char url[512];
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;
    json_decref(body);
    if (text == NULL)
        return -ENOMEM;
    snprintf(url, sizeof(url), "%s%s", endpoint, method);
    forget_line(call);
    call->error[0] = '\0';
    call->request.context = call;
    call->request.data = take_data;
    call->request.end = end_call;
    post->url = url;
    post->body = text;
    int error = sl_http_begin(http, &call->request, post);
    free(text);
    return error;
}

int sl_etcd_call_begin(struct sl_etcd_call *call, struct sl_http *http, const char *endpoint,
                       const char *method, const char *token, json_t *body)
{
    struct sl_http_post post = {
        .token = token, .timeout_ms = call->timeout_ms > 0 ? call->timeout_ms : CALL_TIMEOUT_MS};
    return begin(call, http, &post, endpoint, method, body);
}

int sl_etcd_stream_begin(struct sl_etcd_call *call, struct sl_http *http, const char *endpoint,
                         const char *method, const char *token, json_t *body)
{
    struct sl_http_post post = {.token = token, .stays_open = true};
    return begin(call, http, &post, endpoint, method, body);
}

bool sl_etcd_call_send(struct sl_etcd_call *call, const char *text)
{
    return sl_http_send(&call->request, text);
}

void sl_etcd_call_cancel(struct sl_etcd_call *call)
{
    sl_http_cancel(&call->request);
    forget_line(call);
}

/* ---- values ---- */

char *sl_etcd_text(const json_t *encoded, size_t *count)
{
    size_t length = json_string_length(encoded);
    char *text = json_is_string(encoded) ? malloc(length + 1) : NULL;
    if (text == NULL)
        return NULL;
    ssize_t bytes = sl_json_decode_base64(encoded, text, length);
    if (bytes < 0) {
        free(text);
        return NULL;
    }
    text[bytes] = '\0';
    *count = (size_t)bytes;
    return text;
}

uint64_t sl_etcd_number(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    char *end;
    if (text == NULL || *text < '0' || *text > '9')
        return 0;
    errno = 0;
    unsigned long long number = strtoull(text, &end, 10);
    return errno == 0 && *end == '\0' ? number : 0;
}

json_t *sl_etcd_from_number(uint64_t number)
{
    return json_sprintf("%" PRIu64, number);
}

/* ---- login ---- */

#define PASSWORD_BYTES 256

/* Reads the file's first line into `out`, which is all zeros. */
static int read_password(const char *path, char out[PASSWORD_BYTES])
{
    const int fd = sl_broker_read(path);
    if (fd < 0)
        return fd;
    const bool is_read = read(fd, out, PASSWORD_BYTES - 1) > 0;
    close(fd);
    out[strcspn(out, "\n")] = '\0';
    return is_read ? 0 : -ENODATA;
}

int sl_etcd_login_begin(struct sl_etcd_call *call, struct sl_http *http, const char *server,
                        const struct sl_authority_store *store)
{
    char password[PASSWORD_BYTES] = "";
    int error = read_password(store->password_file, password);
    if (error == 0)
        error =
            sl_etcd_call_begin(call, http, server, "/v3/auth/authenticate", NULL,
                               json_pack("{s:s, s:s}", "name", store->user, "password", password));
    explicit_bzero(password, sizeof(password));
    return error;
}

bool sl_etcd_login_take(const json_t *answer, char token[SL_ETCD_TOKEN_BYTES])
{
    const char *text = json_string_value(json_object_get(answer, "token"));
    return text != NULL &&
           snprintf(token, SL_ETCD_TOKEN_BYTES, "%s", text) < (int)SL_ETCD_TOKEN_BYTES;
}
