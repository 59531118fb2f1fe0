/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The address of a node that uses the machine's own network stack (port.device = udp). */
#include "dataplane/config/options.h"
#include "lib/api/engine.h"
#include "ports/dns/address_select.h"

__BEGIN_DECLS

/* What a running node has learnt about the choice of its address. Starts with zeroes. */
struct sl_address_search {
    struct sl_seed_place places[SL_SEEDS_MAX][2]; /* of options->seeds, IPv4 first */
    bool is_named;   /* a seed's name has stood for a loopback address, and so for this machine */
    uint32_t turn;   /* which seed counts first; after the last seed, which of the addresses */
    bool shuns_v4;   /* probes over IPv4 got no answer */
    bool is_held[2]; /* members have answered the node at this address; IPv4 first */
    struct sl_options_family lost[2];     /* the last held address that the machine has lost */
    struct sl_probe_counts seen, at_move; /* at the last call, and when the address last changed */
};

/* Notes what the names of options->seeds were resolved to. Other seeds in `states` do not count,
 * and a seed that is not resolved there keeps its places. */
void sl_machine_address_note_seeds(struct sl_address_search *search,
                                   const struct sl_options *options,
                                   const struct sl_seed_state *states, uint32_t count);

/* If no address is configured, takes those that the machine has now, and sets the endpoints that
 * the node claims and options->address_reason. Returns whether they have changed. If the machine
 * lacks the configured ones, or has none now, that sets options->lacks_address. search: NULL before
 * the node runs. */
bool sl_machine_address_take(struct sl_options *options, struct sl_address_search *search);

/* Ends a turn of the search. If the counts in search->seen show that the node's address does not
 * work, takes the next one that differs. Returns like sl_machine_address_take(). */
bool sl_machine_address_try_next(struct sl_options *options, struct sl_address_search *search);

/* Does an interface with the node's address have a carrier, or can packets take another route? */
bool sl_machine_address_has_link(const struct sl_options *options);

/* Returns false, with a sentence in `errbuf`, if the interface of one of the node's addresses has
 * too small an MTU for its longest frames. */
bool sl_machine_address_fits_frames(const struct sl_options *options, char *errbuf, size_t bytes);

/* With lacks_address: what the machine does not have, and where to look. */
void sl_machine_address_say_lack(const struct sl_options *options, char *out, size_t bytes);

__END_DECLS
