/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Counts the packets that the kernel drops when an af_packet RX ring is full, which the driver does
 * not report. Start and stop it on the control thread; any thread may read it.
 */
#include <stdint.h>

#include "lib/host/limits.h"
#include "ports/packet_io/device/spec.h"

__BEGIN_DECLS

struct sl_kernel_missed {
    unsigned count;
    int fd[SL_WORKERS_MAX]; /* the driver's sockets */
    uint64_t total; /* drops so far; summed atomically, as each read resets the kernel's count */
};

/* Starts counting on a started device. Counts nothing for other kinds of port. */
void sl_kernel_drop_counter_init(struct sl_kernel_missed *missed, const struct sl_port_spec *spec);

/* Returns the frames missed since sl_kernel_drop_counter_init(). */
uint64_t sl_kernel_drop_counter_read(struct sl_kernel_missed *missed);

void sl_kernel_drop_counter_close(struct sl_kernel_missed *missed);

__END_DECLS
