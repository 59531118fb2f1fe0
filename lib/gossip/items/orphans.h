/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Anti-entropy for orphans, the key-value items of dead and departed members.
 *
 * The store's hash cannot cover orphans, because nodes join, evict, and reap at different times.
 * Instead, some gossip frames summarize one departed originator in place of the whole store. A
 * receiver that has different items of that originator replies with all of them. Nodes that have
 * none take no part, so evicted and reaped items do not return. Engine thread only.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/wire/orphan_summary.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_items;

/* A walk over one originator's items, which can span several gossip rounds. */
struct sl_orphan_walk {
    uint64_t originator_id; /* 0 if no walk is active */
    uint64_t hash;          /* sum of the item hashes so far, without tombstones */
    uint32_t next;          /* slot + 1 of the next item, or 0 at the end */
};

struct sl_orphans {
    /* The next summary that this node sends. */
    struct sl_orphan_walk own;
    uint64_t next_summary_ns;
    uint32_t scanned_slots; /* position of the round-robin search for departed originators */

    /* The received summary that this node is checking or replying to. */
    struct sl_orphan_walk reply;
    struct sl_orphan_summary theirs;
    uint64_t peer_id;
    struct sl_endpoint peer;
    bool is_sending; /* the summary differs, and `reply` now sends the items */
};

/* Prepare the next summary, and continue the reply to a received one. Call this every round. */
void sl_orphans_run_round(struct sl_engine *e, struct sl_items *items);
/* Overwrite the SUMMARY record at `out` if a summary of orphans is ready. */
void sl_orphans_replace_summary(struct sl_engine *e, struct sl_items *items, uint8_t *out);
/* Handle the frame's summary of orphans, if it has one. */
void sl_orphans_handle_summary(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
