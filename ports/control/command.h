/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Requests that change the node. Most run on the engine's thread: the client waits for the result,
 * the control thread does not. Each is logged with the client that sent it. Control thread. */
#include "lib/api/node_access.h"
#include "ports/control/protocol.h"

struct sl_control_session;

/* Begins a command and sets session->pending, or answers at once. */
void sl_control_command(struct sl_control_session *session, const struct sl_node_access *node,
                        const struct sl_control_request *request, const void *payload);

/* The client has disconnected; its command goes on. */
void sl_control_command_abandon(struct sl_control_session *session);
