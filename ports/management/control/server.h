/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Control socket server (PROTOCOL.md). The listener and its clients are event sources in the
 * control thread's loop. The server never blocks on a client or on the engine.
 */
#include <stdint.h>

#include "ports/management/control/listen.h"
#include "ports/management/control/protocol.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/*
 * Admin and read-only clients have separate connection limits. Their sum is well below the usual
 * limit of 1,024 descriptors.
 */
#define SL_CONTROL_ADMINS_MAX       512
#define SL_CONTROL_READERS_MAX      128
#define SL_CONTROL_READERS_PER_USER 64 /* read-only connections per UID */

struct sl_control_server; /* opaque */

/* Timeouts that stop idle clients from holding connection slots. */
struct sl_control_timeouts {
    uint32_t first_ms;  /* time allowed for the first request; a full server may evict sooner */
    uint32_t unread_ms; /* time to read a reply; streams are exempt */
};
#define SL_CONTROL_DEFAULT_TIMEOUTS \
    ((struct sl_control_timeouts){.first_ms = 30000, .unread_ms = 30000})

struct sl_control_server_counts {
    uint64_t accepted;
    uint64_t refused;        /* clients refused because the server was full */
    uint64_t ended_idle;     /* clients that timed out or were evicted */
    uint64_t ended_protocol; /* clients that sent a line that was too long */
    uint64_t ended_slow;     /* clients whose unread events were overwritten */
};

/* Minimum interval between attempts to recreate a deleted socket file. Each failure is logged. */
#define SL_CONTROL_RESTORE_MS 60000

/*
 * Start listening and register with the loop. `loop`, `node`, and the strings in `config` must
 * outlive the server. Return 0 or -errno. A failure to listen is also logged.
 */
int sl_control_server_create(struct sl_control_server **server, struct sl_loop *loop,
                             const struct sl_control_socket_config *config,
                             struct sl_control_timeouts timeouts,
                             const struct sl_node_access *node);

/*
 * Exempt the event hook's process, *pid, from eviction when the server is full. This applies only
 * if it runs as root or as the node's user. *pid is reread for each new connection.
 */
void sl_control_server_set_hook_pid(struct sl_control_server *server, const int32_t *pid);

/* Disconnects all clients and removes the socket's file. NULL is allowed. */
void sl_control_server_destroy(struct sl_control_server *server);

struct sl_control_server_counts sl_control_server_counts(const struct sl_control_server *server);

__END_DECLS
