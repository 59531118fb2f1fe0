/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* UTF-8 characters (RFC 3629). Nothing here depends on the locale. */
#include <stddef.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

/*
 * Decode the first character of `text`, reading at most `bytes` bytes, which must not be 0, and
 * never past a NUL. Return its length in bytes, or 0 if it is invalid.
 */
size_t sl_utf8_next(const char *text, size_t bytes, uint32_t *code);

/* Return true for a control or format character, or for one that has no glyph and no width. */
bool sl_character_is_invisible(uint32_t code);

/* Return true for any quotation mark or bracket outside ASCII. */
bool sl_character_is_typographic_delimiter(uint32_t code);

__END_DECLS
