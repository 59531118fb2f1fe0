/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Membership gossip rounds, and piggybacking of rumors on other frames. Engine thread only. */
#include <stdint.h>

#include "lib/base/grace_period.h"
#include "lib/base/ip_address.h"
#include "lib/host/counters.h"
#include "lib/host/limits.h"
#include "lib/store/view/published.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_payload;

/* The peers of one round. */
struct sl_gossip_peers {
    struct sl_endpoint to[SL_FANOUT_MAX];
    uint32_t count;
    uint32_t pmtu_bytes; /* smallest path MTU among the peers */
};

/* Schedule the next round as early as gossip_interval allows. */
void sl_gossip_expedite(struct sl_engine *e);
/* Queue a rumor of this record type about an item (item.h), replacing any earlier one. */
void sl_gossip_disseminate(struct sl_engine *e, uint32_t item, uint8_t record_type,
                           enum sl_class traffic, uint64_t accuser_id);
void sl_gossip_run_round(struct sl_engine *e);
/* Select validated peers for a round. A joiner gets none until it has the view. */
void sl_gossip_pick_peers(struct sl_engine *e, enum sl_store_kind kind, uint32_t fanout,
                          struct sl_gossip_peers *out);
/*
 * Append rumors to a frame, within limit_bytes and the budget, and return its new length. After
 * sending it, pass *payload to sl_gossip_count_sends().
 */
uint32_t sl_gossip_append_rumors(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                                 uint32_t limit_bytes, struct sl_payload *payload);
void sl_gossip_count_sends(struct sl_engine *e, const struct sl_payload *payload, uint32_t sends);

/* The rumors that were packed into one frame. */
struct sl_payload {
    uint32_t entries[SL_STEP_RECORDS_MAX];
    uint32_t count;
    uint32_t transitive_bytes; /* bytes used by transitive records */
};

/* ---- Rumor blocks: preencoded rumors that workers append to replies ---- */

/*
 * Number of rumor blocks. At most one is published to the workers; the others are free or waiting
 * for an RCU grace period.
 */
#define SL_RUMOR_BLOCKS 4

struct sl_block_slot {
    struct sl_rumor_block block;
    struct sl_retire_ticket ticket;
};

/*
 * Publish a block of the current rumors to the workers, if the rumors have changed and a block is
 * free.
 */
void sl_gossip_publish_block(struct sl_engine *e);

__END_DECLS
