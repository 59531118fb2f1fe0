/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Parsing and validation of port specifications: KIND:DEVICE[,OPTION=VALUE...]. */
#include <stddef.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_PORT_RING_FRAMES 1024 /* packet slots per af_packet ring, unless framecnt is given */

/* Members of a bond that are taken into account. The options have no room to name more. */
#define SL_PORT_MEMBERS_MAX 16

enum sl_port_kind {
    SL_PORT_UDP,       /* udp, udp:eth0 or eth0: the kernel's sockets */
    SL_PORT_PCI,       /* pci:0000:3b:00.0 */
    SL_PORT_AF_PACKET, /* af_packet:eth1 */
    SL_PORT_AF_XDP,    /* af_xdp:eth1[,shared] */
    SL_PORT_MEMIF,     /* memif:/run/x.sock[,role=server] */
    SL_PORT_VDEV,      /* vdev:net_vhost0,iface=/run/x.sock: any other virtual device */
    SL_PORT_RING,      /* ring: the port's own TX looped to its RX */
};

struct sl_port_spec {
    enum sl_port_kind kind;
    char device[64]; /* PCI address, interface, socket path, vdev name; empty for ring */
    /*
     * Devargs, passed to the driver unchanged. memif's zero-copy=yes also needs the EAL option
     * --single-file-segments.
     */
    char options[128];
    char text[192];        /* the specification for log messages, with secrets masked */
    bool is_shared;        /* the kernel uses the interface, too */
    char program[32];      /* path of the XDP program; set by sl_share_prepare_xdp_program() */
    unsigned number;       /* vdev name suffix; set by the caller after parsing */
    unsigned packet_bytes; /* largest IP packet; set by the caller, or 0 for 1,500 */
};

/* Parse a specification. Returns 0, or -EINVAL with a message in `errbuf`. */
int sl_port_spec_parse(const char *text, struct sl_port_spec *spec, char *errbuf,
                       size_t errbuf_size);

/** Replace the value of each `secret=` option in @p text with an asterisk, in place. */
void sl_port_spec_redact(char *text);

/*
 * Check that the device exists, can be opened, and supports the packet size. Call this before EAL
 * initialization, whose errors are less helpful. Has no side effects. Returns 0, or a negative
 * errno value with a message in `errbuf`.
 */
int sl_port_spec_check(const struct sl_port_spec *spec, char *errbuf, size_t errbuf_size);

/* Check that an existing device supports this many queues. Returns like sl_port_spec_check(). */
int sl_port_spec_check_queues(const struct sl_port_spec *spec, uint32_t queues, char *errbuf,
                              size_t errbuf_size);

/* Return the vdev driver name, such as "net_memif", or NULL if the kind implies none. */
const char *sl_port_spec_driver(const struct sl_port_spec *spec);

/* Return true if the port's driver is unknown until DPDK probes it, so it may drive a real NIC. */
static inline bool sl_port_spec_is_generic(const struct sl_port_spec *spec)
{
    return spec->kind == SL_PORT_PCI || spec->kind == SL_PORT_VDEV;
}

/*
 * If `devargs` mentions a driver that has its own port kind, return the name of that kind, or else
 * NULL. Such a driver needs the checks and workarounds of its kind.
 */
const char *sl_port_spec_find_dedicated_kind(const char *devargs);

/* If the port listens on a vhost-user socket, copy the socket's path and return true. */
bool sl_port_spec_vhost_server_path(const struct sl_port_spec *spec, char *out, size_t out_bytes);

/* Copy the names of a bond's members, and return their number. Other devices have none. */
uint32_t sl_port_spec_list_members(const struct sl_port_spec *spec,
                                   char names[SL_PORT_MEMBERS_MAX][sizeof(spec->device)]);

/* Format the ethdev name. It does not apply to ring and udp ports, which are named when opened. */
void sl_port_spec_device_name(const struct sl_port_spec *spec, char *out, size_t out_bytes);

/*
 * Format the EAL argument (--vdev or --allow) for a device with `queues` queue pairs. It is empty
 * for ring and udp ports, which are created later. Returns 0 or -ENAMETOOLONG.
 */
int sl_port_spec_eal_argument(const struct sl_port_spec *spec, unsigned queues, char *out,
                              size_t out_bytes);

/*
 * Return the minimum mbuf data size, excluding headroom. With less, the driver rejects the pool or
 * drops large packets.
 */
unsigned sl_port_spec_mbuf_data_size(const struct sl_port_spec *spec);

__END_DECLS
