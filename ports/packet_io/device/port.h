/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * ethdev setup: one queue pair per worker, RSS, and checksum offloads. Unless noted otherwise, call
 * these functions on the control thread. Workers use ethdev_id directly for RX and TX bursts.
 */
#include <rte_ether.h>
#include <rte_mempool.h>
#include <stdint.h>

#include "lib/host/limits.h"
#include "ports/packet_io/device/interface_changes.h"
#include "ports/packet_io/device/rss.h"
#include "ports/packet_io/device/spec.h"
#include "ports/packet_io/device/udp_socket.h"
#include "ports/packet_io/device/workarounds/kernel_missed.h"

__BEGIN_DECLS

struct rte_ring;
struct rte_eth_rxtx_callback;
struct sl_xstats;

/* Extra source ports, to vary the ECMP path of probe retries. */
#define SL_PORT_ECMP_SOCKETS_MAX 15
#define SL_PORT_VIPS_MAX         90

/**
 * Default number of RX and TX descriptors per queue. The default of mlx5 and i40e, 256, would
 * buffer only 85 us of traffic at 3 Mpps.
 */
#define SL_PORT_DESCRIPTORS 1024

struct sl_port_config {
    struct sl_port_spec spec;
    uint16_t queues;         /* queue pairs: one per worker */
    uint16_t rx_descriptors; /* 0 selects SL_PORT_DESCRIPTORS */
    uint16_t tx_descriptors;
    uint16_t mtu;        /* 0 keeps the device's MTU */
    uint16_t udp_port;   /* first gossip port (struct sl_net) */
    uint16_t ecmp_ports; /* number of ECMP source ports, after the per-queue ports */
    struct rte_mempool *pool[SL_WORKERS_MAX]; /* per queue, on the worker's NUMA node */
    struct sl_own_address v4, v6;             /* the node's addresses */
    const uint8_t *vips6[SL_PORT_VIPS_MAX];   /* IPv6 VIPs that the node may own */
    uint32_t vip6_count;
    uint16_t vlan; /* VLAN ID, or 0 for untagged traffic */
    uint8_t dscp;  /* for the udp port type only */
};

enum sl_link {
    SL_LINK_UP,
    SL_LINK_DOWN, /* no carrier, administratively down, or no memif peer */
    SL_LINK_GONE, /* the kernel's interface was deleted */
};

struct sl_port_counts {
    uint64_t received, transmitted;
    uint64_t missed;             /* dropped by the NIC or the kernel because a queue was full */
    uint64_t failed_allocations; /* times that the driver found the RX pool empty */
};

/** Counts of device events; see port_fault.h. */
struct sl_port_events {
    uint32_t resets, removals;
};

struct sl_port {
    bool is_open;
    uint16_t ethdev_id;
    uint16_t queues;
    uint16_t mtu;
    struct rte_ether_addr mac;
    bool rx_checksum;      /* the device marks bad IPv4 and UDP checksums */
    bool tx_checksum_ipv4; /* the device fills in the IPv4 header checksum */
    bool tx_checksum_udp;  /* the device fills in the UDP checksum */
    bool has_vlan_filter;  /* the device receives only the VLANs that were added */
    struct sl_rss rss;     /* predicts the RX queue of a reply */
    /* The driver may not return all mbufs to the pool on close (af_xdp's fill ring). */
    bool keeps_mbufs;
    /*
     * Descriptor that becomes readable when a packet arrives, so that an idle core can sleep in
     * poll(). It is 0 if the port has none or has several queues.
     */
    int doorbell_fd;
    bool is_lost;                  /* closed after a fault, and not yet reopened */
    uint64_t missed_before_reopen; /* missed packets from before the port was last reopened */
    struct sl_kernel_missed kernel_missed;
    bool uses_kernel_link_state; /* `kernel_link` overrides the driver's link state */
    uint32_t kernel_link;        /* enum sl_link; written by the control thread, read by any */
    char driver[32];
    bool is_bond;
    bool has_external_tx; /* an application's callback sends, so the node has no TX queue */
    /* The ethdevs behind a bond. Empty for other ports, and for an application's bond. */
    uint16_t members[SL_PORT_MEMBERS_MAX];
    uint32_t member_count;
    struct rte_ring *ring[SL_WORKERS_MAX]; /* ring and udp ports: TX loops back to RX */
    struct sl_udp_socket *udp[SL_WORKERS_MAX];
    struct sl_udp_socket *udp_ecmp[SL_PORT_ECMP_SOCKETS_MAX]; /* ECMP sockets, served by queue 0 */
    uint16_t first_ecmp_port, ecmp_count; /* first ECMP port, and number of sockets */
    const struct rte_eth_rxtx_callback *udp_receive[SL_WORKERS_MAX], *udp_send[SL_WORKERS_MAX];

