/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The content of an ARP or neighbor discovery frame, in one form for both. */
#include <rte_ether.h>
#include <stdbool.h>
#include <stdint.h>

struct sl_neighbor_claim {
    uint8_t ip[16]; /* mapped form for IPv4 */
    struct rte_ether_addr mac;
    bool is_v4;
    bool has_mac;   /* else the frame says nothing about `ip` */
    bool probes_me; /* asks whether my address is free (RFC 5227, RFC 4862): `mac` wants it */
    bool overrides; /* may replace another MAC that we know (RFC 4861, 7.2.5); ARP always does */
    bool answers_probe; /* an ARP answer to a host without an address: to our probe, maybe late */
    bool asks_me;       /* a question for an address of mine */
    bool to_many;       /* not to this node's MAC address alone */
};
