/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How a node reuses memory that other threads may still read. It knows nothing of these threads: it
 * gives the program a ticket, and the program calls sl_retire_done() when none of them holds
 * anything that it had read before. With liburcu that is call_rcu(). Later the node reuses the
 * memory.
 */
#include <stdbool.h>
#include <stdint.h>

#include <starling/inline.h>

struct sl_retire_ticket {
    /* The program may use it until sl_retire_done(): room for a struct rcu_head. */
    uint64_t host_private[4];
    uint32_t pending; /* 1: pending. Written by the node (1) and sl_retire_done() (0) */
};

typedef void (*sl_retire_fn)(void *host, struct sl_retire_ticket *ticket);

/* Call it once for each ticket, in any thread, but not after the node or pool was destroyed. */
SL_INLINE void sl_retire_done(struct sl_retire_ticket *ticket)
{
    __atomic_store_n(&ticket->pending, 0, __ATOMIC_RELEASE);
}

SL_INLINE bool sl_retire_is_pending(const struct sl_retire_ticket *ticket)
{
    return __atomic_load_n(&ticket->pending, __ATOMIC_ACQUIRE) != 0;
}
