/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/keys/certificate_watch.h"

#define DAY_S 86400

void sl_certificate_watch_poll(struct sl_troubles *t, const struct sl_credentials *credentials)
{
    static const char advice[] =
        "sign another with `starling cert sign` (`starling cert show` shows what this one says), "
        "put it in this one's place, and start this node again; others refuse its claims once it "
        "has ended";
    if (credentials == NULL || !credentials->has_authority)
        return;
    uint64_t now_s = t->time_ns / 1000000000, until_s = credentials->certificate.until_s;
    unsigned days = (unsigned)((until_s - now_s) / DAY_S + 1);
    if (now_s > until_s)
        sl_troubles_raise(t, SL_TROUBLE_CERTIFICATE, "", 0, advice,
                          "this node's certificate has ended");
    else if (until_s - now_s < SL_CERTIFICATE_WARNING_S)
        sl_troubles_raise(t, SL_TROUBLE_CERTIFICATE, "", 0, advice,
                          "this node's certificate ends within %u day%s", days,
                          days > 1 ? "s" : "");
    else
        sl_troubles_clear(t, SL_TROUBLE_CERTIFICATE, NULL);
}
