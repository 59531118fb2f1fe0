/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The keys that a node seals frames with, as it reports them: never a secret. */
#include <stdint.h>

#include "lib/api/limits.h"

#define SL_NODE_KEYS_MAX        4
#define SL_NODE_KEYS_BEHIND_MAX 8
#define SL_NODE_SECRET_BYTES    32

struct sl_node_key {
    uint16_t id;
    uint8_t used; /* by this node, for what it sends */
    uint8_t reserved;
    uint32_t member_count; /* members that report having it */
    char suite[24];        /* "AES-128-GCM" */
    char library[24];      /* the library that implements the suite here */
};

/* A member that a rotation waits for. */
struct sl_node_key_behind {
    char name[SL_NAME_BYTES_MAX + 1];
    uint8_t status; /* enum sl_member_status */
};

struct sl_node_keys {
    uint32_t count; /* 0: frames are in the clear */
    struct sl_node_key keys[SL_NODE_KEYS_MAX];
    uint32_t member_count; /* neither left nor removed; with this node */
    uint16_t target;       /* id of the key that a rotation leads to; 0: none is under way */
    uint16_t reserved;
    uint32_t behind_count; /* members that lack that key or, once all have it, do not use it */
    struct sl_node_key_behind behind[SL_NODE_KEYS_BEHIND_MAX]; /* the first of these */
};

/* What is sent to install a key. */
struct sl_node_new_key {
    uint8_t secret[SL_NODE_SECRET_BYTES];
    uint8_t suite; /* 1 AES-128-GCM, 2 AES-256-GCM, 3 ChaCha20-Poly1305 */
};
