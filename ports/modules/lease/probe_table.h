/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The state of the address probes (lib/failover/lease/address_probe.h) on one host or port.
 *
 * A probe solicits each address with ARP or ND, and pings the hosts that have recently claimed it.
 * A broadcast ping would also reach backends that have the VIP on `lo`, which no client does. The
 * packets bypass the host's IP stack, which discards those from an address that it has itself.
 *
 * One thread adds and removes addresses, sets links, sends, and collects. Any thread may call the
 * last two functions.
 */
#include "lib/base/hash.h"
#include "lib/failover/lease/address_probe.h"
#include "lib/starling/group.h"
#include "ports/modules/lease/probe_packet.h"

__BEGIN_DECLS

/* Hosts that are pinged for one address. A proxy or a second interface may claim it too. */
#define SL_PROBE_CLAIMANTS       4
#define SL_PROBE_GROUP_ADDRESSES 16

struct sl_probed_address {
    struct sl_endpoint at;
    /* Written by the sending thread and read by the receiving ones. */
    uint64_t ip[2]; /* a copy of at.ip */
    uint32_t group; /* SL_GROUPS_MAX if the entry is free */
    uint32_t link;  /* identifies the interface, or is 0 if the address cannot be probed */
    uint64_t own_mac;
    uint64_t expected[2]; /* digests of the replies to the last two probes; a late one counts */
    /* Set by the receiving threads, and cleared or counted down by the sending one. */
    uint64_t claimants[SL_PROBE_CLAIMANTS]; /* a MAC address, and above it the pings left */
    uint64_t claimed_mac, replied_mac;
    /* Used only by the sending thread. */
    struct sl_endpoint source;
    bool was_answered; /* by the latest probe that was collected */
    bool has_replied;  /* since the group's echo was last complete */
};

struct sl_probed_group {
    struct sl_probed_address *addresses[SL_PROBE_GROUP_ADDRESSES];
    uint32_t count;
};

typedef void (*sl_probe_transmit_fn)(void *context, uint32_t link,
                                     const struct sl_probe_packet *packet);

struct sl_probe_table {
    sl_probe_transmit_fn transmit;
    void *context;
    struct sl_hash_key key; /* the secret from which tokens are derived */
    uint32_t echo_id;       /* random, and the same in all requests, so that a filter can use it */
    uint64_t token_count;
    uint32_t count; /* entries that have ever been used */
    struct sl_probed_address all[2 * SL_GROUPS_MAX];
    struct sl_probed_group groups[SL_GROUPS_MAX];
};

/* Initialize a zeroed table. */
void sl_probe_table_init(struct sl_probe_table *table, sl_probe_transmit_fn transmit,
                         void *context);

void sl_probe_table_add(struct sl_probe_table *table, uint32_t group, struct sl_endpoint at);
void sl_probe_table_remove_group(struct sl_probe_table *table, uint32_t group);

/* Set the interface of an address. `own_ip` is this host's address of that family, or NULL. */
void sl_probed_address_set_link(struct sl_probed_address *address, uint32_t link, uint64_t own_mac,
                                const uint8_t *own_ip);

/* These implement the two functions of struct sl_address_prober. */
void sl_probe_table_send(struct sl_probe_table *table, uint32_t group, bool is_first);
struct sl_address_answer sl_probe_table_collect(struct sl_probe_table *table, uint32_t group);

/* Record a packet that an interface received for its own MAC address or a multicast address. */
void sl_probe_table_receive(struct sl_probe_table *table, uint32_t link, uint64_t from_mac,
                            const struct sl_probe_reply *reply);

/* Return the group of an address, or SL_GROUPS_MAX. */
uint32_t sl_probe_table_find_group(const struct sl_probe_table *table,
                                   const struct sl_endpoint *at);

__END_DECLS
