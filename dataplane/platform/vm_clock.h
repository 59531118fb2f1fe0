/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Whether the host has put this virtual machine back to a snapshot, or moved it. Linux shows that
 * in /dev/vmclock0 (since 6.13), if the hypervisor has the device. Control thread. */
#include <stdint.h>

__BEGIN_DECLS

#define SL_VM_CLOCK_PATH "/dev/vmclock0"

/* A descriptor, or -errno: this machine has no such device, or does not let the node read it. */
int sl_vm_clock_open(const char *path);

/* Returns a number that changes each time the machine is restored or moved; 0: it cannot be
 * read. */
uint64_t sl_vm_clock_generation(int fd);

__END_DECLS
