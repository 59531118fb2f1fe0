/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Where an authority keeps its facts, and how to get there. In etcd the keys are
 *
 *   PREFIX/CLUSTER/revision      the greatest revision that any fact was given
 *   PREFIX/CLUSTER/facts/KEY     the latest fact of each key, as JSON (policy_file.h)
 *
 * A file has the same in one object: {"revision": 1798000007, "facts": [...]}, the latest fact
 * last. Revisions grow with the time (lib/modules/authority/policy_api.h). Pure functions.
 */
#include <stdbool.h>

#include "lib/modules/authority/node_authority.h"

__BEGIN_DECLS

#define SL_ETCD_PREFIX       "/starling"
#define SL_ETCD_REVISION     "revision"
#define SL_ETCD_POLICIES     "facts/"
#define SL_ETCD_KEY_BYTES    256
#define SL_ETCD_SERVERS      8
#define SL_ETCD_SERVER_BYTES 128

bool sl_store_is_valid(const char *place);

/* Returns the path after "file:", or NULL for another kind of store. */
const char *sl_store_path(const char *place);

/* Returns how many servers; -EINVAL: one is malformed, or there are too many. */
int sl_store_servers(const char *place, char out[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES]);

/* A key in etcd: "PREFIX/CLUSTER/NAME". */
void sl_store_key(const struct sl_authority_store *store, const char *name,
                  char out[SL_ETCD_KEY_BYTES]);

__END_DECLS
