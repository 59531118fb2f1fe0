/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Accusers of a death. Where members sign, a member that was taken over can still accuse in its
 * own name. So another node's DEAD takes effect only if this node's own probe failed too, or enough
 * distinct members have signed that they accuse the member. For that, rumors pass on the
 * signatures of all accusers that a node knows, and a few nodes that learn of a death probe the
 * member at once. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/credentials.h"
#include "lib/gossip/node/evidence.h"

__BEGIN_DECLS

struct sl_accuser;
struct sl_engine;
struct sl_suspicion;

#define SL_ACCUSER_LISTS_MAX 512 /* deaths whose accusers are remembered */

struct sl_signatures {
    uint8_t bytes[SL_ACCUSERS_NEEDED][SL_SIGNATURE_BYTES];
};

/* Accusers of a member that is dead here, for nodes that have not accepted the death yet. */
struct sl_accusers {
    uint64_t id, word; /* with status SUSPECT */
    uint64_t accusers[SL_ACCUSERS_NEEDED];
    struct sl_signatures signatures;
    uint32_t count;
};

/* Where members sign without an authority, anybody who has the cluster's key can invent members.
 * false: this member may be invented, because it is known only by rumors. So its accusations do
 * not count, and its silence is no sign of a mass death. */
bool sl_accusers_is_real(const struct sl_engine *e, uint32_t slot);
/* Adds an accuser. false: it is in the list already, the list is full, or it does not count. */
bool sl_accusers_add(struct sl_engine *e, struct sl_suspicion *s, struct sl_accuser accuser);
/* Does the suspicion have enough accusers for a death, of two zones if that is required? */
bool sl_accusers_are_enough(const struct sl_engine *e, const struct sl_suspicion *s);
/* Are the accusers enough, or does this suspicion need none? */
bool sl_accusers_suffice(const struct sl_engine *e, const struct sl_suspicion *s);
/* The first DEAD of this suspicion has arrived. This node may have to probe the member itself. */
void sl_accusers_seek(struct sl_engine *e, const struct sl_suspicion *s, uint32_t slot,
                      bool first_hand);
/* The suspicion ends in the member's death. */
void sl_accusers_keep(struct sl_engine *e, const struct sl_suspicion *s, uint32_t slot);
/* The sl_item_write_fn of members, which adds the signatures of accusers. */
uint32_t sl_accusers_write(struct sl_engine *e, uint8_t *out, uint32_t room_bytes, uint32_t slot,
                           uint8_t record_type, uint64_t accuser_id);

__END_DECLS
