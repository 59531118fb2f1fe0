/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Loads the daemon's options from flags and the configuration file, and prints their help. */
#include "dataplane/config/options.h"

__BEGIN_DECLS

enum sl_options_answer {
    SL_OPTIONS_RUN = 0,
    SL_OPTIONS_ANSWERED = 1, /* --help, --version or --print-config: written to `out` */
    SL_OPTIONS_CHECK = 2,    /* --check: the options are loaded, but no node is to run */
};

/* Reads flags and file. Returns an sl_options_answer, or -errno and one line in `errbuf`
   (SL_OPTIONS_WHY bytes are enough) that says where, what and what to do. */
int sl_options_load(struct sl_options *options, int argc, char *const argv[], FILE *out,
                    char *errbuf, size_t why_bytes);

/* The example file: every key with its meaning, unit and default. */
void sl_options_print_example(FILE *out);

struct sl_option;

/* Writes a key's help and the form of its value, as comments of the example file. */
void sl_option_print_help(const struct sl_option *option, FILE *out);

__END_DECLS
