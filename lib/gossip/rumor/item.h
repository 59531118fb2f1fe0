/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * An item is the subject of a rumor, identified by a kind and an index into that kind's store. The
 * rumor queue holds only these handles; records are encoded when they are sent.
 */
#include <stdint.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;

enum sl_item_kind {
    SL_ITEM_MEMBER,     /* its number is the member's slot */
    SL_ITEM_TRANSITIVE, /* its number indexes sl_transitives.all */
    SL_ITEM_KIND_COUNT
};

#define SL_ITEM_KIND_SHIFT 24

#ifndef __cplusplus
static_assert(SL_MEMBERS_MAX <= 1u << SL_ITEM_KIND_SHIFT,
              "a member slot must fit in an item number");
#endif

/* Pack a kind and a number into a handle. A member's handle equals its slot. */
static inline uint32_t sl_item(enum sl_item_kind kind, uint32_t number)
{
    return (uint32_t)kind << SL_ITEM_KIND_SHIFT | number;
}

static inline uint32_t sl_item_number(uint32_t item)
{
    return item & ((1u << SL_ITEM_KIND_SHIFT) - 1);
}

/*
 * Encode the item's current state as a record of this type. accuser_id is the value passed to
 * sl_gossip_disseminate(). Return the length, or 0 if the record does not fit or is unavailable.
 */
typedef uint32_t sl_item_write_fn(struct sl_engine *e, uint8_t *out, uint32_t capacity,
                                  uint32_t number, uint8_t record_type, uint64_t accuser_id);

/* Indexed by kind. Defined in engine/upcalls.c. */
extern sl_item_write_fn *const sl_item_writers[SL_ITEM_KIND_COUNT];

__END_DECLS
