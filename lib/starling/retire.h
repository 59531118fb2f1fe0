/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Deferred memory reclamation (RCU) for programs that read a node from several threads.
 *
 * When a node or pool replaces data that readers may still hold, it passes a ticket to
 * sl_node_options::retire. It reuses the memory only after you return the ticket. With liburcu,
 * return it from a call_rcu() callback.
 */
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A request to wait for one grace period. The library allocates and owns it. */
struct sl_retire_ticket {
    /** Scratch space for the application until sl_retire_done(). It fits a `struct rcu_head`. */
    uint64_t host_private[4];
    /** Private to the library. */
    uint32_t pending;
};

/**
 * Report that every reader has passed a quiescent state since the ticket was issued.
 *
 * Call this function once per ticket, from any thread, before the node or pool is destroyed.
 *
 * @param ticket
 *   Ticket that was passed to the `retire` callback. Must not be NULL.
 */
void sl_retire_done(struct sl_retire_ticket *ticket);

#ifdef __cplusplus
}
#endif
