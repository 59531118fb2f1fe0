/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Report on a node's policy store configuration and policy status (policy_api.h). */
#include <stdint.h>

#include "lib/host/credentials.h"
#include "lib/host/limits.h"
#include "lib/modules/authority/policy_api.h"

#define SL_STORE_URL_BYTES    512 /* these sizes include the terminating zero */
#define SL_STORE_PREFIX_BYTES 64
#define SL_STORE_PATH_BYTES   256
#define SL_STORE_USER_BYTES   64

struct sl_authority_store {
    /*
     * "file:/PATH", or a comma-separated list of etcd URLs. If empty, the node receives policy
     * records only through gossip.
     */
    char url[SL_STORE_URL_BYTES];
    char prefix[SL_STORE_PREFIX_BYTES]; /* prefix of all keys in etcd */
    char cluster[SL_NAME_BYTES_MAX + 1];
    /* Optional etcd credentials. All except `user` are paths. */
    char ca[SL_STORE_PATH_BYTES], certificate[SL_STORE_PATH_BYTES], key[SL_STORE_PATH_BYTES];
    char user[SL_STORE_USER_BYTES], password_file[SL_STORE_PATH_BYTES];
    struct sl_authority_keys authority; /* keys that verify policy records */
};

struct sl_node_authority {
    struct sl_authority_store store;
    struct sl_authority_status status;
    uint8_t is_reading; /* this node is currently reading the policy store */
};

/* Accessors available through SL_NODE_MODULE(). */
struct sl_authority_access {
    /* Like sl_policies_list(). Both functions return -EOPNOTSUPP if no authority is configured. */
    int (*policies)(void *context, uint64_t *after, struct sl_policy *out, uint32_t count);
    int (*status)(void *context, struct sl_node_authority *out);
};
