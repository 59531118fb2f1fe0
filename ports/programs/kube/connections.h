/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Connection eviction, which keeps the HTTP server available to new clients. A per-address limit
 * would not work, because the kubelet shares the Node's address with host-network pods and with
 * clients behind source NAT.
 */
#include <microhttpd.h>

/** Maximum number of open connections. The server's own limit must be higher. */
#define SL_KUBE_CONNECTIONS_MAX 128u

/**
 * Track a connection; an MHD_NotifyConnectionCallback for one single-threaded server.
 *
 * At the limit, a new connection evicts the oldest one of the address that has the most.
 */
void sl_kube_track_connection(void *context, struct MHD_Connection *connection,
                              void **socket_context, enum MHD_ConnectionNotificationCode code);
