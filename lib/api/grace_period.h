/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The issuer's side of a retire ticket. The issuer sets `pending`, and sl_retire_done() clears it.
 */
#include <stdbool.h>

#include "lib/starling/retire.h"

typedef void (*sl_retire_fn)(void *host, struct sl_retire_ticket *ticket);

static inline bool sl_retire_is_pending(const struct sl_retire_ticket *ticket)
{
    return __atomic_load_n(&ticket->pending, __ATOMIC_ACQUIRE) != 0;
}
