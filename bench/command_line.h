/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Table-driven option parser for the benchmark programs. A NULL name terminates a table. */
#include <stdint.h>

enum bench_option_kind {
    BENCH_OPTION_FLAG,     /* bool; takes no value */
    BENCH_OPTION_NUMBER,   /* uint32_t, min..max */
    BENCH_OPTION_DURATION, /* uint32_t milliseconds, min..max; written with a unit */
    BENCH_OPTION_WORD,     /* uint32_t: index into `words` */
    BENCH_OPTION_TEXT,     /* const char * into argv */
    BENCH_OPTION_U64,      /* struct bench_u64 */
};

/** A 64-bit option value, such as a seed, that has no spare value to mean "not given". */
struct bench_u64 {
    uint64_t value;
    bool is_set;
};

/* One option. The same entry drives parsing, --help and error messages. */
struct bench_option {
    const char *name; /* without the dashes */
    enum bench_option_kind kind;
    void *value;
    uint32_t min, max;
    const char *const *words; /* ends with NULL */
    const char *help;
};

/**
 * Parse a command line. Exit with 0 after --help, or with 2 after a one-line error message.
 *
 * @param argv
 *   The command's name, followed by its arguments. Operands are moved to the end.
 * @param usage
 *   The text that --help prints above the list of options.
 * @param max_operands
 *   The maximum number of arguments that are not options.
 * @return
 *   The index of the first operand, or `argc` if there is none.
 */
int bench_options_read(int argc, char **argv, const struct bench_option *options, const char *usage,
                       int max_operands);
