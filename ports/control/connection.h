/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One client's end of the control socket: its session, and the bytes that go in and out. Control
   thread. */
#include <stddef.h>
#include <stdint.h>

#include "lib/api/node_access.h"
#include "ports/control/protocol.h"
#include "ports/control/session.h"
#include "ports/os/loop.h"

struct sl_control_connection {
    struct sl_source source; /* due at the client's deadline */
    size_t in_bytes;
    uint8_t in[sizeof(struct sl_control_request) + SL_CONTROL_REQUEST_BYTES_MAX];
    struct sl_control_session session;
};

/* Answers a bounded number of the client's requests, and sets what its source waits for next. An
   answer may stay unread for unread_ms. ready: what poll() reported. false: close the
   connection. */
bool sl_control_connection_serve(struct sl_control_connection *client,
                                 const struct sl_node_access *node, short ready,
                                 uint32_t unread_ms);

/* Sends as much of the waiting output as the kernel takes, before the connection is closed. */
void sl_control_connection_flush(struct sl_control_connection *client);
