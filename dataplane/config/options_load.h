/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Loads the daemon's options from flags and the configuration file, and prints their help. */
#include "dataplane/config/options.h"

__BEGIN_DECLS

enum sl_options_result {
    SL_OPTIONS_RUN = 0,
    SL_OPTIONS_EXIT = 1,  /* output such as --help or --version was written to `out` */
    SL_OPTIONS_CHECK = 2, /* --check: validate the options without starting a node */
};

/*
 * Parse the flags and the configuration file. Return an sl_options_result, or -errno with a
 * one-line message in `errbuf`, for which SL_OPTIONS_ERRBUF_SIZE bytes suffice.
 */
int sl_options_load(struct sl_options *options, int argc, char *const argv[], FILE *out,
                    char *errbuf, size_t errbuf_size);

/* Print an example file with the description and default of every option. */
void sl_options_print_example(FILE *out);

struct sl_option;

/* Print an option's description and syntax as comments for the example file. */
void sl_option_print_help(const struct sl_option *option, FILE *out);

__END_DECLS
