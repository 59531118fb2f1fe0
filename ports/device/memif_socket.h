/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The socket at which both ends of a memif port meet. DPDK's driver connects once, when the port
 * starts. These functions let either end start again. Control thread.
 */
#include <stdbool.h>

#include "ports/device/spec.h"

/* The advice for a client that is refused. The driver does not pass on the server's reason. */
#define SL_MEMIF_REFUSED                                                                       \
    "check that the server has the same id and secret, at least as many queues, and no other " \
    "client"

/* Whether this end listens, and the other one connects. */
bool sl_memif_is_server(const struct sl_port_spec *spec);

/** Return true if the socket is in the abstract namespace, which has no permissions. */
bool sl_memif_is_abstract(const struct sl_port_spec *spec);

/* Returns whether a server greets a new connection. Waits at most 100 ms. */
bool sl_memif_is_served(const struct sl_port_spec *spec);

/* The opener's job (ports/os/broker.h) behind sl_memif_is_served(). */
int sl_memif_dial(const char *path, const void *none);

/* Whether this process's user may open the port as a client. */
bool sl_memif_may_connect(const struct sl_port_spec *spec);