    struct sl_interface_changes changes;
    uint32_t xdp_program; /* af_xdp: ID of the program that feeds the port */

    bool is_subscribed;           /* DPDK device event callbacks are registered */
    struct sl_port_events events; /* event counts at the last sl_port_fault_poll() */
    bool may_go_deaf; /* the engine thread watches for faults that raise no event (deaf_watch.h) */
    uint32_t reported_fault; /* enum sl_port_fault; set by the engine thread, cleared by the poll */

    /*
     * If set, the sampler thread (port_sampler.h) updates sampled_link and sampled_counts, which
     * any thread may read instead of calling the driver.
     */
    bool is_sampled;
    uint32_t sampled_link; /* enum sl_link */
    struct sl_port_counts sampled_counts;
    /* NULL for udp and ring ports, and for ports that an application opened. Invalid if is_lost. */
    struct sl_xstats *xstats;
};

/*
 * Find or create the device, then configure and start it. Returns 0, or a negative errno value
 * after logging the error.
 */
int sl_port_open(struct sl_port *port, const struct sl_port_config *config);

/*
 * Stop and start the device of an open port that no thread is using. Returns 0, or a negative errno
 * value after logging the error.
 */
int sl_port_restart(struct sl_port *port, const struct sl_port_config *config);

/*
 * Return the number of RX rings that the device, or all members of a bond, fill with mbufs for each
 * queue. Call it after EAL initialization. Returns 0 for a device that does not exist.
 */
unsigned sl_port_count_rx_rings(const struct sl_port_spec *spec);

/*
 * Stop and close the port, if it is open. Unless keeps_mbufs is set, the mbufs in the device's
 * rings return to their pools.
 */
void sl_port_close(struct sl_port *port);

/**
 * Return whether sl_port_close() had to leave a device open to protect a foreign XDP program. The
 * process must then exit without freeing the packet pools and without rte_eal_cleanup().
 */
bool sl_port_any_left_open(void);

/**
 * Close @p port for good, and release the PCI device in @p spec so that the kernel can remove it.
 */
void sl_port_close_and_unplug(struct sl_port *port, const struct sl_port_spec *spec);

/*
 * Remove and recreate a closed port's vdev, so that it attaches to the interface that now has the
 * configured name. Call sl_port_open() afterward. Returns 0, or a negative errno value after
 * logging the error.
 */
int sl_port_replug(const struct sl_port_config *config);

/* Return whether the port was closed after a fault and has not been reopened. Thread-safe. */
static inline bool sl_port_is_lost(const struct sl_port *port)
{
    return __atomic_load_n(&port->is_lost, __ATOMIC_RELAXED);
}

/* Record the name of the port's driver, and what follows from it. */
void sl_port_set_driver(struct sl_port *port, const char *name);

/*
 * Stop offloading UDP checksums if the driver of a started port rejects that for IPv6. ethdev has
 * one capability for both families, which ena advertises if it supports either. Sends nothing.
 */
void sl_port_check_ipv6_checksum(struct sl_port *port, uint16_t tx_queue, struct rte_mempool *pool);

/* For a udp port on which every send is failing, return the errno value; else 0. Thread-safe. */
int sl_port_persistent_send_error(const struct sl_port *port);

/*
 * Return the link state, on which groups, planes, alarms, and duplicate address detection all rely.
 * It is the kernel's if the port has an interface, and otherwise the driver's, from the moment that
 * the port is opened. Thread-safe.
 */
enum sl_link sl_port_carrier(const struct sl_port *port);
/* Like sl_port_carrier(), but a udp port on which every send is failing is also down. */
enum sl_link sl_port_effective_link_state(const struct sl_port *port);

static inline bool sl_port_is_up(const struct sl_port *port)
{
    return sl_port_effective_link_state(port) == SL_LINK_UP;
}

/* Return the counters. Thread-safe, but `port` must be the copy that the workers use. */
struct sl_port_counts sl_port_counts(struct sl_port *port);

/** Query the driver for the link state of @p port. May block: never call it on a polling core. */
enum sl_link sl_port_query_link(const struct sl_port *port);

/**
 * Query the driver for the counters. May block: never call it on a polling core. Returns false,
 * and leaves @p counts unchanged, if the driver fails.
 */
bool sl_port_query_counts(struct sl_port *port, struct sl_port_counts *counts);

__END_DECLS
