/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The control socket (protocol.h). It and each client are sources of the control thread's loop. It
 * never blocks on a client or on the engine. */
#include <stdint.h>

#include "lib/api/node_access.h"
#include "ports/control/listen.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

#define SL_CONTROL_CLIENTS_MAX 32

/* This many slots are reserved for clients that may change the node, and allow no endless
 * streams. */
#define SL_CONTROL_CLIENTS_RESERVED 4

/* `port` of struct sl_node_info begins with this if the node runs inside another program. */
#define SL_CONTROL_EMBEDDED_PORT "embedded:"

struct sl_control_server; /* opaque */

/* Time limits for clients, so that an idle one does not keep its place. */
struct sl_control_patience {
    uint32_t hello_ms;  /* time to send the hello, unless the server is full */
    uint32_t unread_ms; /* time to read an answer; streams have no limit */
};
#define SL_CONTROL_PATIENCE ((struct sl_control_patience){.hello_ms = 2000, .unread_ms = 30000})

struct sl_control_server_counts {
    uint64_t accepted;
    uint64_t refused;        /* clients refused because the server was full */
    uint64_t ended_idle;     /* clients that were idle for longer than sl_control_patience allows */
    uint64_t ended_protocol; /* clients that broke the rules of the protocol */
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

/* Refuses all requests with ENOSYS whose type has no bit in `types`. The node then needs no
 * functions for them. */
void sl_control_server_serve_only(struct sl_control_server *server, uint64_t types);

/* Disconnects all clients and removes the socket's file. NULL is allowed. */
void sl_control_server_destroy(struct sl_control_server *server);

struct sl_control_server_counts sl_control_server_counts(const struct sl_control_server *server);

__END_DECLS
