/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct bench_eal {
    unsigned lcores;    /* each on a CPU of its own, the last ones that this process may use */
    uint32_t memory_mb; /* memory for DPDK */
    const char
        *devices[2]; /* EAL's arguments for devices; NULL: none. No other PCI device is opened */
};

/* Starts EAL, quietly; lcore 0 is the calling thread. Without enough free hugepages it prints a
 * note and uses none. If hugepages turn out unusable, it restarts the program with --no-huge,
 * because EAL starts only once per process. Returns 0, or -1 after one line on stderr. */
int bench_eal_start(const struct bench_eal *eal, char **argv, bool *hugepages);
