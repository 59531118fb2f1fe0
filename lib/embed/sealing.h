/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Fills an embedded node's key store from the text of a key file. */
#include "lib/crypto/seal/key_store.h"
#include "lib/starling/node.h"

/* Sets config->keys. *out: NULL without keys in the options. 0; -EINVAL, and a sentence in
 * `errbuf`, which may be NULL; -ENOMEM. After an error *out is to be destroyed as well, unless it
 * is NULL. */
int sl_node_sealing_create(const struct sl_node_options *options, struct sl_config *config,
                           struct sl_key_store **out, char errbuf[SL_ERRBUF_SIZE]);
/* Reads the text of another ring, and makes the lanes use it. 0; -EINVAL, and a sentence in
 * `errbuf`, which may be NULL: nothing has changed. No ticket may be open. */
int sl_node_sealing_set(struct sl_key_store *sealing, const char *keys, uint64_t now_ns,
                        char *errbuf);
