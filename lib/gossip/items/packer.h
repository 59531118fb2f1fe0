/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Packs HAVEs and item records into a gossip frame (rounds.h). Engine thread only. */
#include "lib/gossip/items/items.h"
#include "lib/gossip/rumor/gossip.h"
#include "lib/wire/have_record.h"

__BEGIN_DECLS

/* Maximum item announcements (HAVEs) per frame. */
#define SL_PACKER_HAVES_MAX (3 * SL_HAVES_MAX)

struct sl_packer {
    uint8_t *frame;
    uint32_t length_bytes;
    uint32_t first;            /* rumor packed ahead of the queue order */
    struct sl_payload records; /* rumors packed as full records */
    uint32_t announced[SL_PACKER_HAVES_MAX];
    uint32_t announced_count;
};

/*
 * Append HAVEs and records until the frame reaches limit_bytes. is_whole_frame means that this
 * limit is the path MTU rather than the budget.
 */
void sl_packer_add_updates(struct sl_engine *e, struct sl_items *items, struct sl_packer *packer,
                           uint32_t limit_bytes, bool is_whole_frame);
/* Append only local updates that have not been sent yet. */
void sl_packer_add_local_updates(struct sl_engine *e, struct sl_items *items,
                                 struct sl_packer *packer, uint32_t limit_bytes);
/** Return whether sl_packer_add_updates() made progress, but had no space for all rumors. */
bool sl_packer_is_full(const struct sl_items *items, const struct sl_packer *packer);
/* Add `sends` to the send count of each rumor in the frame. */
void sl_packer_count_sends(struct sl_engine *e, struct sl_items *items,
                           const struct sl_packer *packer, uint32_t sends);

__END_DECLS
