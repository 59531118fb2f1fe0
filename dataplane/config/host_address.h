/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Address selection for a node that uses kernel sockets (port.device = udp). Runs on the control
 * thread.
 */
#include "dataplane/config/options.h"
#include "lib/host/engine.h"
#include "ports/os/dns/address_select.h"

__BEGIN_DECLS

/* Return true if the node may select an address, because a family has none configured. */
static inline bool sl_host_address_may_be_selected(const struct sl_options *options)
{
    return options->auto_address || options->v4.is_auto || options->v6.is_auto;
}

/* Address selection state of a running node. Zero-initialize it before use. */
struct sl_address_search {
    struct sl_seed_family_address seed_addresses[SL_SEEDS_MAX]
                                                [2]; /* resolved seeds: IPv4, then IPv6 */
    bool is_seed; /* a seed name resolved to loopback, so this host is a seed */
    /*
     * Index of the address selection attempt, which cycles through the seeds and then through the
     * host's addresses.
     */
    uint32_t attempt;
    bool avoid_v4;        /* probes over IPv4 went unanswered */
    bool is_confirmed[2]; /* members have replied to the current address: IPv4, then IPv6 */
    struct sl_options_family lost[2]; /* last confirmed address that was removed from the host */
    struct sl_probe_counts seen,
        counts_at_change; /* probe counts: latest, and at the last address change */
};

/*
 * Record the resolved addresses of options->seeds. Other entries in `states` are ignored, and an
 * unresolved seed keeps its previous addresses.
 */
void sl_host_address_record_seeds(struct sl_address_search *search,
                                  const struct sl_options *options,
                                  const struct sl_seed_state *states, uint32_t count);

/*
 * Select from the host's current addresses for each family that has none configured, and update the
 * advertised endpoints and options->address_reason. Return true if the addresses changed. Set
 * options->lacks_address if the configured address is missing or none can be selected. `search` is
 * NULL during startup.
 */
bool sl_host_address_update(struct sl_options *options, struct sl_address_search *search);

/*
 * Switch to the next candidate address if the probe counts in search->seen show that the current
 * one does not work. Return true if the address changed.
 */
bool sl_host_address_try_next_candidate(struct sl_options *options,
                                        struct sl_address_search *search);

/* Return true if the host has the node's address in at least one family. */
bool sl_host_address_exists(const struct sl_options *options);

/*
 * Return true if the interface of one of the group's VIPs has an address of the same family that is
 * not a VIP. The node can then serve clients even if a separate gossip link has lost its address.
 */
bool sl_host_address_is_beside_vip(const struct sl_options *options,
                                   const struct sl_options_group *group);

/* Return true if this node could serve one of its groups, and so must start without its address. */
bool sl_host_address_is_optional(const struct sl_options *options);

/*
 * Return true if the interface with the node's address has carrier, or if packets for that address
 * can arrive on another interface. Return false while options->lacks_address is set.
 */
bool sl_host_address_has_link(const struct sl_options *options);

/*
 * Return false, with a message in `errbuf`, if the MTU of an interface that the node uses is too
 * small for a full-size frame.
 */
bool sl_host_address_check_mtu(const struct sl_options *options, char *errbuf, size_t bytes);

/* Describe the missing interface or address. Call only if options->lacks_address is set. */
void sl_host_address_describe_missing(const struct sl_options *options, char *out, size_t bytes);

__END_DECLS
