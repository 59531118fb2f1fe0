/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Fills an embedded node's key store from the text of a key file. */
#include "lib/crypto/seal/key_store.h"
#include "lib/starling/node.h"

/*
 * Create the key store and set config->keys. Without keys, *out is unchanged. Return 0, -ENOMEM, or
 * -EINVAL with a message in `errbuf`, which may be NULL. The caller must destroy *out even on
 * failure.
 */
int sl_node_sealing_create(const struct sl_node_options *options, struct sl_config *config,
                           struct sl_key_store **out, char errbuf[SL_ERRBUF_SIZE]);
/*
 * Parse and activate a new key ring. No grace period may be pending. Return 0, or -EINVAL with a
 * message in `errbuf`, which may be NULL. On failure, the active keys are unchanged.
 */
int sl_node_sealing_set_keys(struct sl_key_store *sealing, const char *keys, uint64_t now_ns,
                             char *errbuf);
