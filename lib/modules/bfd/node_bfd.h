/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A BFD session, as its node reports it. */
#include <stdint.h>

#include "lib/api/ip_address.h"

struct sl_node_bfd {
    struct sl_endpoint remote; /* with the port that BFD has there */
    uint32_t discriminator, remote_discriminator;
    uint8_t state;      /* numbered as in RFC 5880, 4.1, like the diagnostics */
    uint8_t diagnostic; /* why it came to this state */
    uint8_t
        remote_diagnostic; /* from the neighbor; all `remote_` fields are 0 while it is silent */
    uint8_t by_gossip;     /* judged by the neighbor's membership, without packets */
    uint8_t has_no_member; /* by gossip: no member has this address, so the session is down */
    uint8_t is_bfdd;       /* wanted by FRR's bfdd; else by this node's configuration */
    uint8_t multiplier, remote_multiplier;
    uint32_t min_tx_us, min_rx_us, remote_min_tx_us, remote_min_rx_us;
    uint32_t echo_us;  /* between two echo packets, if these decide the session's state; else 0 */
    uint64_t state_ns; /* how long it has been in this state */
    uint64_t ups, downs;
    uint64_t received, sent; /* packets */
};

/* Ports get these functions by SL_NODE_MODULE() of lib/api/node_access.h. */
struct sl_bfd_access {
    /* Copies up to `count` BFD sessions; *after: 0, and then what the last call left there. Returns
     * how many. -EOPNOTSUPP: this node has no BFD. */
    int (*sessions)(void *context, uint64_t *after, struct sl_node_bfd *out, uint32_t count);
};
