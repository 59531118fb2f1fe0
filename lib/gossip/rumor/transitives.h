/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Parcels: records of types from 192 up, which every node passes on, even if it does not know their
 * type. So nodes of a later version reach each other through older ones. Type and id identify a
 * parcel, and its greatest word wins, as with members. Its spreading ends, because a node sends
 * each word for a bounded time and remembers it for longer. One thread.
 */
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/limits.h"
#include "lib/base/meter.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_transitive {
    uint64_t taken_ns; /* when its word arrived */
    uint16_t length_bytes;
    uint8_t record[SL_TRANSITIVE_BYTES_MAX];
};

struct sl_transitives {
    uint64_t *ids; /* 0: the place is free */
    struct sl_transitive *all;
    uint32_t count;
    struct sl_meter meter; /* bytes of parcels in rounds and PINGs */
};

void sl_transitives_create(struct sl_transitives *transitives, struct sl_arena *arena);
/* Stores a record and spreads it if its word is new. Without room it is refused and counted. */
void sl_transitives_put(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes);
/* Stops spreading old parcels, and forgets still older ones. */
void sl_transitives_expire(struct sl_engine *e);
/* Bytes of parcels that a frame may carry now. The last parcel may exceed them. */
uint32_t sl_transitives_budget(struct sl_engine *e);
/* The sl_item_write_fn of parcels. */
uint32_t sl_transitives_write(struct sl_engine *e, uint8_t *out, uint32_t room_bytes,
                              uint32_t number, uint8_t record_type, uint64_t accuser_id);

__END_DECLS
