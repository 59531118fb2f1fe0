/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What an agent needs to wait for a subscription. */
#include <sys/cdefs.h>

#include "lib/starling/burst.h"

__BEGIN_DECLS

/* Return true if sl_subscription_read_burst() has work to do. */
bool sl_subscription_has_work(const struct sl_subscription *subscription);

__END_DECLS
