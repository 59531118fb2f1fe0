/* SPDX-License-Identifier: BSD-3-Clause */
/* JSON value helpers, based on jansson. */
#include "ports/management/control/json.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "ports/os/plain_text.h"

/* ---- Writing ---- */

json_t *sl_json_from_text(const char *text)
{
    return sl_json_from_text_bytes(text, strlen(text));
}

json_t *sl_json_from_text_bytes(const char *text, size_t text_bytes)
{
    json_t *string = json_stringn(text, text_bytes); /* fails unless the text is UTF-8 */
    char *clean = string == NULL ? malloc(3 * text_bytes + 4) : NULL;
    size_t at = 0;
    if (clean == NULL)
        return string;
    for (const char *end = text + text_bytes; text < end;) {
        uint32_t code;
        size_t bytes = sl_utf8_decode(text, &code);
        memcpy(clean + at, bytes != 0 ? text : "\xef\xbf\xbd", bytes != 0 ? bytes : 3);
        at += bytes != 0 ? bytes : 3;
        text += bytes != 0 ? bytes : 1;
    }
    string = json_stringn(clean, at);
    free(clean);
    return string;
}

json_t *sl_json_from_text_or_null(const char *text)
{
    return text[0] != '\0' ? sl_json_from_text(text) : json_null();
}

json_t *sl_json_from_id(uint64_t id)
{
    char text[17];
    snprintf(text, sizeof(text), "%016" PRIx64, id);
    return json_string(text);
}

json_t *sl_json_from_endpoint(const struct sl_endpoint *e)
{
    return sl_json_from_text_or_null(sl_endpoint_text(e).text);
}

bool sl_json_is_text(const void *bytes, size_t count)
{
    uint32_t code;
    for (size_t at = 0, char_bytes; at < count; at += char_bytes) {
        char_bytes = sl_utf8_decode((const char *)bytes + at, &code);
        const bool is_control = code < 0x20 || (code >= 0x7f && code <= 0x9f);
        if (char_bytes == 0 || char_bytes > count - at ||
            (is_control && code != '\t' && code != '\n' && code != '\r'))
            return false;
    }
    return true;
}

json_t *sl_json_encode_base64(const void *bytes, size_t count)
{
    const size_t size = sodium_base64_encoded_len(count, sodium_base64_VARIANT_ORIGINAL);
    char *text = malloc(size);
    if (text == NULL)
        return NULL;
    json_t *string =
        json_string(sodium_bin2base64(text, size, bytes, count, sodium_base64_VARIANT_ORIGINAL));
    free(text);
    return string;
}

void sl_json_set_bytes(json_t *object, const char *name, const void *bytes, size_t count)
{
    const bool is_text = sl_json_is_text(bytes, count);
    json_object_set_new(object, name, is_text ? json_stringn(bytes, count) : json_null());
    json_object_set_new(object, "base64",
                        is_text ? json_null() : sl_json_encode_base64(bytes, count));
}

/* ---- Reading ---- */

ssize_t sl_json_decode_base64(const json_t *string, void *out, size_t size)
{
    const char *text = json_string_value(string);
    const size_t length = json_string_length(string);
    size_t count;
    /* libsodium 1.0.18 decodes non-ASCII bytes as '/' where char is signed. */
    for (size_t i = 0; i < length; i++) {
        if (!isascii(text[i]))
            return -EINVAL;
    }
    if (text == NULL || sodium_base642bin(out, size, text, length, NULL, &count, NULL,
                                          sodium_base64_VARIANT_ORIGINAL) != 0)
        return -EINVAL;
    return (ssize_t)count;
}

ssize_t sl_json_get_bytes(const json_t *object, const char *name, void *out, size_t size)
{
    const bool has_text = sl_json_has_field(object, name),
               is_encoded = sl_json_has_field(object, "base64");
    const json_t *string = json_object_get(object, is_encoded ? "base64" : name);
    const size_t length = json_string_length(string);
    if (!has_text && !is_encoded)
        return 0;
    if (!json_is_string(string) || (has_text && (is_encoded || length > size)))
        return -EINVAL;
    if (is_encoded)
        return sl_json_decode_base64(string, out, size);
    memcpy(out, json_string_value(string), length);
    return (ssize_t)length;
}

const char *sl_json_get_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

bool sl_json_field_equals(const json_t *object, const char *name, const char *text)
{
    return strcmp(sl_json_get_text(object, name), text) == 0;
}

bool sl_json_array_has_text(const json_t *array, const char *text)
{
    for (size_t i = 0; json_is_string(json_array_get(array, i)); i++) {
        if (strcmp(json_string_value(json_array_get(array, i)), text) == 0)
            return true;
    }
    return false;
}

bool sl_json_has_field(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    return value != NULL && !json_is_null(value);
}

bool sl_json_get_bool(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

uint64_t sl_json_get_u64(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

uint64_t sl_json_get_id(const json_t *object, const char *name)
{
    return strtoull(sl_json_get_text(object, name), NULL, 16);
}

struct sl_endpoint sl_json_get_endpoint(const json_t *object, const char *name)
{
    char address[INET6_ADDRSTRLEN] = "";
    const char *text = sl_json_get_text(object, name), *colon = strrchr(text, ':');
    struct sl_endpoint e = {.port = colon != NULL ? (uint16_t)strtoul(colon + 1, NULL, 10) : 0};
    uint8_t v4[4];
    if (sscanf(text, "[%45[^]]", address) == 1 && inet_pton(AF_INET6, address, e.ip) == 1)
        return e;
    if (sscanf(text, "%45[^:]", address) == 1 && inet_pton(AF_INET, address, v4) == 1)
        return sl_endpoint_v4(v4, e.port);
    return (struct sl_endpoint){.port = 0};
}

void sl_json_copy_text_field(char *out, size_t out_bytes, const json_t *object, const char *name)
{
    const char *text = sl_json_get_text(object, name);
    const size_t bytes = strnlen(text, out_bytes - 1);
    memcpy(out, text, bytes);
    out[bytes] = '\0';
}

static int compare_by_fields(const void *a, const void *b, void *names)
{
    int order = 0;
    for (const char **name = names; order == 0 && *name != NULL; name++)
        order = strcmp(sl_json_get_text(*(json_t *const *)a, *name),
                       sl_json_get_text(*(json_t *const *)b, *name));
    return order;
}

void sl_json_sort(json_t *array, const char *const *names)
{
    const size_t count = json_array_size(array);
    json_t **all = calloc(count + 1, sizeof(json_t *));
    if (all == NULL)
        return;
    for (size_t i = 0; i < count; i++)
        all[i] = json_incref(json_array_get(array, i));
    qsort_r(all, count, sizeof(json_t *), compare_by_fields, (void *)(uintptr_t)names);
    for (size_t i = 0; i < count; i++)
        json_array_set_new(array, i, all[i]);
    free(all);
}
