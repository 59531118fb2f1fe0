/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The commands of `starling-bench`, each in the file of its name; `lib` in library.c,
 * and `sealed` in packet.c. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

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

struct bench_command {
    const char *name, *about;
    const struct bench_option *options; /* ends with a nameless entry */

    /* Runs once the options are read. argv is the program's, because EAL may have to restart it.
     * Returns the exit code: 0; 1 if it could not run or found a fault; 2 for wrong usage. */
    int (*run)(char **argv);
};

extern const struct bench_command bench_packet, bench_sealed, bench_generate, bench_library,
    bench_compare;

__END_DECLS
