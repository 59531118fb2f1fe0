/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The subcommands of starling-bench. */

#include "bench/command_line.h"

__BEGIN_DECLS

struct bench_command {
    const char *name, *about;
    const struct bench_option *options; /* terminated by an entry with a NULL name */

    /*
     * Run the command after its options are parsed. argv is needed to re-execute the program if EAL
     * initialization fails. Return 0 on success, 1 on failure or 2 for a usage error.
     */
    int (*run)(char **argv);
};

extern const struct bench_command bench_packet, bench_encrypted, bench_generate, bench_compare,
    bench_replicate, bench_flow_command, bench_crowd;

__END_DECLS
