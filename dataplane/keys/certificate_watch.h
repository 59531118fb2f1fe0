/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Warns before this node's certificate ends, because after its end all others refuse the node's
 * claims. Control thread. */
#include "dataplane/monitor/troubles.h"
#include "lib/api/credentials.h"

__BEGIN_DECLS

/* The warning comes early enough for people who change certificates once a month. */
#define SL_CERTIFICATE_WARNING_S (30u * 86400)

/* Call it once a second. credentials: NULL: members do not sign. */
void sl_certificate_watch_poll(struct sl_troubles *troubles,
                               const struct sl_credentials *credentials);

__END_DECLS
