/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Single values in JSON. Functions that make a value return NULL without memory. Functions that
 * read a field return zero or an empty text if the field is missing or has another type, so the
 * other side may be of any release, or hostile. */
#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

/* Both make a string, in which bytes that are not UTF-8 become U+FFFD. */
json_t *sl_text_json(const char *text);
json_t *sl_text_json_bytes(const char *text, size_t bytes);

json_t *sl_text_json_or_null(const char *text);             /* null for an empty text */
json_t *sl_text_json_id(uint64_t id);                       /* 16 hexadecimal digits */
json_t *sl_text_json_endpoint(const struct sl_endpoint *e); /* null if it is not set */

/* Returns whether the bytes are UTF-8 without control characters, except tabs and line ends. A zero
 * must follow them. */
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

/* Adds up to SL_VALUE_BYTES_MAX bytes to an object: text as the field `name`, other bytes as the
 * field "base64". The other field is null. A zero must follow the bytes. */
void sl_json_set_bytes(json_t *object, const char *name, const void *bytes, size_t count);

/* Reverses sl_json_set_bytes(). Returns the count; -EINVAL: the fields are malformed, both are set,
 * or the bytes exceed `room`. */
ssize_t sl_json_bytes(const json_t *object, const char *name, void *out, size_t room);

const char *sl_json_text(const json_t *object, const char *name); /* valid as long as `object` */
bool sl_json_is(const json_t *object, const char *name, const char *text);
bool sl_json_has(const json_t *object, const char *name); /* the field exists, and is not null */
bool sl_json_flag(const json_t *object, const char *name);
uint64_t sl_json_number(const json_t *object, const char *name);
uint64_t sl_json_id(const json_t *object, const char *name);
struct sl_endpoint sl_json_endpoint(const json_t *object, const char *name);

/* Copies a text into a buffer, and cuts it to fit. */
void sl_json_copy(char *out, size_t out_bytes, const json_t *object, const char *name);
#define SL_JSON_COPY(array, object, name) sl_json_copy(array, sizeof(array), object, name)

/* Sorts an array of objects by the texts in the fields `names`, which end with NULL. Without
 * memory, the order stays. */
void sl_json_sort(json_t *array, const char *const *names);

__END_DECLS
