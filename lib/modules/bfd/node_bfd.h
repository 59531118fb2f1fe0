/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A BFD session, as its node reports it. */
#include <stdint.h>

#include "lib/base/ip_address.h"

struct sl_node_bfd {
    struct sl_endpoint remote; /* peer address and BFD UDP port */
    uint32_t discriminator, remote_discriminator;
    uint8_t state;      /* session state, numbered as in RFC 5880, section 4.1 */
    uint8_t diagnostic; /* reason for the last state change */
    /*
     * The peer's diagnostic. All `remote_` fields are 0 before the peer's first packet, and after
     * the Detection Time expires.
     */
    uint8_t remote_diagnostic;
    uint8_t is_bfdd; /* created by FRR's bfdd rather than the configuration */
    uint8_t multiplier, remote_multiplier;
    uint32_t min_tx_us, min_rx_us, remote_min_tx_us, remote_min_rx_us;
    uint32_t echo_us;  /* Echo interval, or 0 if Echo is not active */
    uint64_t state_ns; /* how long it has been in this state */
    uint64_t ups, downs;
    uint64_t received, sent; /* numbers of BFD Control packets */
};

/* Accessors available through SL_NODE_MODULE(). */
struct sl_bfd_access {
    /*
     * Copy up to `count` sessions. *after is a cursor that starts at 0. Return the count, or
     * -EOPNOTSUPP if BFD is disabled.
     */
    int (*sessions)(void *context, uint64_t *after, struct sl_node_bfd *out, uint32_t count);
};
