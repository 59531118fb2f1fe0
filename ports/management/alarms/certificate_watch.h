/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Alarms for certificate expiry. Control thread. */
#include "lib/host/certificates.h"
#include "ports/management/alarms/alarms.h"

__BEGIN_DECLS

/** Raise or clear the alarms `cert-expiring` and `mass-expiry`. Call it at least once a second. */
void sl_certificate_watch_poll(struct sl_alarms *alarms, struct sl_certificate_status status);

__END_DECLS
