/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * An owner's floor lists its live items, and makes all its other items void that are older than the
 * floor. So a deleted key need not be remembered for the unknown time that a partition may last: a
 * node that comes back with the key learns of the floor first, or finds the key refused. Live keys
 * are not touched, so the order in which records arrive does not matter.
 *
 * A floor has 2^bits parts, each an item without a key (WIRE.md, "State"). A part lists the live
 * items whose ids belong to it, and is true without the other parts. Part 0 has the owner's id.
 *
 * An owner raises its floor when more of its items are gone than live, and when it receives items
 * of its own earlier life. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/state_record.h"

__BEGIN_DECLS

/* With fewer gone items a floor is not worth its own record. */
#define SL_MANIFEST_GONE_MIN 16

struct sl_engine;
struct sl_owned;

/* The value of a part that is being prepared. */
struct sl_manifest_part {
    uint16_t bytes;
    uint8_t value[SL_MANIFEST_HEAD_BYTES + SL_MANIFEST_MARKS_MAX * SL_MANIFEST_MARK_BYTES];
};

/* This node's next floor. */
struct sl_manifest {
    uint64_t version;       /* 0: none is being prepared */
    uint64_t rewrite_below; /* live items of a lesser version are written again */
    uint32_t next;          /* own item to list next, as sl_owner.first */
    uint32_t bits;
    uint32_t parts_left; /* parts that are still to be written, from the last one down */
    uint32_t parts_most; /* the parts of an owner that has all the keys it may have */
    struct sl_manifest_part *parts;
};

/* A floor for `live_items` has 2^bits parts. Returns the bits. */
uint32_t sl_manifest_bits(uint32_t live_items);

/* Does the floor that this node holds of the item's owner make the item void? */
bool sl_manifest_voids(const struct sl_owned *o, const struct sl_state_record *item);

/* Begins to raise this node's floor if too many of its items are gone. */
void sl_manifest_check(struct sl_engine *e, struct sl_owned *o);
/* Writes all of this node's items again, because others may lack their signatures. */
void sl_manifest_renew(struct sl_engine *e, struct sl_owned *o);
/* Handles a received item that this node owns but does not hold, and that is not void. */
void sl_manifest_heard(struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *r);
/* Lists at most *items items or writes as many parts, and subtracts them from *items. true: more is
 * to be done. */
bool sl_manifest_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items);

__END_DECLS
