/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The address of a node that uses the machine's own network stack (port.spec = udp). */
#include "dataplane/options/options.h"
#include "ports/seeds/resolver.h"

__BEGIN_DECLS

/* What a seed's name stands for in one family. */
struct sl_seed_place {
    bool exists;           /* the name has an address of this family that is another host's */
    struct sl_endpoint at; /* one of them; port 0: not known */
};

/* The places of options->seeds by their index, IPv4 first. */
struct sl_seed_places {
    struct sl_seed_place of[SL_SEEDS_MAX][2];
};

/* Notes what the names of options->seeds were resolved to. Other seeds in `states` do not count,
 * and a seed that is not resolved there keeps its places. */
void sl_machine_address_note_seeds(struct sl_seed_places *places, const struct sl_options *options,
                                   const struct sl_seed_state *states, uint32_t count);

/* If no address is configured, takes those that the machine has now, towards the first seed, and
 * sets the endpoints that the node claims. Returns whether they have changed. If the
 * machine lacks the configured ones, or has none now, that sets options->lacks_address. places:
 * NULL if no name is resolved yet. */
bool sl_machine_address_take(struct sl_options *options, const struct sl_seed_places *places);

/* Does an interface with the node's address have a carrier, or can packets take another route? */
bool sl_machine_address_has_link(const struct sl_options *options);

/* Returns false, with a sentence in `why`, if the interface of one of the node's addresses has too
 * small an MTU for its longest frames. */
bool sl_machine_address_fits_frames(const struct sl_options *options, char *why, size_t bytes);

/* With lacks_address: what the machine does not have, and where to look. */
void sl_machine_address_say_lack(const struct sl_options *options, char *out, size_t bytes);

__END_DECLS
