/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Transitive records (types 192 and up), which nodes forward even if they do not know the type,
 * like BGP optional transitive attributes. This lets newer versions communicate through older ones.
 *
 * A record is keyed by type and ID, and the greatest word wins. Forwarding terminates because each
 * version is sent for a limited time and remembered for longer. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/meter.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_transitive {
    uint64_t received_ns; /* when this version arrived */
    uint16_t length_bytes;
    uint8_t record[SL_TRANSITIVE_BYTES_MAX];
};

struct sl_transitives {
    uint64_t *ids; /* 0 marks a free entry */
    struct sl_transitive *all;
    uint32_t count;
    struct sl_meter meter; /* transitive bytes sent in rounds and PINGs */
};

void sl_transitives_create(struct sl_transitives *transitives, struct sl_arena *arena);
/* Store and gossip a record if it is new. Count a drop if it is invalid or does not fit. */
void sl_transitives_merge(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes);
/* Stop gossiping expired records, and free those past their retention time. */
void sl_transitives_expire(struct sl_engine *e);
/* Return the current per-frame byte quota. The last record in a frame may exceed it. */
uint32_t sl_transitives_budget(struct sl_engine *e);
/* The sl_item_write_fn for transitive records. */
uint32_t sl_transitives_write(struct sl_engine *e, uint8_t *out, uint32_t capacity, uint32_t number,
                              uint8_t record_type, uint64_t accuser_id);

__END_DECLS
