/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The commands of `starling-bench`, each in the file of its name; `sealed` is in packet.c. */
#include <stdbool.h>

#include "bench/command_line.h"

__BEGIN_DECLS

struct bench_command {
    const char *name, *about;
    const struct bench_option *options; /* ends with a nameless entry */

    /* Runs once the options are read. argv is the program's, because EAL may have to restart it.
     * Returns the exit code: 0; 1 if it could not run or found a fault; 2 for wrong usage. */
    int (*run)(char **argv);
};

extern const struct bench_command bench_packet, bench_sealed, bench_generate, bench_compare,
    bench_flow_command, bench_crowd;

__END_DECLS
