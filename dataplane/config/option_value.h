/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Parsing, comparison, and formatting of option values. */

#include "dataplane/config/option_table.h"

__BEGIN_DECLS

/*
 * Parse `text` into the option's field. Return 0, or -EINVAL with a message in `errbuf` that the
 * caller prefixes with "key = value: ".
 */
int sl_option_parse(const struct sl_option *option, const char *text, struct sl_options *options,
                    char *errbuf, size_t errbuf_size);

/* Format a message into `errbuf` and return -EINVAL. */
int sl_option_format_error(char *errbuf, size_t errbuf_size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Parse ADDRESS/BITS of the family AF_INET or AF_INET6. Return like sl_option_parse(). */
int sl_option_parse_prefix(int family, const char *text, struct sl_options_family *field,
                           char *errbuf, size_t errbuf_size);

/* Return the next word of a comma- or space-separated list, or NULL at the end. */
const char *sl_option_next_word(const char **text, size_t *length);
/* Parse one member name, or a list of them, into zeroed buffers. Return like sl_option_parse(). */
int sl_option_parse_name(char name[SL_NAME_BYTES_MAX + 1], const char *word, size_t length,
                         char *errbuf, size_t errbuf_size);
int sl_option_parse_names(const char *text, char (*names)[SL_NAME_BYTES_MAX + 1], uint32_t *count,
                          uint32_t max, char *errbuf, size_t errbuf_size);

/* Return true if the option has the same value in `a` and `b`. */
bool sl_option_is_equal(const struct sl_option *option, const struct sl_options *a,
                        const struct sl_options *b);

/* Format a choice, number, size, rate, or duration in configuration file syntax. */
void sl_option_format(const struct sl_option *option, const struct sl_options *options, char *out,
                      size_t out_bytes);

__END_DECLS
