/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Helpers for the memif control socket. DPDK's driver connects only once, when the port starts, so
 * these are needed to recover when either side restarts. Call them on the control thread.
 */

#include "ports/packet_io/device/spec.h"

/* Advice for a rejected client. The driver does not report the server's reason. */
#define SL_MEMIF_REFUSED_ADVICE                                                                \
    "check that the server has the same id and secret, at least as many queues, and no other " \
    "client"

/* Return true for a memif port in the server role. */
bool sl_memif_is_server(const struct sl_port_spec *spec);

/** Return true if the socket is in the abstract namespace, which has no permissions. */
bool sl_memif_is_abstract(const struct sl_port_spec *spec);

/* Return true if a server sends HELLO on a new connection within 100 ms. */
bool sl_memif_server_is_up(const struct sl_port_spec *spec);

/*
 * Connect to the memif socket. sl_memif_server_is_up() runs this in the broker, the process that
 * opens descriptors for the sandboxed daemon (ports/os/broker.h).
 */
int sl_memif_connect_job(const char *path, const void *unused);

/* Return true if this process has the file permissions to connect as a client. */
bool sl_memif_has_socket_permission(const struct sl_port_spec *spec);
