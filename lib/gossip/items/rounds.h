/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Gossip rounds of owned items. They are apart from those of members, so that neither waits for the
 * other, and have a byte budget of their own. Each frame begins with a summary of the sender's
 * store, so that lasting differences are noticed. One thread.
 *
 * A round sends one frame to each of its peers. If the bandwidth limit pays for more than one round
 * per gossip interval, extra rounds run whenever a frame's worth of updates is queued. They are
 * evenly paced, so a high limit causes neither long engine steps nor bursts that displace probes.
 *
 * A rumor's number of sends says what happens to it next:
 *
 *   SL_SENDS_HELD         an own change waits for this node's turn (pace.h)
 *   below SL_SENDS_WHOLE  the item's record is sent
 *   from there on         the item is only named, and members that lack it ask for it (haves.h)
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_owned;

#define SL_PIGGYBACK_INTERVAL_NS 200000000ull

void sl_rounds_fire(struct sl_engine *e, struct sl_owned *o);

/** Run the extra rounds that are due, up to a fixed number per engine step. */
void sl_rounds_fire_extra(struct sl_engine *e, struct sl_owned *o);

/** Return whether the bandwidth limit is high enough for extra rounds of this store. */
bool sl_rounds_allow_extra(const struct sl_engine *e, const struct sl_owned *o);

/* ---- news: the items that this node spreads ---- */

/* If each node sends an item this often, a share of e^-sends of all members misses it: 5 %. HAVEs
 * reach these, so the number does not grow with the cluster. */
#define SL_SENDS_WHOLE 3

/* Spreads an item that this node has written. */
void sl_news_add_own(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place);
/* Spreads an item that came to this node by `hops` frames, at least one. is_nameable: a HAVE
 * distinguishes this version from the one before. */
void sl_news_pass_on(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place,
                     uint8_t hops, bool is_nameable);
/* Only names an item, because most members may have it. */
void sl_news_name(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place);

/* Ends the wait of own changes, if it is this node's turn. */
void sl_news_release(struct sl_engine *e, struct sl_owned *o);
/* Others' items that a round had no room for are only named from now on, which takes less. */
void sl_news_name_rest(struct sl_owned *o);

/* Number of members that get a change from its owner at once; 0: a round reaches as many. */
uint32_t sl_news_first_peers(const struct sl_engine *e, const struct sl_owned *o);
/* Brings the next round forward, as far as the interval allows. */
void sl_news_hasten(struct sl_engine *e, struct sl_owned *o);

__END_DECLS
