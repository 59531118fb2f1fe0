/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* DPDK's environment layer, started once per process with the arguments that a node needs. Control
 * thread; main lcore 0 is that thread, lcore i + 1 is worker i. */
#include <stdint.h>

#include "dataplane/config/options.h"
#include "ports/device/spec.h"

__BEGIN_DECLS

struct sl_eal_config {
    const struct sl_port_spec *specs[SL_PLANES + 1]; /* NULL follows the last */
    bool is_missing[SL_PLANES]; /* this port's device is not there yet: only its driver is loaded */
    unsigned workers;           /* lcores besides the main one, and queue pairs of the port */
    enum sl_huge huge;
    uint32_t memory_mb;
    uint32_t unused_mb;   /* without huge pages, DPDK does not get this part of memory_mb */
    const uint16_t *cpus; /* worker i runs on cpus[i % cpu_count] */
    uint32_t cpu_count;   /* 0: all lcores may run on every CPU that the process may use */
    bool telemetry;       /* EAL serves its telemetry socket, in DPDK's run-time directory */
};

/* Returns 0, or -errno after logging one line. -EAGAIN, without a line: DPDK did not start in huge
 * pages, perhaps because another process took them meanwhile. DPDK starts once in a process, so the
 * program must execute itself again, and this function then takes ordinary pages. Leaves nothing in
 * DPDK's run-time directory, or with telemetry only its sockets, which the next start replaces. */
int sl_eal_start(const struct sl_eal_config *config);
void sl_eal_stop(void);

/* 0 if this process may use all of these CPUs, else -EINVAL after logging one line. */
int sl_eal_check_cpus(const uint16_t *cpus, uint32_t cpu_count);

static inline unsigned sl_eal_lcore(unsigned worker)
{
    return worker + 1;
}

__END_DECLS
