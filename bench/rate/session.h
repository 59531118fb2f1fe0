/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Start and end of every command that runs packets: EAL with room for its load, and this
 * thread registered with RCU, offline. */
#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "bench/rate/load.h"

__BEGIN_DECLS

/* *hugepages: in, whether they may be used; out, whether they are. 0, or -1 after one line on
 * stderr. */
int bench_session_start(char **argv, const struct bench_load *load, bool *hugepages);

void bench_session_end(void);

/* Prints one object on a line of stdout, with version and machine, and frees it. */
void bench_json_print(json_t *object);

/* ---- EAL ---- */

struct bench_eal {
    unsigned lcores;    /* each on a CPU of its own, the last ones that this process may use */
    uint32_t memory_mb; /* memory for DPDK */
    const char *device; /* EAL's argument for it; NULL: none. No other PCI device is opened */
};

/* Starts EAL, quietly; lcore 0 is the calling thread. Without enough free hugepages it prints a
 * note and uses none. If hugepages turn out unusable, it restarts the program with --no-huge,
 * because EAL starts only once per process. Returns 0, or -1 after one line on stderr. */
int bench_eal_start(const struct bench_eal *eal, char **argv, bool *hugepages);

__END_DECLS
