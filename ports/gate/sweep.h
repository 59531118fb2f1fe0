/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Removes what a node has left in the kernel of this network namespace. The caller makes sure that
 * no running node needs it (sl_address_lock_has_gate()). */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

/* Removes all addresses that a node has added, and then the gate from all interfaces except those
 * whose indexes are in `kept`. Returns the number of interfaces that had a gate, or -errno. Needs
 * no rights if there is nothing to remove. */
int sl_gate_sweep(const uint32_t *kept, uint32_t kept_count);

__END_DECLS
