/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Items are what rumors are about, such as members. Each kind of item has its own store, in which
 * an item has a number. spread/ knows only kinds and numbers. */
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

enum sl_item_kind {
    SL_ITEM_MEMBER,     /* its number is the member's slot */
    SL_ITEM_TRANSITIVE, /* transitives.h */
    SL_ITEM_KIND_COUNT
};

#define SL_ITEM_KIND_SHIFT 24

#ifndef __cplusplus
_Static_assert(SL_MEMBERS_MAX <= 1u << SL_ITEM_KIND_SHIFT, "a slot is an item's number");
#endif

/* Kind and number in one. A member's item equals its slot. */
static inline uint32_t sl_item(enum sl_item_kind kind, uint32_t number)
{
    return (uint32_t)kind << SL_ITEM_KIND_SHIFT | number;
}

static inline uint32_t sl_item_number(uint32_t item)
{
    return item & ((1u << SL_ITEM_KIND_SHIFT) - 1);
}

/* Writes a record of this type from the item's current state in its store. accuser_id: the one
 * given to sl_gossip_disseminate(). Returns the bytes written; 0: no room, or the store has no such
 * item. */
typedef uint32_t sl_item_write_fn(struct sl_engine *e, uint8_t *out, uint32_t room_bytes,
                                  uint32_t number, uint8_t record_type, uint64_t accuser_id);

/* By kind; defined in gossip/engine/upcalls.c. */
extern sl_item_write_fn *const sl_item_writers[SL_ITEM_KIND_COUNT];

__END_DECLS
