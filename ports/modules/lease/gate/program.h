/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The gate's BPF programs and their maps. Once the deadline of an address has passed, one program
 * drops what comes for the address, and the other what leaves from it, also ARP and neighbour
 * advertisements. No process has to run for that. Needs Linux 5.8, and CAP_BPF and CAP_NET_ADMIN to
 * load. Addresses have the form of struct sl_endpoint.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_GATE_NAME      "starling_gate" /* as `tc filter show` prints it */
#define SL_GATE_DEADLINES 128u
#define SL_GATE_BYTES     (SL_GATE_DEADLINES * sizeof(uint64_t))
#define SL_GATE_AHEAD_NS  (1ull << 32) /* a deadline this far ahead counts as passed */
#define SL_GATE_MARKS     0xfffffu     /* the bits of a mark */

enum sl_gate_way { SL_GATE_IN, SL_GATE_OUT, SL_GATE_WAYS };

struct sl_gate {
    uint32_t mark; /* says whose gate it is; the caller sets it */
    int addresses; /* a map from an address to the index of its deadline */
    int programs[SL_GATE_WAYS];
    uint32_t program_ids[SL_GATE_WAYS];
};

/* Creates the map of deadlines: times of CLOCK_BOOTTIME in ns, all 0 at first. A process that has
 * mapped its SL_GATE_BYTES writes them without rights or system calls. Returns the descriptor, or
 * -errno. */
int sl_gate_create_deadlines(void);

/* Loads both programs; filter.h attaches them. 0 or -errno. The descriptors stay open until the
 * process ends. */
int sl_gate_load(struct sl_gate *gate, int deadlines);

/* Makes the address depend on the deadline with this index. 0 or -errno. */
int sl_gate_guard(const struct sl_gate *gate, const uint8_t ip[16], uint32_t index);

/* Counts the programs on the interface's tcx hook (Linux 6.6), which run before all filters. */
uint32_t sl_gate_programs_before(uint32_t link, enum sl_gate_way way);

__END_DECLS
