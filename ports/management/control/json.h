/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * JSON value helpers. Constructors return NULL if out of memory. Getters return zero or an empty
 * string if a field is missing or has the wrong type, so they are safe on untrusted input and
 * across releases.
 */
#include <jansson.h>
#include <stdint.h>
#include <sys/types.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

/* Create a JSON string, replacing invalid UTF-8 with U+FFFD. */
json_t *sl_json_from_text(const char *text);
json_t *sl_json_from_text_bytes(const char *text, size_t bytes);

/* Like sl_json_from_text(), but return JSON null for an empty string. */
json_t *sl_json_from_text_or_null(const char *text);
/* Encode an ID as a string of 16 hexadecimal digits. */
json_t *sl_json_from_id(uint64_t id);
/* Encode an endpoint, or return JSON null if it is not set. */
json_t *sl_json_from_endpoint(const struct sl_endpoint *e);

/*
 * Return true if the bytes are UTF-8 with no control characters except tab, CR, and LF.
 * bytes[count] must be NUL.
 */
bool sl_json_is_text(const void *bytes, size_t count);

/** Encode bytes as a JSON string in padded base64 (RFC 4648). Return NULL if out of memory. */
json_t *sl_json_encode_base64(const void *bytes, size_t count);

/**
 * Decode a JSON string in canonical, padded base64.
 *
 * @return
 *   The number of bytes written, or -EINVAL if `string` is malformed or the result exceeds `size`.
 */
ssize_t sl_json_decode_base64(const json_t *string, void *out, size_t size);

/*
 * Store text in the field `name`, or binary data in the field "base64", and set the other field to
 * null. The buffer must be NUL-terminated.
 */
void sl_json_set_bytes(json_t *object, const char *name, const void *bytes, size_t count);

/*
 * Decode the output of sl_json_set_bytes(). Return the length, which is 0 if neither field is set.
 * Return -EINVAL if a field is malformed, both are set, or the data exceeds `size`.
 */
ssize_t sl_json_get_bytes(const json_t *object, const char *name, void *out, size_t size);

/* Return a string field. The pointer is valid for as long as `object` is. */
const char *sl_json_get_text(const json_t *object, const char *name);
bool sl_json_field_equals(const json_t *object, const char *name, const char *text);
/* Return true if the field exists and is not JSON null. */
bool sl_json_has_field(const json_t *object, const char *name);

/* Return true if an element of the array is this string. */
bool sl_json_array_has_text(const json_t *array, const char *text);
bool sl_json_get_bool(const json_t *object, const char *name);
uint64_t sl_json_get_u64(const json_t *object, const char *name);
uint64_t sl_json_get_id(const json_t *object, const char *name);
struct sl_endpoint sl_json_get_endpoint(const json_t *object, const char *name);

/* Copy a string field into a buffer, truncating it if necessary. */
void sl_json_copy_text_field(char *out, size_t out_bytes, const json_t *object, const char *name);
#define SL_JSON_COPY(array, object, name) \
    sl_json_copy_text_field(array, sizeof(array), object, name)

/*
 * Sort an array of objects by the string fields in the NULL-terminated list `names`. The array is
 * unchanged if allocation fails.
 */
void sl_json_sort(json_t *array, const char *const *names);

__END_DECLS
