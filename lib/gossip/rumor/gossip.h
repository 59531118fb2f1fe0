/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Gossip rounds, and rumors that other frames piggyback. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/api/grace_period.h"
#include "lib/api/ip_address.h"
#include "lib/api/limits.h"
#include "lib/store/view/published.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_payload;

/* The peers of one round. */
struct sl_gossip_peers {
    struct sl_endpoint to[SL_FANOUT_MAX];
    uint32_t count;
    uint32_t pmtu_bytes; /* the longest frame that the paths to all of them carry */
};

/* Brings the next round forward, as far as the interval allows. */
void sl_gossip_hasten(struct sl_engine *e);
/* Starts to spread a record of this type about an item (item.h). */
void sl_gossip_disseminate(struct sl_engine *e, uint32_t item, uint8_t record_type,
                           enum sl_class traffic, uint64_t accuser_id);
void sl_gossip_fire(struct sl_engine *e);
/* Picks the peers of a round; none while this node joins. */
void sl_gossip_pick(struct sl_engine *e, uint32_t fanout, struct sl_gossip_peers *out);
/* Appends rumors to a frame, as far as room and byte budget allow, and lists them in *payload for
 * sl_gossip_charge(). */
uint32_t sl_gossip_load(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                        uint32_t limit_bytes, struct sl_payload *payload);
void sl_gossip_charge(struct sl_engine *e, const struct sl_payload *payload, uint32_t sends);

/* The packed rumors, for sl_gossip_charge(). */
struct sl_payload {
    uint32_t entries[SL_STEP_RECORDS_MAX];
    uint32_t count;
    uint32_t transitive_bytes; /* bytes of the parcels among them */
};

/* ---- the rumor block, which workers append to answers ---- */

#define SL_BLOCKS 4 /* rumor blocks: one published, the others waiting for a grace period */

struct sl_block_slot {
    struct sl_rumor_block block;
    struct sl_retire_ticket ticket;
};

/* Publishes a block of the current rumors, if they have changed. */
void sl_block_publish(struct sl_engine *e);

__END_DECLS
