/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Policy store URLs and key layout. All functions are pure. The etcd keys are:
 *
 *   PREFIX/CLUSTER/revision    the highest revision assigned to any record
 *   PREFIX/CLUSTER/facts/KEY   the latest record for each key, as JSON (policy_file.h)
 *
 * A file store holds the same data in one object, with the newest record last. Revisions are
 * derived from the wall clock (lib/modules/authority/policy_api.h).
 */

#include "lib/modules/authority/node_authority.h"

__BEGIN_DECLS

#define SL_ETCD_PREFIX       "/starling"
#define SL_ETCD_REVISION     "revision"
#define SL_ETCD_POLICIES     "facts/"
#define SL_ETCD_KEY_BYTES    256
#define SL_ETCD_SERVERS      8
#define SL_ETCD_SERVER_BYTES 128

bool sl_store_url_is_valid(const char *url);

/* Returns the path after "file:", or NULL for another kind of store. */
const char *sl_store_file_path_from_url(const char *url);

/*
 * Split a list of etcd URLs. Return their number, or -EINVAL if one is malformed or there are too
 * many.
 */
int sl_store_parse_servers(const char *url, char out[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES]);

/* Format the etcd key "PREFIX/CLUSTER/NAME". */
void sl_store_format_key(const struct sl_authority_store *store, const char *name,
                         char out[SL_ETCD_KEY_BYTES]);

__END_DECLS
