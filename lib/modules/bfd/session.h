/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* BFD session configuration and status. Intervals are in microseconds, as on the wire. */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/modules/bfd/packet.h"

__BEGIN_DECLS

#define SL_BFD_PORT          3784 /* single-hop Control (RFC 5881, 4) */
#define SL_BFD_PORT_MULTIHOP 4784 /* multihop Control (RFC 5883, 5) */
#define SL_BFD_PORT_ECHO     3785 /* Echo (RFC 5881, 4) */
#define SL_BFD_TTL_DIRECT    255  /* TTL of packets from a directly connected peer */

/* Where a session's packets go. Addresses are as in struct sl_endpoint. */
struct sl_bfd_path {
    /* All zeros is a wildcard. The source address is then learned from the peer's packets. */
    uint8_t local[16];
    uint8_t remote[16];
    uint32_t interface; /* interface index, or 0 for any */
    bool is_multihop;   /* SL_BFD_PORT_MULTIHOP instead of SL_BFD_PORT */
};

/* Return the peer's address and BFD UDP port. */
static inline struct sl_endpoint sl_bfd_remote_endpoint(const struct sl_bfd_path *path)
{
    return sl_endpoint_v6(path->remote, path->is_multihop ? SL_BFD_PORT_MULTIHOP : SL_BFD_PORT);
}

struct sl_bfd_config {
    struct sl_bfd_path path;
    uint32_t discriminator; /* unique on this host, and not 0 */
    uint32_t slot;          /* caller-chosen index that is echoed in struct sl_bfd_status */
    uint32_t min_tx_us;     /* Desired Min TX Interval; must be nonzero */
    uint32_t min_rx_us;     /* Required Min RX Interval; must be nonzero */
    /*
     * Minimum Echo intervals (RFC 5880, 6.4), single-hop only. A zero echo_tx_us disables sending,
     * and a zero min_echo_rx_us disables looping back the peer's packets.
     */
    uint32_t echo_tx_us, min_echo_rx_us;
    uint8_t detect_multiplier; /* Detect Mult; must be nonzero */
    uint8_t min_ttl;           /* minimum received TTL; SL_BFD_TTL_DIRECT for single-hop */
    bool is_passive;           /* wait for the peer to send first */
    bool is_admin_down;
    bool control_plane_independent;
    struct sl_bfd_auth auth;
};

static inline bool sl_bfd_config_is_valid(const struct sl_bfd_config *config)
{
    return config->discriminator != 0 && config->min_tx_us != 0 && config->min_rx_us != 0 &&
           config->detect_multiplier != 0;
}

/* Values from the peer's last packet. Cleared when the Detection Time expires. */
struct sl_bfd_remote {
    uint32_t discriminator;
    uint32_t min_tx_us;
    uint32_t min_rx_us;
    uint32_t min_echo_rx_us;
    uint8_t diagnostic;
    uint8_t detect_multiplier;
    bool demand;
    bool control_plane_independent;
};

struct sl_bfd_traffic {
    uint64_t packets, bytes; /* bytes of BFD, without UDP and IP */
};

struct sl_bfd_status {
    uint32_t discriminator;
    uint32_t slot;      /* the caller's index, from sl_bfd_config.slot */
    uint8_t state;      /* enum sl_bfd_state */
    uint8_t diagnostic; /* enum sl_bfd_diagnostic: reason for the last state change */
    struct sl_bfd_remote remote;
    bool is_remote_admin_down; /* the peer is AdminDown, which is not a failure (RFC 5882, 4.2) */
    uint32_t echo_us;          /* Echo interval, or 0 until an echo has returned */
    struct sl_bfd_traffic received, sent;
    struct sl_bfd_traffic echo_received, echo_sent; /* locally originated echoes only */
};

/* Addresses and TTL of an echo packet. */
struct sl_bfd_echo_head {
    struct sl_endpoint from, to;
    uint8_t ttl;
    uint32_t interface; /* ingress or egress interface */
};

/* A transition into or out of the Up state. */
struct sl_bfd_transition {
    struct sl_endpoint remote; /* peer address and BFD UDP port */
    bool is_up;
    uint8_t diagnostic;
    bool is_remote_admin_down; /* the peer is AdminDown, which is not a failure */
    uint64_t lasted_ns;        /* time that the session was down or up before this change */
    uint32_t interface;
};

__END_DECLS
