/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Facts about a kernel interface that DPDK's drivers do not pass on. Control thread. */
#include <stdbool.h>
#include <stdint.h>

/* Returns 0 if the kernel does not report an MTU. */
uint16_t sl_interface_mtu(const char *name);
/* 0 or -errno. */
int sl_interface_set_mtu(const char *name, uint16_t mtu);
/* Whether its frames have MAC addresses, unlike those of loopback, tun and WireGuard. Returns true
 * if the kernel does not report it. */
bool sl_interface_has_ethernet(const char *name);
uint32_t sl_interface_receive_queues(const char *name);
/* Makes the kernel hand over UDP datagrams singly, which it would merge for a host that forwards
 * them (GRO). Returns 1 if it did merge them, 0 if it did not, or -errno. */
int sl_interface_stop_merging(const char *name);
