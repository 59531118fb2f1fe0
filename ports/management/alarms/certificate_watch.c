/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/management/alarms/certificate_watch.h"

#include "lib/base/macros.h"

void sl_certificate_watch_poll(struct sl_alarms *alarms, struct sl_certificate_status status)
{
    static const char advice[] =
        "issue a new certificate with `starling cert sign`, replace the file, and run `starling "
        "reload` (or call sl_node_set_certificate() in C, SetCertificate in Go)";
    char warning[SL_CERTIFICATE_WARNING_BYTES];
    if (sl_certificate_format_warning(status.until_s, alarms->time_ns / SL_SECOND_NS, warning))
        sl_alarms_raise(alarms, SL_ALARM_CERT_EXPIRING, "", 0, advice, "%s", warning);
    else
        sl_alarms_clear(alarms, SL_ALARM_CERT_EXPIRING, NULL);
    if (status.is_mass_expiry)
        sl_alarms_raise(alarms, SL_ALARM_MASS_EXPIRY, "", 0,
                        "correct this host's clock, or renew the certificates of all members",
                        "most members' certificates appeared expired at once, so those members "
                        "stay in service until they renew");
    else
        sl_alarms_clear(alarms, SL_ALARM_MASS_EXPIRY, NULL);
}
