/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The reserved key by which a member reports that it has reached the policy store. */
#include <stdint.h>
#include <string.h>

#define SL_HEARTBEAT_KEY "starling/heartbeat"

static inline bool sl_is_heartbeat_key(const char *key, uint32_t key_bytes)
{
    return key_bytes == sizeof(SL_HEARTBEAT_KEY) - 1 &&
           memcmp(key, SL_HEARTBEAT_KEY, key_bytes) == 0;
}
