/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Says when this node's certificate ends soon: from then on all others refuse what it says. Control
 * thread. */
#include "dataplane/report/troubles.h"
#include "lib/api/credentials.h"

__BEGIN_DECLS

/* Long enough before the end for people who change certificates once a month. */
#define SL_CERTIFICATE_WARNING_S (30u * 86400)

/* Once a second. credentials: NULL: members do not sign. */
void sl_certificate_watch_poll(struct sl_troubles *troubles,
                               const struct sl_credentials *credentials);

__END_DECLS
