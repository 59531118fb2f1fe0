/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Text utilities: UTF-8 sanitizing, endpoint formatting, tag parsing, and spelling suggestions. */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/tags.h"
#include "lib/options/value.h"

__BEGIN_DECLS

/* ---- UTF-8 ---- */

/* Decode one UTF-8 character (RFC 3629). Return its length in bytes, or 0 if it is invalid. */
size_t sl_utf8_decode(const char *text, uint32_t *code);

/*
 * Copy a string, replacing control characters, invisible characters, and invalid UTF-8 with '?'.
 * Truncate it to fit `out_bytes` (at least 1) and return its length. `out` may equal `text`.
 */
size_t sl_utf8_sanitize(char *out, size_t out_bytes, const char *text);

/*
 * Return true if a character is unsafe to print on a terminal: a control character, a direction
 * mark, or an invisible or unassigned code point.
 */
bool sl_character_is_unsafe(uint32_t code);

/* Return the display width of a safe character (0 to 2). Requires a UTF-8 locale. */
uint32_t sl_character_columns(uint32_t code);

/* ---- Endpoints: 192.0.2.1:7947, [2001:db8::1]:7947 ---- */

#define SL_ENDPOINT_BYTES 56

struct sl_endpoint_text {
    char text[SL_ENDPOINT_BYTES]; /* empty for an endpoint that is not set */
};

struct sl_endpoint_text sl_endpoint_text(const struct sl_endpoint *endpoint);

/* ---- Tags, in the configuration and on the command line ---- */

/*
 * Append the key=value pairs in `text`, separated by commas, spaces, or tabs, to `tags`, one per
 * line (lib/host/tags.h). Return 0, or -EINVAL with a message in `errbuf` and `tags` unchanged.
 */
int sl_tags_add(char tags[SL_TAGS_BYTES_MAX + 1], const char *text, char *errbuf,
                size_t errbuf_size);

/* ---- Suggestions for mistyped words ---- */

/* Return the Levenshtein distance, or UINT32_MAX if either word is 64 bytes or longer. */
uint32_t sl_typo_distance(const char *a, const char *b);

/*
 * Return the largest distance that counts as a typo: a third of the word's length, and at least 2.
 */
uint32_t sl_typo_tolerance(const char *word);

__END_DECLS
