/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Frames that the kernel dropped because a ring of af_packet's driver was full, which that driver
 * does not count. Internal to port.c. The control thread starts and stops; any thread reads.
 */
#include <stdint.h>

#include "lib/api/limits.h"
#include "ports/device/spec.h"

__BEGIN_DECLS

struct sl_kernel_missed {
    unsigned count;
    int fd[SL_WORKERS_MAX]; /* the driver's sockets */
    uint64_t taken; /* the atomic sum of all reads, because each read resets the kernel's count */
};

/* Starts counting on a started device. Counts nothing for other kinds of port. */
void sl_kernel_missed_start(struct sl_kernel_missed *missed, const struct sl_port_spec *spec);

/* Returns the frames missed since sl_kernel_missed_start(). */
uint64_t sl_kernel_missed_read(struct sl_kernel_missed *missed);

void sl_kernel_missed_stop(struct sl_kernel_missed *missed);

__END_DECLS
