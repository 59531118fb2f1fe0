/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node's authority, as the node reports it: where its facts are kept, and what the node knows of
 * them (policy_api.h). */
#include <stdint.h>

#include "lib/api/credentials.h"
#include "lib/api/limits.h"
#include "lib/modules/authority/policy_api.h"

#define SL_STORE_PLACE_BYTES  512 /* these sizes include the terminating zero */
#define SL_STORE_PREFIX_BYTES 64
#define SL_STORE_PATH_BYTES   256
#define SL_STORE_USER_BYTES   64

struct sl_authority_store {
    /* "file:/PATH"; or "http://HOST:PORT" or "https://HOST:PORT" of etcd's servers, separated by
     * commas. Empty: none; gossip brings the facts. */
    char place[SL_STORE_PLACE_BYTES];
    char prefix[SL_STORE_PREFIX_BYTES]; /* prefix of all keys in etcd */
    char cluster[SL_NAME_BYTES_MAX + 1];
    /* Credentials for etcd; empty: none. All are paths, except the user's name. */
    char ca[SL_STORE_PATH_BYTES], certificate[SL_STORE_PATH_BYTES], key[SL_STORE_PATH_BYTES];
    char user[SL_STORE_USER_BYTES], password_file[SL_STORE_PATH_BYTES];
    struct sl_authority_keys authority; /* the keys that sign its facts */
};

struct sl_node_authority {
    struct sl_authority_store store;
    struct sl_authority_status status;
    uint8_t is_reading; /* this node reads the store now */
};

/* Ports get these functions by SL_NODE_MODULE() of lib/api/node_access.h. */
struct sl_authority_access {
    /* Copies hard facts, like sl_policies_list(). -EOPNOTSUPP, also from `status`: this node knows
     * no authority. */
    int (*policies)(void *context, uint64_t *after, struct sl_policy *out, uint32_t count);
    int (*status)(void *context, struct sl_node_authority *out);
};
