/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Report on the keys installed across the cluster. It contains no key material. */
#include <stdint.h>

#include "lib/host/limits.h"

#define SL_NODE_KEYS_MAX        4
#define SL_NODE_KEYS_BEHIND_MAX 32

struct sl_node_key {
    uint16_t id;
    uint16_t reserved;
    uint32_t accepting_count; /* members that have this key installed */
    uint32_t sealing_count;   /* members that encrypt their frames with this key */
    char suite[24];           /* cipher suite name, such as "AES-128-GCM" */
};

/* A member that is not alive, or whose keys differ from this node's. */
struct sl_node_key_behind {
    char name[SL_NAME_BYTES_MAX + 1];
    uint8_t status; /* enum sl_member_status */
    uint8_t count;  /* number of IDs; 0 if the member has a single, unadvertised key */
    uint16_t ids[SL_NODE_KEYS_MAX]; /* the first is the primary key */
};

/* Local conditions that make the next step of a key rotation unsafe. */
enum sl_keys_blocker {
    SL_KEYS_NO_BLOCKER,
    SL_KEYS_FILE_DIFFERS, /* the loaded keys differ from the key file */
    SL_KEYS_NOT_JOINED,   /* the node does not know all members yet */
    SL_KEYS_STEP_SKIPPED, /* the node has just removed its previous primary key */
    SL_KEYS_SEEDS_ABSENT, /* the node is alone, but has other seeds, which may have other keys */
};

struct sl_node_keys {
    uint32_t count;                            /* 0 if encryption is off */
    struct sl_node_key keys[SL_NODE_KEYS_MAX]; /* the first is the primary key */
    uint32_t blocker;                          /* enum sl_keys_blocker */
    uint32_t member_count; /* includes this node; excludes departed and revoked members */
    uint32_t left_count;   /* members that have left */
    uint32_t behind_count;
    /* truncated if more members differ */
    struct sl_node_key_behind behind[SL_NODE_KEYS_BEHIND_MAX];
};
