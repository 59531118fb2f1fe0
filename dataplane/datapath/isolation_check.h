/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Isolation check. When no member responds, either this node is isolated or all others are down. To
 * tell which, probe some on-link members and some non-member hosts, such as the gateway. If a host
 * replies and no member does, the others are down. Runs on the engine core.
 */
#include <stdint.h>

#include "lib/host/engine.h"
#include "ports/os/icmp/ping.h"
#include "ports/packet_io/device/port.h"
#include "ports/packet_io/net/neighbor.h"

__BEGIN_DECLS

#define SL_ISOLATION_MEMBERS_MAX 8 /* members probed per round */
#define SL_ISOLATION_HOSTS_MAX   (2 + SL_SEEN_HOSTS_MAX)

struct sl_isolation_check;

/* Method for probing on-link hosts. */
struct sl_isolation_ops {
    /*
     * Find on-link hosts that are probably not cluster members, such as gateways, and return their
     * number. If `are_members_known` is set, the caller can filter out every member, so the result
     * may include any host seen on the link.
     */
    uint32_t (*find_hosts)(struct sl_isolation_check *check, bool are_members_known,
                           struct sl_endpoint out[SL_ISOLATION_HOSTS_MAX]);
    /* Return true if the target is on-link and can therefore be probed. */
    bool (*is_on_link)(const struct sl_isolation_check *check, const struct sl_endpoint *target);
    void (*send_probe)(struct sl_isolation_check *check, const struct sl_endpoint *target,
                       uint64_t now_ns);
    /*
     * Return true if the target replied in this round. A host that reports the gossip port as
     * unreachable counts as not replying.
     */
    bool (*has_replied)(struct sl_isolation_check *check, const struct sl_endpoint *target);
};

struct sl_isolation_check {
    struct sl_engine *engine; /* NULL disables the check */
    uint32_t plane;           /* each plane is checked separately */
    const struct sl_isolation_ops *ops;
    struct sl_neighbors *neighbors; /* used by sl_isolation_neighbor_ops */
    const struct sl_net *net;       /* used by sl_isolation_neighbor_ops */
    struct sl_ping *ping;           /* used by sl_isolation_ping_ops */
    const struct sl_port *port;     /* no probes are sent while this port is closed */
    uint64_t wait_ns;               /* reply timeout */
    /* The remaining fields are private to isolation_check.c. */
    uint64_t probed_ns; /* start of the current round, or 0 if idle */
    bool is_evaluated;  /* this round's replies have been evaluated */
    uint32_t member_count, host_count;
    struct sl_endpoint members[SL_ISOLATION_MEMBERS_MAX];
    struct sl_endpoint hosts[SL_ISOLATION_HOSTS_MAX]; /* hosts that are not members */
};

/* Probe with ARP and ND, for a node with a dedicated address. */
extern const struct sl_isolation_ops sl_isolation_neighbor_ops;
/* Probe with ICMP echo, for a node that uses the host's address. */
extern const struct sl_isolation_ops sl_isolation_ping_ops;

/*
 * Call every few milliseconds. Return true if the engine was told that all other members are down,
 * in which case the caller must run sl_engine_step().
 */
bool sl_isolation_check_poll(struct sl_isolation_check *check, uint64_t now_ns);

__END_DECLS
