/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* EAL and RCU setup for the commands that process packets. */
#include <stdint.h>

#include <jansson.h>

#include "bench/rate/load.h"

__BEGIN_DECLS

/*
 * Initialize EAL and register this thread with RCU, offline. *hugepages is cleared if too few are
 * free. Return 0, or -1 after printing an error.
 */
int bench_session_start(char **argv, const struct bench_load *load, bool *hugepages);

void bench_session_end(void);

/* Add the version and host to the object, print it on one line, and release it. */
void bench_json_print(json_t *object);

/* ---- EAL ---- */

struct bench_eal {
    unsigned lcores;    /* number of lcores, pinned to the highest available CPUs */
    uint32_t memory_mb; /* memory for DPDK */
    const char *device; /* EAL argument for the only device to probe, or NULL */
};

/* Starts EAL, quietly; lcore 0 is the calling thread. Without enough free hugepages it prints a
 * note and uses none. If hugepages turn out unusable, it restarts the program with --no-huge,
 * because EAL starts only once per process. Returns 0, or -1 after printing an error. */
int bench_eal_start(const struct bench_eal *eal, char **argv, bool *hugepages);

__END_DECLS
