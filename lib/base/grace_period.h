/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A retire ticket tracks one RCU grace period. The issuer sets `pending`, and the host clears it
 * with sl_retire_done().
 */

#include "lib/starling/retire.h"

typedef void (*sl_retire_fn)(void *host, struct sl_retire_ticket *ticket);

static inline bool sl_retire_is_pending(const struct sl_retire_ticket *ticket)
{
    return __atomic_load_n(&ticket->pending, __ATOMIC_ACQUIRE) != 0;
}
