/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Text that people read and write. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/api/tags.h"
#include "lib/options/value.h"

__BEGIN_DECLS

/* ---- which UTF-8 characters a terminal or a log may show unchanged ---- */

/* Returns the bytes of the character at `text` (RFC 3629: shortest form, no surrogates); 0: it is
   not valid. */
size_t sl_character(const char *text, uint32_t *code);

/* Copies a text, each harmful character (controls, as below) or byte that is not UTF-8 as '?'. What
   does not fit is left out. Returns the length; out_bytes >= 1; `out` may be `text`. */
size_t sl_character_clean(char *out, size_t out_bytes, const char *text);

/* Whether a terminal might execute the character, or show the text around it wrongly: controls (C0,
   DEL, C1), direction marks, characters without width or not assigned by Unicode. */
bool sl_character_is_unsafe(uint32_t code);

/* Columns of a safe character: 0, 1 or 2. The locale must be a UTF-8 one. */
uint32_t sl_character_columns(uint32_t code);

/* ---- endpoints: 192.0.2.1:7947, [2001:db8::1]:7947 ---- */

#define SL_ENDPOINT_BYTES 56

struct sl_endpoint_text {
    char text[SL_ENDPOINT_BYTES]; /* empty for an endpoint that is not set */
};

struct sl_endpoint_text sl_endpoint_text(const struct sl_endpoint *endpoint);

/* ---- tags, in the configuration and on the command line ---- */

/* Adds the key=value words of `text`, separated by commas or blanks, to `tags` as lines
 * (lib/api/tags.h). Returns 0, or -EINVAL with a sentence in `errbuf` and `tags` unchanged. */
int sl_tags_add(char tags[SL_TAGS_BYTES_MAX + 1], const char *text, char *errbuf, size_t why_bytes);

/* ---- suggestions for mistyped words ---- */

/* Levenshtein's distance; UINT32_MAX if a word has 64 bytes or more. */
uint32_t sl_typo_distance(const char *a, const char *b);

/* The largest distance that counts as a typing error: a third of the word, two letters in short
 * ones. */
uint32_t sl_typo_tolerance(const char *word);

__END_DECLS
