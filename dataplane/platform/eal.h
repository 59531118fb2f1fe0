/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * DPDK EAL initialization, once per process. The control thread is main lcore 0, and worker i is
 * lcore i + 1.
 */
#include <stdint.h>

#include "dataplane/config/options.h"
#include "ports/packet_io/device/spec.h"

__BEGIN_DECLS

struct sl_eal_config {
    const struct sl_port_spec *specs[SL_PLANES + 1]; /* NULL-terminated */
    bool is_missing[SL_PLANES]; /* the device does not exist yet, so only load its driver */
    unsigned workers;           /* number of worker lcores, and of queue pairs per port */
    enum sl_huge huge;
    uint32_t memory_mb;
    const char *memory_needs; /* for errors: what needs that memory */
    uint32_t unused_mb;       /* subtracted from memory_mb when running without hugepages */
    const uint16_t *cpus;     /* worker i runs on cpus[i % cpu_count] */
    uint32_t cpu_count;       /* 0 lets every lcore use all of the process's CPUs */
    bool telemetry;           /* EAL serves its telemetry socket, in DPDK's run-time directory */
    const char *extra_args;   /* the value of eal.args */
};

/*
 * Initialize the EAL. Return 0, or log the error and return -errno.
 *
 * -EAGAIN, which is not logged, means that initialization with hugepages failed in auto mode. The
 * EAL cannot be initialized twice, so the caller must re-execute the program, which then runs
 * without hugepages.
 *
 * Nothing remains in DPDK's runtime directory except the telemetry sockets, if enabled.
 */
int sl_eal_start(const struct sl_eal_config *config);
void sl_eal_stop(void);

/* Return 0 if this process may use all of the CPUs, or log the error and return -EINVAL. */
int sl_eal_check_cpus(const uint16_t *cpus, uint32_t cpu_count);

static inline unsigned sl_eal_worker_lcore(unsigned worker)
{
    return worker + 1;
}

__END_DECLS
