/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Validates loaded options, and derives the settings of each plane from them. */
#include "dataplane/config/options.h"
#include "lib/base/plane_table.h"

__BEGIN_DECLS

/*
 * Copy validated dual-plane options, substituting [port.b] for [port] so that the same code can
 * handle either port. In the copy, config.v4 and config.v6 are plane b's addresses, and
 * config.second is the endpoint advertised on that plane.
 */
void sl_options_for_plane_b(const struct sl_options *options, struct sl_options *second);

/* If `port` describes plane b, copy its advertised and bound endpoints to `config`. */
void sl_options_copy_plane_b_endpoints(const struct sl_options *port, struct sl_config *config);

/* Describe the configured planes. The result points to `options`. */
struct sl_plane_table sl_options_plane_table(const struct sl_options *options);

/*
 * Fill in derived settings (node name, endpoints) and cross-check all options. This is the last
 * step of sl_options_load(). Return 0, or -errno with a message in `errbuf`.
 */
int sl_options_check(struct sl_options *options, char *errbuf, size_t errbuf_size);

/* Return the section name to show in messages: "port" becomes "port.b" for plane b. */
const char *sl_options_section_for_plane(const struct sl_options *options, const char *section);

/*
 * Format the source of an option's value as "FILE:LINE" or "--section.key". For a default value,
 * use the file name alone if there is a file.
 */
void sl_options_format_source(const struct sl_options *options, const char *section,
                              const char *key, char *out, size_t out_bytes);

/* ---- helpers of modules (config_module.h) ---- */

/* Validation context: the options and a buffer for the error message. */
struct sl_option_check {
    struct sl_options *options;
    char *errbuf;
    size_t errbuf_size;
};

/* Format the error "SOURCE: [section] key: message" and return -EINVAL. */
int sl_option_report_invalid(const struct sl_option_check *check, const char *section,
                             const char *key, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

__END_DECLS
