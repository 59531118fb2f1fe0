/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Monitors the port's kernel interface through rtnetlink for carrier loss, deletion, and
 * replacement, which the af_packet and af_xdp drivers do not report. Runs on the control thread.
 */
#include <net/if.h>

#include "ports/packet_io/device/port.h"

struct sl_link_watch {
    int fd;                      /* netlink socket, or -1 if the driver reports link state */
    char interface[IF_NAMESIZE]; /* name in the configuration */
    char name[IF_NAMESIZE];      /* current name, which differs after a rename */
    unsigned index;              /* ifindex that the port was opened on */
    unsigned packet_bytes;       /* largest IP packet that the port uses */
    bool mtu_too_small;          /* the interface's MTU is below packet_bytes */
    uint32_t own_program;        /* ID of the first XDP program seen on the interface, or 0 */
    uint32_t program;            /* ID of the XDP program currently attached, or 0 */
    struct rte_ether_addr mac;
    bool is_host_wide;      /* udp port: monitor the addresses of all interfaces instead */
    bool gone;              /* the interface was deleted, or moved to another network namespace */
    bool addresses_changed; /* set when kernel addresses change; the caller clears it */
    bool features_changed;  /* set when offloads may have changed; the caller clears it */
    bool replaced;          /* the interface was recreated, or its MAC address changed */
};

/*
 * Subscribe to link notifications. Call this before opening the port, so that no change is missed.
 * For PCI, memif, and ring ports, `fd` stays -1. Returns 0, or a negative errno value after logging
 * the error.
 */
int sl_link_watch_open(struct sl_link_watch *watch, const struct sl_port_spec *spec);

/* Start tracking the port's current interface. Call this each time the port is opened. */
void sl_link_watch_start(struct sl_link_watch *watch, struct sl_port *port);

/* Process pending netlink notifications and update the port's link state. Does not block. */
void sl_link_watch_run(struct sl_link_watch *watch, struct sl_port *port);

void sl_link_watch_close(struct sl_link_watch *watch);
