/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Removes what a node has left in the kernel of this network namespace. The caller makes sure that
 * no running node needs it (sl_address_lock_has_gate()). */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

/* Whether an interface has a gate with this mark (struct sl_gate). */
bool sl_gate_has_mark(uint32_t mark);

/* Removes all addresses that a node has added, and then the gate from all interfaces except those
 * whose indexes are in `kept`. Returns the number of interfaces that had a gate, or -errno. Needs
 * no rights if there is nothing to remove. */
int sl_gate_sweep(const uint32_t *kept, uint32_t kept_count);

__END_DECLS
