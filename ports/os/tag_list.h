/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Tags as an operator writes them, in the configuration and on the command line: key=value words,
 * separated by commas or blanks. The engine gets them as lines (lib/api/tags.h). */
#include <stddef.h>

#include "lib/api/tags.h"

/* Adds the words of `text` to `tags`. Returns 0, or -EINVAL with a sentence in `why` and `tags`
   unchanged. */
int sl_tags_add(char tags[SL_TAGS_BYTES_MAX + 1], const char *text, char *why, size_t why_bytes);
