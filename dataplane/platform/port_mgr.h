/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keeps a running node's port: reports when its link goes down and comes back, and when another
 * host claims its address; opens it anew when the kernel's interface was deleted and made again, or
 * when the server at the other end of a memif is back. A node that lacks the rights for that ends
 * instead. Control thread.
 */
#include "dataplane/config/machine_address.h"
#include "dataplane/config/options.h"
#include "dataplane/datapath/runtime.h"
#include "dataplane/platform/platform.h"
#include "ports/device/link_watch.h"
#include "ports/device/port_fault.h"
#include "ports/dns/joiner.h"
#include "ports/monitor/alarms.h"

__BEGIN_DECLS

struct sl_port_mgr {
    struct sl_options *options; /* of its plane */
    struct sl_config *config;   /* the node's, with the addresses of both planes */
    struct sl_engine_port *own; /* the runtime's parts for its plane */
    struct sl_platform *platform;
    struct sl_runtime *runtime;
    struct sl_alarms *alarms;
    struct sl_link_watch watch;
    struct sl_port_sampler sampler;
    uint64_t address_ns;      /* udp: when to look next whether the machine has another address */
    uint64_t address_wait_ns; /* between the last look and the next */
    uint64_t rest_ns;         /* no look before this time, whatever has changed */
    struct sl_address_search search;
    uint64_t turn_ns;         /* when the search's turn ends */
    uint32_t tries;           /* addresses that the node has left because no member answered */
    uint64_t seed_results;    /* the joiner's count when the search noted the seeds */
    unsigned interface;       /* udp:IF: its index; sockets do not follow a recreated interface */
    enum sl_port_fault fault; /* only a restart clears it */
    enum sl_link reported_link;
    uint64_t reopen_ns;      /* earliest retry after a failed attempt */
    uint64_t reopen_wait_ns; /* between that attempt and the next; 0: none has failed */
    uint64_t redial_ns;      /* memif: when to look next for the server */
    uint64_t xdp_ns;         /* af_xdp: when to look next at the queues */
    uint64_t reported_rival; /* MAC */
    bool is_exiting;         /* the fault has been reported as fatal */
    bool was_up;             /* the link has been up since the port was opened */
    bool reported_short;     /* udp: the interface's MTU is too small */
    bool reported_taken;     /* that host has the address, and this node waits */
};

/* Before the workers start. 0, or -errno after logging one line. */
int sl_port_mgr_open(struct sl_port_mgr *mgr, struct sl_options *options, struct sl_config *config,
                     struct sl_platform *platform, struct sl_runtime *runtime,
                     struct sl_alarms *alarms);

/* After the workers started: waits at most a second until they know whether our address is free. */
void sl_port_mgr_settle(const struct sl_port_mgr *mgr);

/* Is this node's address its own? If another host uses it, the node waits until it is free. */
bool sl_port_mgr_has_address(const struct sl_port_mgr *mgr);

/* Readable when sl_port_mgr_poll() has something to do; -1: look now and then. */
int sl_port_mgr_fd(const struct sl_port_mgr *mgr);

/* While the port cannot be opened again, the workers stand still unless there is another plane, and
 * further attempts follow. 0, or -errno after logging one line: the workers cannot go on. joiner:
 * knows the seeds' addresses, by which a node on the machine's address chooses its own.
 * -ENETRESET: the device has failed and no other plane works. The workers still run, so that the
 * caller can shut down in order. */
int sl_port_mgr_poll(struct sl_port_mgr *mgr, struct sl_joiner *joiner);

void sl_port_mgr_close(struct sl_port_mgr *mgr);

__END_DECLS
