/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * VIP assignment on kernel interfaces. Each address has a short lifetime, so the kernel removes it,
 * and a routing daemon withdraws it, even if all of the node's processes are killed. IPv4 addresses
 * are IPv4-mapped, as in struct sl_endpoint. Changes require CAP_NET_ADMIN.
 */
#include <stdint.h>
#include <sys/cdefs.h>

#include <linux/netlink.h>

#include "ports/modules/lease/probe_packet.h"

__BEGIN_DECLS

#define SL_ADDRESS_LIFETIME_S 6u

struct sl_link_address {
    uint8_t ip[16];
    uint8_t prefix_bits; /* prefix length; at most 32 for IPv4 */
    uint32_t link;       /* the interface's index */
};

/*
 * Add the address or renew its lifetime. The route to its subnet yields to the host's own routes to
 * that subnet. Return 1 if added, 0 if renewed, or -errno.
 */
int sl_address_add(int netlink, const struct sl_link_address *address);

/* Remove the address. Return 0, even if it or its interface does not exist, or -errno. */
int sl_address_remove(int netlink, const struct sl_link_address *address);

/*
 * Set promote_secondaries on the interface. Without it, deleting a subnet's primary IPv4 address
 * also deletes its secondaries, which may include the host's own. Return 0 or -errno.
 */
int sl_address_set_promote_secondaries(int netlink, uint32_t link, bool enable);

/** Return whether promote_secondaries is set on @p link; true if the query fails. */
bool sl_address_promotes_secondaries(int netlink, uint32_t link);

/** Return whether disable_ipv6 is set on @p link; false if the query fails. */
bool sl_address_is_ipv6_disabled(int netlink, uint32_t link);

/* Return true if an RTM_NEWADDR or RTM_DELADDR message is about another program's IPv4 address. */
bool sl_address_is_foreign_ipv4(const struct nlmsghdr *message);

/* Return true if an RTM_NEWADDR or RTM_DELADDR message is about `ip`. */
bool sl_address_message_has_ip(const struct nlmsghdr *message, const uint8_t ip[16]);

/*
 * Return true if an RTM_NEWADDR message shows that another program added a secondary address in the
 * IPv4 subnet of `ours`.
 */
bool sl_address_is_foreign_secondary(const struct nlmsghdr *message,
                                     const struct sl_link_address *ours);

/*
 * Remove VIPs from the IPv4 subnet of `ours` until its primary address is not a VIP, because
 * outgoing connections use that address as their source. Return true if any were removed; the
 * caller must add them back. Dumps all of the host's addresses, and requires Linux 5.18.
 */
bool sl_address_remove_primary_vips(int netlink, const struct sl_link_address *ours);

/*
 * Find an interface on which another program has configured `ip`, as shown by a lifetime longer
 * than ours. Return its index, 0 if there is none, or -errno.
 */
int sl_address_find_foreign(int netlink, const uint8_t ip[16]);

/* Whether the kernel uses an address. DAD is IPv6 duplicate address detection (RFC 4862, 5.4). */
enum sl_address_use {
    SL_ADDRESS_USE_ABSENT,
    SL_ADDRESS_USE_DAD_FAILED, /* listed, but unused until it is deleted and added again */
    SL_ADDRESS_USE_TENTATIVE,  /* unused until DAD has finished */
    SL_ADDRESS_USE_ACTIVE,
};

/*
 * Return the highest enum sl_address_use among the interfaces on which another program has
 * configured `ip`, or -errno.
 */
int sl_address_get_foreign_use(int netlink, const uint8_t ip[16]);

/*
 * Remove all addresses added by Starling. Kernels before 5.18 lack IFA_PROTO, so there the
 * addresses are left to expire. Return 0 or -errno.
 */
int sl_address_remove_all(int netlink);

/* ---- Interfaces ---- */

/* State of a kernel interface that carries VIPs. */
struct sl_vip_link {
    char name[16];
    uint32_t index; /* 0 if the interface does not exist */
    uint8_t mac[6];
    bool has_carrier;
    bool is_ethernet, is_loopback; /* the only link types that the fence can parse */
    bool uses_arp;                 /* and ND; a dummy interface does not */
};

/* Refresh the state of the interface link->name. `fd` can be any socket. */
void sl_vip_link_refresh(struct sl_vip_link *link, int fd);

/*
 * Call this after adding the IPv4 VIP `ip`. With an interface's last IPv4 address, the kernel
 * deletes its routes and ARP entries. If the VIP is the only address, this function therefore adds
 * a permanent placeholder, which has host scope so that it is never a packet's source.
 */
void sl_vip_link_protect_routes(const struct sl_vip_link *link, int netlink, const uint8_t ip[16]);

/* Opens a socket for announcements, which needs CAP_NET_RAW. Returns it, or -errno. */
int sl_vip_link_open_announce_socket(void);

/*
 * Send a gratuitous ARP request (RFC 5227, 3) or an unsolicited neighbor advertisement (RFC 4861,
 * 7.2.6), if the interface is Ethernet. The fence drops it if the lease has expired.
 */
void sl_vip_link_announce(const struct sl_vip_link *link, int packet_fd, const uint8_t ip[16]);

/* Send a packet on the interface with index `link`, and ignore any error. */
void sl_vip_link_send(uint32_t link, int packet_fd, const struct sl_probe_packet *packet);

__END_DECLS
