/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The control socket (PROTOCOL.md). It and each client are sources of the control thread's loop. It
 * never blocks on a client or on the engine. */
#include <stdint.h>

#include "ports/control/listen.h"
#include "ports/control/protocol.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/* Clients that may change the node, and those that may only read, have separate places. Together
 * they stay well below the usual limit of 1,024 descriptors. */
#define SL_CONTROL_ADMINS_MAX   512
#define SL_CONTROL_READERS_MAX  128
#define SL_CONTROL_READERS_EACH 64 /* of one user */

struct sl_control_server; /* opaque */

/* Time limits for clients, so that an idle one does not keep its place. */
struct sl_control_patience {
    uint32_t first_ms;  /* time to send the first request, unless the server is full */
    uint32_t unread_ms; /* time to read an answer; endless ones have no limit */
};
#define SL_CONTROL_PATIENCE ((struct sl_control_patience){.first_ms = 30000, .unread_ms = 30000})

struct sl_control_server_counts {
    uint64_t accepted;
    uint64_t refused;        /* clients refused because the server was full */
    uint64_t ended_idle;     /* clients that exceeded sl_control_patience, or gave way to another */
    uint64_t ended_protocol; /* clients that sent a line that was too long */
    uint64_t ended_slow;     /* did not read events before the node had to forget them */
};

/* Shortest time between two attempts to make a removed socket file again. Each failure is
 * logged. */
#define SL_CONTROL_RESTORE_MS 60000

/* Listens at `place` and adds itself to the loop. `loop`, `node` and the texts of `place` must
 * outlive the server. Returns 0 or -errno after logging one line. */
int sl_control_server_create(struct sl_control_server **server, struct sl_loop *loop,
                             const struct sl_control_place *place,
                             struct sl_control_patience patience,
                             const struct sl_node_access *node);

/* The process *pid, which may change at any time, always gets a place and never gives way. */
void sl_control_server_prefer(struct sl_control_server *server, const int32_t *pid);

/* Disconnects all clients and removes the socket's file. NULL is allowed. */
void sl_control_server_destroy(struct sl_control_server *server);

struct sl_control_server_counts sl_control_server_counts(const struct sl_control_server *server);

__END_DECLS
