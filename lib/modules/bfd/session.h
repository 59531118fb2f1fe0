/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What an operator asks of a BFD session, and what others see of it. Intervals are in microseconds,
 * as in the packets. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/modules/bfd/packet.h"

__BEGIN_DECLS

#define SL_BFD_PORT          3784 /* UDP, of a neighbor (RFC 5881, 4) */
#define SL_BFD_PORT_MULTIHOP 4784 /* over several hops (RFC 5883, 5) */
#define SL_BFD_PORT_ECHO     3785 /* packets that the neighbor returns (RFC 5881, 4) */
#define SL_BFD_TTL_DIRECT    255  /* a neighbor's packets have passed no router */

/* Where a session's packets go. Addresses are as in struct sl_endpoint. */
struct sl_bfd_path {
    uint8_t local[16]; /* all zeros: any of this host; packets go out from the address that the
                          neighbor sends to */
    uint8_t remote[16];
    uint32_t interface; /* index; 0: any */
    bool is_multihop;   /* SL_BFD_PORT_MULTIHOP instead of SL_BFD_PORT */
};

/* The neighbor's address, with the port that BFD has there. */
static inline struct sl_endpoint sl_bfd_remote_endpoint(const struct sl_bfd_path *path)
{
    return sl_endpoint_v6(path->remote, path->is_multihop ? SL_BFD_PORT_MULTIHOP : SL_BFD_PORT);
}

struct sl_bfd_config {
    struct sl_bfd_path path;
    uint32_t discriminator; /* unique on this host, and not 0 */
    uint32_t place;         /* the host's own number, which comes back in struct sl_bfd_status */
    uint32_t min_tx_us;     /* not 0 */
    uint32_t min_rx_us;     /* not 0 */
    /* Least intervals of echo packets (RFC 5880, 6.4), over one hop only. echo_tx_us: for this
     * side's packets; 0: it sends none. min_echo_rx_us: for the other side's packets; 0: none are
     * returned. */
    uint32_t echo_tx_us, min_echo_rx_us;
    uint8_t detect_multiplier; /* intervals without a packet after which the other side times out;
                                  not 0 */
    uint8_t min_ttl;           /* least TTL of received packets; SL_BFD_TTL_DIRECT for a neighbor */
    bool is_passive;           /* sends nothing before the other side does */
    bool is_admin_down;
    bool control_plane_independent;
    struct sl_bfd_auth auth;
};

/* Would sl_bfd_set() accept this configuration? */
static inline bool sl_bfd_config_is_valid(const struct sl_bfd_config *config)
{
    return config->discriminator != 0 && config->min_tx_us != 0 && config->min_rx_us != 0 &&
           config->detect_multiplier != 0;
}

/* The values in the other side's last packet; all zeros while it is silent. */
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
    uint32_t place;     /* see struct sl_bfd_config */
    uint8_t state;      /* enum sl_bfd_state */
    uint8_t diagnostic; /* enum sl_bfd_diagnostic: why it changed */
    struct sl_bfd_remote remote;
    bool is_off_there; /* the other side has switched it off, which is no failure (RFC 5882, 4.2) */
    uint32_t echo_us;  /* between two of this side's echo packets; 0: none have come back yet */
    struct sl_bfd_traffic received, sent;
    struct sl_bfd_traffic echo_received, echo_sent; /* this side's echo packets */
};

/* Addresses and TTL of an echo packet. */
struct sl_bfd_echo_head {
    struct sl_endpoint from, to;
    uint8_t ttl;
    uint32_t interface; /* of a packet to be sent: that of its session */
};

/* A session that came up, or that is up no longer. */
struct sl_bfd_turn {
    struct sl_endpoint remote; /* with the port that BFD has there */
    bool is_up;
    uint8_t diagnostic;
    bool is_off_there;  /* see struct sl_bfd_status */
    uint64_t lasted_ns; /* how long it was down or up before this change */
    uint32_t interface; /* of its path */
};

__END_DECLS
