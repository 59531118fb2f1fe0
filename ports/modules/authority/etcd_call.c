/* SPDX-License-Identifier: BSD-3-Clause */
/* Request framing and reply parsing for etcd's JSON gateway. */
#include "ports/modules/authority/etcd_call.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/management/control/json.h"
#include "ports/os/files/text_file.h"
#include "ports/os/libcurl.h"
#include "ports/os/plain_text.h"

#define CALL_TIMEOUT_MS 3000l
/* Maximum size of one reply object. It is well above etcd's request limit of 1.5 MB. */
#define LINE_BYTES_MAX  (16u << 20)

/* ---- Replies ---- */

/*
 * Return the error text of a reply, or NULL. It is in `message`, which streams nest inside `error`.
 * Older servers also set `error` to a string. A refused watch has a `cancel_reason` instead.
 */
static const char *get_reply_error(const json_t *reply)
{
    const json_t *error = json_object_get(reply, "error");
    const json_t *message = json_object_get(json_is_object(error) ? error : reply, "message");
    if (json_is_string(message))
        return json_string_value(message);
    if (error == NULL)
        return json_string_value(
            json_object_get(json_object_get(reply, "result"), "cancel_reason"));
    return json_is_string(error) ? json_string_value(error) : "unspecified error";
}

/* Only the body of a refusal is quoted, because that of a success may contain a token. */
static bool parse_reply_line(struct sl_etcd_call *call, long status)
{
    json_t *root = json_loadb(call->line, call->line_bytes, 0, NULL);
    const char *error = get_reply_error(root);
    /* Streams wrap each reply in a "result" object, and other calls do not. */
    const json_t *result = json_object_get(root, "result");
    if (error != NULL && error[0] != '\0')
        sl_utf8_sanitize(call->error, sizeof(call->error), error);
    else if (status != 200)
        sl_libcurl_describe_response(call->error, sizeof(call->error), status, call->line,
                                     call->line_bytes);
    else if (root == NULL)
        strcpy(call->error, "the reply is not JSON");
    call->line_bytes = 0;
    bool is_good =
        call->error[0] == '\0' && call->on_reply(call->context, result != NULL ? result : root);
    json_decref(root);
    return is_good;
}

static bool append_to_line_buffer(struct sl_etcd_call *call, const char *bytes, size_t count)
{
    if (count > LINE_BYTES_MAX - call->line_bytes) {
        snprintf(call->error, sizeof(call->error), "the reply from etcd is too long");
        return false;
    }
    if (call->line_bytes + count > call->line_capacity) {
        size_t capacity = 2 * (call->line_bytes + count);
        char *grown = realloc(call->line, capacity);
        if (grown == NULL)
            return false;
        call->line = grown;
        call->line_capacity = capacity;
    }
    memcpy(call->line + call->line_bytes, bytes, count);
    call->line_bytes += count;
    return true;
}

static bool handle_body_data(void *context, long status, const char *bytes, size_t count)
{
    struct sl_etcd_call *call = context;
    if (status != 200) /* a refusal is one text, which may have several lines */
        return append_to_line_buffer(call, bytes, count);
    while (count > 0) {
        const char *newline = memchr(bytes, '\n', count);
        size_t part = newline != NULL ? (size_t)(newline - bytes) : count;
        if (!append_to_line_buffer(call, bytes, part))
            return false;
        if (newline == NULL)
            return true;
        if (call->line_bytes > 0 && !parse_reply_line(call, status))
            return false;
        bytes += part + 1;
        count -= part + 1;
    }
    return true;
}

static void free_line_buffer(struct sl_etcd_call *call)
{
    free(call->line);
    call->line = NULL;
    call->line_bytes = call->line_capacity = 0;
}

/*
 * Complete the call. First parse any buffered data, because the last reply has no trailing newline.
 */
static void end_call(void *context, long status, const char *failure)
{
    struct sl_etcd_call *call = context;
    char text[SL_HTTP_ERRBUF_SIZE];
    const bool is_refused = status > 200;
    if (is_refused || (call->line_bytes > 0 && failure == NULL))
        parse_reply_line(call, status);
    free_line_buffer(call);
    if (call->error[0] != '\0')
        failure = call->error;
    if (failure != NULL)
        snprintf(text, sizeof(text), "%s", failure);
    call->end(call->context, failure != NULL ? text : NULL);
}

/* ---- Calls ---- */

static int start_request(struct sl_etcd_call *call, struct sl_http *http, struct sl_http_post *post,
                         const char *endpoint, const char *method, json_t *body)
{
    char url[512];
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;
    json_decref(body);
    if (text == NULL)
        return -ENOMEM;
    snprintf(url, sizeof(url), "%s%s", endpoint, method);
    free_line_buffer(call);
    call->error[0] = '\0';
    call->request.context = call;
    call->request.data = handle_body_data;
    call->request.end = end_call;
    post->url = url;
    post->body = text;
    int error = sl_http_begin_post(http, &call->request, post);
    free(text);
    return error;
}

int sl_etcd_call_begin(struct sl_etcd_call *call, struct sl_http *http, const char *endpoint,
                       const char *method, const char *token, json_t *body)
{
    struct sl_http_post post = {
        .token = token, .timeout_ms = call->timeout_ms > 0 ? call->timeout_ms : CALL_TIMEOUT_MS};
    return start_request(call, http, &post, endpoint, method, body);
}

int sl_etcd_stream_begin(struct sl_etcd_call *call, struct sl_http *http, const char *endpoint,
                         const char *method, const char *token, json_t *body)
{
    struct sl_http_post post = {.token = token, .stays_open = true};
    return start_request(call, http, &post, endpoint, method, body);
}

bool sl_etcd_call_send(struct sl_etcd_call *call, const char *text)
{
    return sl_http_send(&call->request, text);
}

void sl_etcd_call_cancel(struct sl_etcd_call *call)
{
    sl_http_cancel(&call->request);
    free_line_buffer(call);
}

/* ---- Values ---- */

char *sl_etcd_decode_bytes(const json_t *encoded, size_t *count)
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

uint64_t sl_etcd_get_u64(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    char *end;
    if (text == NULL || *text < '0' || *text > '9')
        return 0;
    errno = 0;
    unsigned long long number = strtoull(text, &end, 10);
    return errno == 0 && *end == '\0' ? number : 0;
}

json_t *sl_etcd_encode_u64(uint64_t number)
{
    return json_sprintf("%" PRIu64, number);
}

/* ---- Login ---- */

#define PASSWORD_BYTES 256

int sl_etcd_login_begin(struct sl_etcd_call *call, struct sl_http *http, const char *server,
                        const struct sl_authority_store *store)
{
    char password[PASSWORD_BYTES] = "", reason[SL_TEXT_FILE_ERRBUF_SIZE],
         failure[SL_HTTP_ERRBUF_SIZE];
    if (sl_password_file_read(store->password_file, password, sizeof(password) - 1, reason,
                              sizeof(reason)) < 0) {
        snprintf(failure, sizeof(failure), "password file %.100s: %s", store->password_file,
                 reason);
        call->end(call->context, failure);
        return 0;
    }
    const int error =
        sl_etcd_call_begin(call, http, server, "/v3/auth/authenticate", NULL,
                           json_pack("{s:s, s:s}", "name", store->user, "password", password));
    explicit_bzero(password, sizeof(password));
    return error;
}

const char *sl_etcd_parse_token(const json_t *reply, char **token)
{
    const char *text = json_string_value(json_object_get(reply, "token"));
    free(*token);
    *token = text != NULL ? strdup(text) : NULL;
    return *token != NULL ? NULL : "the server returned no authentication token";
}
