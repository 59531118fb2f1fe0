/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Decides whether this node can use a seed, with the reason if not. `starling join` and the node's
 * troubles show the same reason. */
#include "dataplane/config/options.h"
#include "lib/api/node_access.h"
#include "ports/dns/resolver.h"

__BEGIN_DECLS

struct sl_seed_verdict {
    enum sl_node_seed_state state;
    uint32_t addresses;       /* addresses that this node asks in order to join */
    struct sl_endpoint asked; /* one of them */
    char what[96];            /* what is wrong; empty if nothing is known to be */
    const char *advice;       /* what to do about it */
    bool is_self;             /* the seed is left out because it is this node */
};

/* options: the node's own addresses and gateways. */
struct sl_seed_verdict sl_seed_verdict(const struct sl_options *options,
                                       const struct sl_seed_state *seed);

__END_DECLS
