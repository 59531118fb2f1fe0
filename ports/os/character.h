/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Decides which UTF-8 characters people may see unchanged, in a terminal or a log. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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
