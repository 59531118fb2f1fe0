/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Facts as JSON, and two kinds of file that hold them. A fact is the same in every store:
 *
 *   {"key": "member/n2", "operation": "revoke", "revision": 7, "from": 0, "until": 0,
 *    "value": "stolen", "signer": "9f2c", "signature": "<base64>"}
 *
 * "signer" is the first four digits of the public key that checks the signature. A value that is
 * not text is in "value_base64" instead.
 *
 * A store that is a file has {"revision": 1798000007, "facts": [...]}. It is replaced as a whole,
 * so readers see either the old one or the new one. A node's own copy (os/saved_file.h; one thread)
 * has one fact per line. It keeps them in force after a restart while the store is unreachable.
 */
#include <stddef.h>

#include <jansson.h>

#include "lib/modules/authority/policy_api.h"
#include "ports/modules/authority/store.h"

__BEGIN_DECLS

#define SL_POLICY_FILE_WHY 400 /* bytes for the longest error message */

/* Reads the file and returns an object that has an array "facts". On failure, returns NULL, with
 * the reason in `errbuf` and -errno in *error. */
json_t *sl_policy_file_read(const char *path, int *error, char *errbuf, size_t why_bytes);

/* Replaces or creates the file. Allows one writer at a time. Returns 0 or -errno. */
int sl_policy_file_write(const char *path, const json_t *whole);

/* ---- one fact ---- */

#define SL_POLICY_WHY 160 /* bytes for the longest error message */

/* NULL: no memory. */
json_t *sl_policy_to_json(const struct sl_policy *policy);

/* Reads a fact. 0; -EBADMSG, and in `errbuf` what is wrong. Does not check the signature. */
int sl_policy_from_json(const json_t *json, struct sl_policy *out, char *errbuf, size_t why_bytes);

/* Returns "set", "revoke" or "allow". */
const char *sl_policy_operation_name(uint8_t operation);

/* ---- a node's own copy ---- */

/* Calls `take` for each fact that the authority signed for the store's cluster. Returns the number
 * of invalid lines, or -errno. */
int sl_saved_policies_read(int fd, const struct sl_authority_store *store,
                           void (*take)(void *context, const struct sl_policy *policy),
                           void *context);

__END_DECLS
