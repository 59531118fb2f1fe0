/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/grace_period.h"

void sl_retire_done(struct sl_retire_ticket *ticket)
{
    __atomic_store_n(&ticket->pending, 0, __ATOMIC_RELEASE);
}
