/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Common representation of a parsed ARP or neighbor discovery message. */
#include <rte_ether.h>
#include <stdint.h>

struct sl_neighbor_msg {
    uint8_t ip[16]; /* IPv6 or IPv4-mapped */
    struct rte_ether_addr mac;
    bool is_v4;
    bool has_mac;        /* the message binds `ip` to `mac` */
    bool is_probe;       /* `mac` is running duplicate address detection on our address */
    bool overrides;      /* may replace a cached MAC (RFC 4861, 7.2.5); always set for ARP */
    bool is_probe_reply; /* an ARP reply to our own probe, possibly late */
    bool needs_reply;    /* a request for one of our addresses */
    bool is_multicast;   /* sent to a multicast or broadcast MAC address */
};
