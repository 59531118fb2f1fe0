/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The options of a program, as a table that ends with a nameless entry. */
#include <stdint.h>

enum bench_option_kind {
    BENCH_OPTION_FLAG,   /* bool; takes no value */
    BENCH_OPTION_NUMBER, /* uint32_t, min..max */
    BENCH_OPTION_WORD,   /* uint32_t: index into `words` */
    BENCH_OPTION_TEXT,   /* const char * into argv */
};

/* A row of a command's table, which says what is allowed, what it means, and what errors print. */
struct bench_option {
    const char *name; /* without the dashes */
    enum bench_option_kind kind;
    void *value;
    uint32_t min, max;
    const char *const *words; /* ends with NULL */
    const char *help;
};

/* Reads all of argv. Returns 0, or -1 after printing what was given and what was expected. */
int bench_options_read(int argc, char **argv, const struct bench_option *options);

/* Prints one line per option, with its range or its words. */
void bench_options_print(const struct bench_option *options);
