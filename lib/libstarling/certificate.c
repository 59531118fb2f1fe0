/* SPDX-License-Identifier: BSD-3-Clause */
/* Replaces the certificate of a running node. */
#include <errno.h>

#include "lib/gossip/node/core.h"
#include "lib/host/certificates.h"
#include "lib/libstarling/embedded.h"

int sl_node_set_certificate(struct sl_node *node, const char *text, char errbuf[SL_ERRBUF_SIZE])
{
    const struct sl_engine *engine = sl_node_engine(node);
    struct sl_certificate certificate;
    char reason[SL_ERRBUF_SIZE];
    if (engine == NULL)
        return -EBADF;
    if (text == NULL)
        return sl_node_fail_einval(errbuf, "argument 'certificate' must not be NULL");
    if (sl_node_trust_parse_renewal(&engine->config, text, &certificate, reason) != 0)
        return sl_node_fail_einval(errbuf, reason);
    const int rc =
        sl_node_run_command(node, 0, sl_engine_set_certificate, &certificate, sizeof(certificate));
    if (rc == -EKEYEXPIRED)
        return sl_node_fail_einval(errbuf, sl_certificate_strerror(rc));
    return rc == -EALREADY ? 0 : rc;
}
