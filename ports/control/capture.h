/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A client that gets the node's packets (SL_CONTROL_CAPTURE). Control thread. */
#include "ports/control/session.h"

void sl_control_answer_capture(struct sl_control_session *session,
                               const struct sl_node_access *node, uint32_t id, const void *payload);

/* Adds packets to the output as long as they fit. */
void sl_control_capture_pump(struct sl_control_session *session, const struct sl_node_access *node);

/* Does nothing if the client is not capturing. */
void sl_control_capture_end(struct sl_control_session *session, const struct sl_node_access *node);
