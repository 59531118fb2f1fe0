/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Fills the frame of a round with HAVEs and records (rounds.h). One thread. */
#include "lib/gossip/items/owned.h"
#include "lib/gossip/rumor/gossip.h"

__BEGIN_DECLS

/* Most HAVEs in a frame. */
#define SL_LOAD_HAVES_MAX (3 * SL_HAVES_MAX)

struct sl_load {
    uint8_t *frame;
    uint32_t length_bytes;
    uint32_t first;            /* the entry that began the frame out of turn */
    struct sl_payload records; /* entries of the rumors whose records it has */
    uint32_t named[SL_LOAD_HAVES_MAX];
    uint32_t named_count;
};

/* Appends HAVEs and records, up to a frame of limit_bytes. is_whole_frame: no later round has a
 * higher limit. */
void sl_load_news(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                  uint32_t limit_bytes, bool is_whole_frame);
/* Appends only records of own changes that no other member has. */
void sl_load_own(struct sl_engine *e, struct sl_owned *o, struct sl_load *load,
                 uint32_t limit_bytes);
/** Return whether sl_load_news() made progress, but had no space for all rumors. */
bool sl_load_is_full(const struct sl_owned *o, const struct sl_load *load);
/* Counts `sends` for each rumor in the frame. */
void sl_load_charge(struct sl_engine *e, struct sl_owned *o, const struct sl_load *load,
                    uint32_t sends);

__END_DECLS
