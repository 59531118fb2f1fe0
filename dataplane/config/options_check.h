/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Validates loaded options, and derives the settings of each plane from them. */
#include "dataplane/config/options.h"

__BEGIN_DECLS

/* Copies checked options that have two planes, with [port.b] in the place of [port], so that all
 * that works on a port works on either. config.v4 and config.v6 of the copy are plane b's,
 * and config.second is what the node claims there. */
void sl_options_of_second(const struct sl_options *options, struct sl_options *second);

/* Sets what `config` claims in the plane of `port`, which may be a copy for the second one. */
void sl_options_claim(const struct sl_options *port, struct sl_config *config);

/* Is this address on the link of [port.b], and not on that of [port]? */
bool sl_options_is_on_second(const struct sl_options *options, const uint8_t ip[16]);

/* The last step of sl_options_load(): fills in what follows from several keys (host name,
   endpoints), and checks the whole. Returns 0, or -EINVAL and one line in `why`. */
int sl_options_check(struct sl_options *options, char *why, size_t why_bytes);

/* The name of `section` in the file: "port" is "port.b" in the options of plane b. */
const char *sl_options_section(const struct sl_options *options, const char *section);

/* "FILE:LINE" or "--section.key": where a key got its value; for a default, the file or, without
 * one, "--section.key". */
void sl_options_where(const struct sl_options *options, const char *section, const char *key,
                      char *out, size_t out_bytes);

/* ---- helpers of modules (config_module.h) ---- */

/* Options that are being checked, and where the reason of a refusal goes. */
struct sl_option_check {
    struct sl_options *options;
    char *why;
    size_t why_bytes;
};

/* Writes "WHERE: [section] key: sentence", and returns -EINVAL. */
int sl_check_refuse(const struct sl_option_check *check, const char *section, const char *key,
                    const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Is this one host on the link of a port that the node polls? */
bool sl_options_is_on_polled_link(const struct sl_options *options, const uint8_t ip[16]);

__END_DECLS
