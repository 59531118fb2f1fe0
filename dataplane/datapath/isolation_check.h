/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * When no member answers this node any more, either it is cut off, or all the others are down. To
 * find out which, this check queries some silent members and some hosts on the link that are not
 * members, above all the gateway. If a host answers and no member does, the others are down. Owner:
 * the engine's core.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/engine.h"
#include "ports/device/ping.h"
#include "ports/device/port.h"
#include "ports/net/neighbor.h"

__BEGIN_DECLS

#define SL_ALONE_MEMBERS_MAX 8 /* asked at a time */
#define SL_ALONE_HOSTS_MAX   (2 + SL_BYSTANDERS_MAX)

struct sl_isolation_check;

/* How hosts of the link are asked. */
struct sl_alone_way {
    /* Finds hosts that are probably not members, and returns their number. are_members_known: the
     * check covers all members, so no other host can be a member. */
    uint32_t (*find_hosts)(struct sl_isolation_check *check, bool are_members_known,
                           struct sl_endpoint out[SL_ALONE_HOSTS_MAX]);
    /* Whether the host is on this link. Only such hosts can be asked. */
    bool (*is_near)(const struct sl_isolation_check *check, const struct sl_endpoint *who);
    void (*ask)(struct sl_isolation_check *check, const struct sl_endpoint *who, uint64_t now_ns);
    /* Whether the host has answered since it was asked. A machine that reports that the node's
     * process is gone counts as silent. */
    bool (*has_answered)(struct sl_isolation_check *check, const struct sl_endpoint *who);
};

struct sl_isolation_check {
    struct sl_engine *engine; /* NULL: nobody is asked */
    uint32_t plane;           /* each has a check of its own */
    const struct sl_alone_way *way;
    struct sl_neighbors *neighbors; /* used by sl_alone_by_neighbors */
    const struct sl_net *net;       /* used by sl_alone_by_neighbors */
    struct sl_ping *ping;           /* used by sl_alone_by_ping */
    const struct sl_port *port;     /* nobody is asked while it is lost */
    uint64_t wait_ns;               /* time to wait for answers */
    /* Internal. */
    uint64_t asked_ns; /* 0: nobody was asked */
    bool is_judged;    /* the answers of this round were evaluated */
    uint32_t member_count, host_count;
    struct sl_endpoint members[SL_ALONE_MEMBERS_MAX];
    struct sl_endpoint hosts[SL_ALONE_HOSTS_MAX]; /* hosts that are not members */
};

/* Asks by ARP and neighbor discovery, for a node with an address of its own. */
extern const struct sl_alone_way sl_alone_by_neighbors;
/* Asks by ICMP, for a node that uses the machine's address. */
extern const struct sl_alone_way sl_alone_by_ping;

/* To be called every few milliseconds. True: the engine got a report and must be stepped. */
bool sl_isolation_check_look(struct sl_isolation_check *check, uint64_t now_ns);

__END_DECLS
