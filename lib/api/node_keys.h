/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The keys of a node and of the other members, as the node reports them: never a secret. */
#include <stdint.h>

#include "lib/api/limits.h"

#define SL_NODE_KEYS_MAX        4
#define SL_NODE_KEYS_BEHIND_MAX 32

struct sl_node_key {
    uint16_t id;
    uint16_t reserved;
    uint32_t accepting_count; /* members that accept frames under it */
    uint32_t sealing_count;   /* members that seal their frames with it */
    char suite[24];           /* "AES-128-GCM" */
};

/* A member that is not alive, or whose keys differ from this node's. */
struct sl_node_key_behind {
    char name[SL_NAME_BYTES_MAX + 1];
    uint8_t status;                 /* enum sl_member_status */
    uint8_t count;                  /* of its keys; 0: it has one, and does not say which */
    uint16_t ids[SL_NODE_KEYS_MAX]; /* it seals with the first */
};

/* Why the next step of a change is not safe, whatever the other members say. */
enum sl_keys_blocker {
    SL_KEYS_NO_BLOCKER,
    SL_KEYS_FILE_DIFFERS, /* the node does not have the keys of its file */
    SL_KEYS_NOT_JOINED,   /* the node does not know all members yet */
    SL_KEYS_STEP_SKIPPED, /* the node has just dropped the key that it sealed with */
};

struct sl_node_keys {
    uint32_t count;                            /* 0: frames are in the clear */
    struct sl_node_key keys[SL_NODE_KEYS_MAX]; /* the node seals with the first */
    uint32_t obstacle;                         /* enum sl_keys_blocker */
    uint32_t member_count;                     /* neither left nor revoked; with this node */
    uint32_t left_count;                       /* members that have left */
    uint32_t behind_count;
    struct sl_node_key_behind behind[SL_NODE_KEYS_BEHIND_MAX]; /* the first of these */
};
