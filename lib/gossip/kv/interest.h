/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keys whose aggregates some member asks for (lib/modules/aggregate/aggregate.h). A member asks by
 * setting an expiring key of its own soft state, which contains the name of the wanted key. One
 * thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/gossip/items/owned.h"

struct sl_interest {
    uint64_t until_ns; /* 0: nobody has asked */
    uint32_t key_hash; /* the hash that records of samples carry */
    uint8_t key_bytes;
    char key[SL_AGGREGATE_KEY_BYTES_MAX];
};

struct sl_interests {
    struct sl_interest all[SL_AGGREGATES_MAX];
};

/* Is it a key that says what a member asks for? Users cannot set such keys themselves. */
bool sl_interest_is_key(const char *key, uint32_t key_bytes);
/* Some member asks for this key for left_ns more. Ignored if the key is malformed. */
void sl_interest_add(struct sl_engine *e, const char *key, uint32_t key_bytes, uint64_t left_ns);
/* The value of such a key has changed. */
void sl_interest_note(struct sl_engine *e, const struct sl_owned_change *change);
