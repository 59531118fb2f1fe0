/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A subcommand's options: one table says what is allowed, what it means, and what errors print. */
#include <stdbool.h>
#include <stdint.h>

enum bench_option_kind {
    BENCH_OPTION_FLAG,   /* bool; takes no value */
    BENCH_OPTION_NUMBER, /* uint32_t, min..max */
    BENCH_OPTION_WORD,   /* uint32_t: index into `words` */
    BENCH_OPTION_TEXT,   /* const char * into argv */
};

struct bench_option {
    const char *name; /* without the dashes */
    enum bench_option_kind kind;
    void *value;
    uint32_t min, max;
    const char *const *words; /* ends with NULL */
    const char *help;
};

/* Reads argv from argv[2] on. `options` ends with a nameless entry. Returns 0, or -1 after printing
 * to stderr what was given and what was expected. */
int bench_arguments_read(int argc, char **argv, const struct bench_option *options);

/* One line per option, its range and words included. */
void bench_arguments_print(const struct bench_option *options);
