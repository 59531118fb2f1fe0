/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One Ethernet device, brought up for gossip: a queue pair per worker, steering, offloads. Control
   thread only, except the burst calls that workers make with ethdev_id and their queue. */
#include <rte_ether.h>
#include <rte_mempool.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/limits.h"
#include "ports/device/interface_changes.h"
#include "ports/device/rss.h"
#include "ports/device/spec.h"
#include "ports/device/udp_socket.h"
#include "ports/device/workarounds/kernel_missed.h"

__BEGIN_DECLS

struct rte_ring;
struct rte_eth_rxtx_callback;

#define SL_PORT_SPARES_MAX 15 /* UDP ports that only later tries of probes leave from */
#define SL_PORT_VIPS_MAX   90

/** Default ring size. mlx5 and i40e prefer 256, which lasts only 85 us at 3 Mpps. */
#define SL_PORT_DESCRIPTORS 1024

struct sl_port_config {
    struct sl_port_spec spec;
    uint16_t queues;         /* queue pairs: one per worker */
    uint16_t rx_descriptors; /* 0 selects SL_PORT_DESCRIPTORS */
    uint16_t tx_descriptors;
    uint16_t mtu;                             /* 0 = leave the device's */
    uint16_t udp_port;                        /* first gossip port (struct sl_net) */
    uint16_t ecmp_ports;                      /* they follow those of the queues */
    struct rte_mempool *pool[SL_WORKERS_MAX]; /* per queue, on the worker's NUMA node */
    struct sl_own_address v4, v6;             /* the node's addresses */
    const uint8_t *vips6[SL_PORT_VIPS_MAX];   /* further IPv6 addresses that it may serve */
    uint32_t vip6_count;
    uint8_t dscp; /* udp: the DSCP that the kernel writes */
};

enum sl_link {
    SL_LINK_UP,
    SL_LINK_DOWN, /* no carrier, switched off, or nobody at the other end (memif) */
    SL_LINK_GONE, /* the kernel's interface was deleted */
};

struct sl_port_counts {
    uint64_t received;
    uint64_t missed; /* dropped by the device, or the kernel before it: a queue was full */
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
    struct sl_rss spread;  /* which queue an answer will come to */
    bool keeps_mbufs; /* the driver does not give its buffers back on close (af_xdp's fill ring), so
                         the pool is then not whole */
    int doorbell_fd;  /* readable when a frame has come; 0: unknown, or more queues than one */
    bool is_lost;     /* closed: it is being opened again, or that has failed so far */
    uint64_t missed_earlier; /* missed on the devices that this port was opened on before */
    struct sl_kernel_missed kernel_missed;
    bool trusts_kernel;   /* `kernel_link` overrides the driver's link state */
    uint32_t kernel_link; /* enum sl_link; the control thread writes (link_watch.h), any reads */
    char driver[32];
    struct rte_ring *ring[SL_WORKERS_MAX]; /* ring kind: what queue i sends it also receives */
    struct sl_udp_socket *udp[SL_WORKERS_MAX];
    struct sl_udp_socket *udp_spares[SL_PORT_SPARES_MAX]; /* queue 0 has them, too */
    uint16_t first_spare, spare_count; /* their first UDP port, and how many are open */
    const struct rte_eth_rxtx_callback *udp_receive[SL_WORKERS_MAX], *udp_send[SL_WORKERS_MAX];

    struct sl_interface_changes changes;
    uint32_t xdp_program; /* af_xdp: ID of the program that feeds the port */

    bool is_subscribed;           /* to device events */
    struct sl_port_events events; /* as of the last sl_port_fault_poll() */

    bool is_sampled;       /* port_sampler.h writes the next two fields; any thread loads them */
    uint32_t sampled_link; /* enum sl_link */
    struct sl_port_counts sampled_counts;
};

/* Finds the device by its spec (for ring: creates it), configures and starts it. Returns 0 or
   -errno after logging one line that names the spec and what to do. */
int sl_port_open(struct sl_port *port, const struct sl_port_config *config);

/* Stops and closes; all mbufs still in the device's rings return to their pools, unless
 * keeps_mbufs. Does nothing to a port that is not open. */
void sl_port_close(struct sl_port *port);

/**
 * Return whether sl_port_close() had to leave a device open to protect a foreign XDP program. The
 * process must then exit without freeing the packet pools and without rte_eal_cleanup().
 */
bool sl_port_any_left_open(void);

/** Close @p port for good, and release the PCI device in @p spec so that the kernel can remove it.
 */
void sl_port_release(struct sl_port *port, const struct sl_port_spec *spec);

/* Removes a closed port's virtual device, and has its driver recreate it on the interface that has
 * the name now. Open the port afterwards. Returns 0, or -errno after logging one line. */
int sl_port_replug(const struct sl_port_config *config);

/* Any thread. */
static inline bool sl_port_is_lost(const struct sl_port *port)
{
    return __atomic_load_n(&port->is_lost, __ATOMIC_RELAXED);
}

/* udp: the errno if this machine sends none of the node's frames; else 0. Any thread. */
int sl_port_refusal(const struct sl_port *port);

/* Returns the link's state, from the kernel's reports or else from the driver. Any thread. */
enum sl_link sl_port_link(const struct sl_port *port);
/* Like sl_port_link(), but also up while this machine refuses to send the port's frames. */
enum sl_link sl_port_carrier(const struct sl_port *port);

/* Frames so far. Any thread, but always on the copy of the port that receives. */
struct sl_port_counts sl_port_counts(struct sl_port *port);

/** Query the driver for the link state of @p port. May block: never call it on a polling core. */
enum sl_link sl_port_query_link(const struct sl_port *port);

/** Likewise for the counters. Returns false, and leaves @p counts unchanged, if the driver fails.
 */
bool sl_port_query_counts(struct sl_port *port, struct sl_port_counts *counts);

__END_DECLS
