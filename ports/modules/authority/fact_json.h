/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The JSON of a fact, the same in every store:
 *
 *   {"key": "member/n2", "operation": "revoke", "revision": 7, "from": 0, "until": 0,
 *    "value": "stolen", "signer": "9f2c", "signature": "<base64>"}
 *
 * "signer" is the first four digits of the public key that checks the signature. A value that is
 * not text is in "value_base64" instead. Pure functions.
 */
#include <jansson.h>
#include <stddef.h>

#include "lib/modules/authority/hard_facts.h"

__BEGIN_DECLS

#define SL_FACT_WHY 160 /* bytes for the longest error message */

/* NULL: no memory. */
json_t *sl_fact_to_json(const struct sl_fact *fact);

/* Reads a fact. 0; -EBADMSG, and in `why` what is wrong. Does not check the signature. */
int sl_fact_from_json(const json_t *json, struct sl_fact *out, char *why, size_t why_bytes);

/* Returns "set", "revoke" or "allow". */
const char *sl_fact_operation_name(uint8_t operation);

__END_DECLS
