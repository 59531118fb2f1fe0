/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The text form of a key-value key, for JSON and the command line. \xHH stands for any byte, and
 * \\ for a backslash. Every other character stands for itself.
 */
#include <stddef.h>
#include <sys/cdefs.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

#define SL_KEY_TEXT_BYTES_MAX (4 * SL_KEY_BYTES_MAX)

/* Describes a valid key in error messages. */
#define SL_KEY_TEXT_SYNTAX "1 to 63 bytes, with control characters and backslashes escaped"

struct sl_key_text {
    char text[SL_KEY_TEXT_BYTES_MAX + 1];
};

/* Format a key. Unless all of it is visible text, only printable ASCII stays unescaped. */
struct sl_key_text sl_key_to_text(const char *key, size_t key_bytes);

/* Parse a key, without adding a NUL. Return its length, which is at least 1, or -EILSEQ. */
int sl_key_from_text(const char *text, char key[SL_KEY_BYTES_MAX]);

__END_DECLS
