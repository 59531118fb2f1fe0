/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* From the text of one value to its field, and back for the example file. */
#include <stdbool.h>

#include "dataplane/config/option_table.h"

__BEGIN_DECLS

/* Returns 0, or -EINVAL and in `errbuf` what is wrong with the value, to follow "key = value: ". */
int sl_option_parse(const struct sl_option *option, const char *text, struct sl_options *options,
                    char *errbuf, size_t why_bytes);

/* Writes the sentence into `errbuf`, and returns -EINVAL. */
int sl_option_refuse(char *errbuf, size_t why_bytes, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The next word of a list separated by commas or blanks; NULL at the end. */
const char *sl_option_next_word(const char **text, size_t *length);
/* These two copy members' names into zeroed fields, and return like sl_option_parse(). */
int sl_option_take_name(char name[SL_NAME_BYTES_MAX + 1], const char *word, size_t length,
                        char *errbuf, size_t why_bytes);
int sl_option_parse_names(const char *text, char (*names)[SL_NAME_BYTES_MAX + 1], uint32_t *count,
                          uint32_t most, char *errbuf, size_t why_bytes);

/* The key has the same value in both. */
bool sl_option_is_equal(const struct sl_option *option, const struct sl_options *a,
                        const struct sl_options *b);

/* The field of a CHOICE, NUMBER, SIZE or DURATION as one would write it. */
void sl_option_format(const struct sl_option *option, const struct sl_options *options, char *out,
                      size_t out_bytes);

__END_DECLS
