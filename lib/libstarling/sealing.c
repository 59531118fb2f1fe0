/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/libstarling/sealing.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/libstarling/node_options.h"

/* Parse and activate the cluster keys in `keys`. Error messages are prefixed with `name`. */
static int load_keys(struct sl_key_store *store, const char *name, const char *keys,
                     uint64_t now_ns, char *errbuf)
{
    char reason[SL_ERRBUF_SIZE];
    struct sl_key_ring *ring = sl_key_store_clear_inactive_ring(store);
    if (sl_key_ring_parse(keys, strlen(keys), ring, reason, sizeof(reason)) == 0) {
        const char *suite = sl_key_store_missing_suite(store, ring);
        if (suite == NULL) {
            sl_key_store_activate(store, now_ns);
            return 0;
        }
        snprintf(reason, sizeof(reason), "no crypto library supports %s on this host", suite);
    }
    if (errbuf != NULL)
        snprintf(errbuf, SL_ERRBUF_SIZE, "%s: %.*s", name, SL_ERRBUF_SIZE - 20, reason);
    return -EINVAL;
}

int sl_node_sealing_set_keys(struct sl_key_store *store, const char *keys, uint64_t now_ns,
                             char *errbuf)
{
    return load_keys(store, "keys", keys, now_ns, errbuf);
}

int sl_node_sealing_create(const struct sl_node_options *options, struct sl_config *config,
                           struct sl_key_store **out, char errbuf[SL_ERRBUF_SIZE])
{
    if (options->keys == NULL && !options->is_insecure)
        return sl_node_fail_einval(
            errbuf, "options.keys is NULL: pass the text of a key file from `starling "
                    "keygen`, or set options.is_insecure to run without encryption");
    if (options->keys == NULL)
        return 0;
    *out =
        sl_key_store_create(sl_node_generate_secret(options), options->unix_time_ns / SL_SECOND_NS);
    if (*out == NULL)
        return -ENOMEM;
    const int rc = load_keys(*out, "options.keys", options->keys, 0, errbuf);
    if (rc == 0)
        config->keys = sl_key_ring_fingerprints((*out)->node.ring);
    return rc;
}
