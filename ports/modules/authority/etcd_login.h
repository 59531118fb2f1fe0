/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* An etcd user's login, which yields the token for all later calls. */
#include "ports/modules/authority/etcd_call.h"
#include "ports/modules/authority/store.h"

#define SL_ETCD_TOKEN_BYTES 512

/* Begins the login with the password in the store's password file. Returns 0, or -errno if the file
 * cannot be read. */
int sl_etcd_login_begin(struct sl_etcd_call *call, struct sl_http *http, const char *server,
                        const struct sl_authority_store *store);

/* false: the answer has no token. */
bool sl_etcd_login_take(const json_t *answer, char token[SL_ETCD_TOKEN_BYTES]);
