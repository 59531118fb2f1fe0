/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Packs rumours into frames, the most urgent first. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

/* The packed rumours, for sl_gossip_charge(). */
struct sl_payload {
    uint32_t entries[SL_STEP_RECORDS_MAX];
    uint32_t count;
    uint32_t parcel_bytes; /* bytes of the parcels among them */
};

/* Appends rumours to a frame of length_bytes, up to limit_bytes; each returns the new length. */
uint32_t sl_pack_rumours(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                         uint32_t limit_bytes, struct sl_payload *payload);
/* Appends pull-only rumours. Call it after sl_pack_rumours(), because pushed ones go first. */
uint32_t sl_pack_pull_only(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                           uint32_t limit_bytes, struct sl_payload *payload);

/* Do deaths go before other members' refutations, and under any load? They do where members sign:
 * one liar can keep all members refuting there, but needs witnesses for a death. In a mass death
 * the load is the deaths' own. */
bool sl_pack_puts_deaths_first(const struct sl_engine *e);

__END_DECLS
