/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Manifests, which garbage-collect tombstones.
 *
 * A manifest is a versioned list of an originator's live items. It invalidates all older items that
 * it does not list, so a deleted key cannot return after a partition even though its tombstone is
 * gone. Live keys are unaffected, so records may arrive in any order.
 *
 * A manifest has 2^bits parts, each stored as an item without a key (WIRE.md). A part covers a
 * subset of the IDs and is valid on its own. Part 0 has the originator's ID.
 *
 * An originator publishes a manifest when its tombstones outnumber its live items, or when it
 * receives items from its own previous run. Engine thread only.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/state_record.h"

__BEGIN_DECLS

/* Minimum number of tombstones that justifies the cost of a manifest. */
#define SL_MANIFEST_TOMBSTONES_MIN 16

struct sl_engine;
struct sl_items;

/* The encoded contents of one manifest part while it is being built. */
struct sl_manifest_part {
    uint16_t bytes;
    uint8_t value[SL_MANIFEST_HEAD_BYTES + SL_MANIFEST_MARKS_MAX * SL_MANIFEST_MARK_BYTES];
};

/* The local manifest under construction. */
struct sl_manifest {
    uint64_t version;       /* 0 if none is being built */
    uint64_t rewrite_below; /* live items with a lower version are republished */
    uint32_t next;          /* slot + 1 of the next local item to list, or 0 */
    uint32_t bits;
    uint32_t parts_left; /* parts still to publish, in descending order */
    uint32_t parts_max;  /* parts needed at the maximum key count */
    struct sl_manifest_part *parts;
};

/* Return log2 of the number of parts in a manifest that lists this many live items. */
uint32_t sl_manifest_part_bits_for_count(uint32_t live_items);

/* Return true if the item's originator has published a newer list of live items that omits it. */
bool sl_manifest_invalidates_item(const struct sl_items *items, const struct sl_state_record *item);

/* Start a new manifest if there are too many local tombstones. */
void sl_manifest_start_if_needed(struct sl_engine *e, struct sl_items *items);
/* Republish all local items, because peers may lack their signatures. */
void sl_manifest_republish_local_items(struct sl_engine *e, struct sl_items *items);
/*
 * Invalidate a received item that names this node as its originator but is not its current state,
 * by publishing a newer manifest.
 */
void sl_manifest_supersede_item(struct sl_engine *e, struct sl_items *items,
                                const struct sl_state_record *record);
/*
 * Continue building the manifest, decrementing the work budget *work_left. Return true if
 * unfinished.
 */
bool sl_manifest_sweep(struct sl_engine *e, struct sl_items *items, uint32_t *work_left);

__END_DECLS
