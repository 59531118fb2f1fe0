/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Follows the kernel's reports about the port's interface (rtnetlink): carrier lost, interface
 * deleted, another one made under its name. DPDK's drivers on kernel interfaces report none of it.
 * Control thread. */
#include <net/if.h>
#include <stdbool.h>

#include "ports/device/port.h"

struct sl_link_watch {
    int fd;                      /* netlink socket; -1: the port's driver reports by itself */
    char interface[IF_NAMESIZE]; /* its name in the port's specification */
    char name[IF_NAMESIZE];      /* its name now: udev and people rename interfaces */
    unsigned index;              /* the interface that the port was opened on */
    unsigned packet_bytes;       /* longest IP packet of the port */
    bool is_short;               /* the interface's MTU is below packet_bytes */
    uint32_t own_program;        /* id of the first XDP program that the interface had; 0: none */
    uint32_t program;            /* id of the XDP program that it has now */
    struct rte_ether_addr mac;
    bool is_machines;       /* udp: all interfaces' addresses matter, and no link */
    bool gone;              /* the interface was deleted, or moved to another network namespace */
    bool addresses_changed; /* the kernel's addresses changed since this was cleared */
    bool features_changed;  /* the features may have changed since this was cleared */
    bool replaced; /* another interface has the name and is up, or this one has another MAC */
};

/* Call it before the port opens, so that no change is missed. 0, or -errno after logging one line.
 * `fd` stays -1 for a kind of port without a kernel interface. */
int sl_link_watch_open(struct sl_link_watch *watch, const struct sl_port_spec *spec);

/* After the port was opened, or opened anew: watches the interface that it is on now. */
void sl_link_watch_start(struct sl_link_watch *watch, struct sl_port *port);

/* Reads the kernel's news, if `fd` is readable, and notes them in the port. */
void sl_link_watch_run(struct sl_link_watch *watch, struct sl_port *port);

void sl_link_watch_close(struct sl_link_watch *watch);
