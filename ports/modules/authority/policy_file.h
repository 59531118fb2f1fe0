/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * JSON encoding of policy records, and the files that hold them. All stores use this format:
 *
 *   {"key": "member/n2", "operation": "revoke", "revision": 7, "from": 0, "until": 0,
 *    "value": "stolen", "signer": "9f2c", "signature": "<base64>"}
 *
 * "signer" is the first four hex digits of the public key. Binary values use "value_base64".
 *
 * A file store contains {"revision": 1798000007, "facts": [...]} and is replaced atomically. A
 * node's local cache (os/saved_file.h) has one record per line. It keeps the policy in effect if
 * the node restarts while the store is unreachable.
 */
#include <stddef.h>

#include <jansson.h>

#include "lib/host/limits.h"
#include "lib/modules/authority/policy_api.h"
#include "ports/modules/authority/store.h"

__BEGIN_DECLS

#define SL_POLICY_FILE_ERRBUF_SIZE 400 /* bytes for the longest error message */

/*
 * Limits of a file store, which bound the time and memory that it costs to parse. They leave space
 * for more records than any node can hold. The size limit also applies to the local cache.
 */
#define SL_POLICY_FILE_RECORDS_MAX (2 * SL_POLICIES_MAX)
#define SL_POLICY_FILE_BYTES       (64u << 20)

/*
 * Read a file store, and return its root object, which has an integer "revision" and the record
 * array "facts". On failure, return NULL, with a message in `errbuf` and -errno in *error.
 */
json_t *sl_policy_file_read(const char *path, int *error, char *errbuf, size_t errbuf_size);

/*
 * Atomically replace or create the file. The caller must exclude other writers. Return 0, -EFBIG if
 * the file would exceed its limits, or another -errno.
 */
int sl_policy_file_write(const char *path, const json_t *root);

/* ---- Single records ---- */

#define SL_POLICY_ERRBUF_SIZE 160 /* bytes for the longest error message */

/* Encode a record as a new JSON object. Return NULL on failure. */
json_t *sl_policy_to_json(const struct sl_policy *policy);

/*
 * Parse a record without verifying its signature. Return 0, or -EBADMSG with a message in `errbuf`.
 */
int sl_policy_from_json(const json_t *json, struct sl_policy *out, char *errbuf,
                        size_t errbuf_size);

/* Return "set", "revoke", or "allow", or "unknown" for an invalid operation. */
const char *sl_policy_operation_name(uint8_t operation);

/* ---- Local policy cache ---- */

/*
 * Call `on_policy` for each record that the authority signed for the store's cluster. Return the
 * number of invalid lines, or -errno.
 */
int sl_saved_policies_read(int fd, const struct sl_authority_store *store,
                           void (*on_policy)(void *context, const struct sl_policy *policy),
                           void *context);

__END_DECLS
