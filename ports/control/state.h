/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Answers to questions about soft state, and watches of it. Control thread. */
#include "ports/control/session.h"

/* These have the type sl_control_answer; the payload has the size of the request's struct. */
void sl_control_answer_get(struct sl_control_session *session, const struct sl_node_access *node,
                           uint32_t id, const void *payload);
void sl_control_answer_state(struct sl_control_session *session, const struct sl_node_access *node,
                             uint32_t id, const void *payload);
void sl_control_answer_watch(struct sl_control_session *session, const struct sl_node_access *node,
                             uint32_t id, const void *payload);

/* Adds the present keys, then changes, to the output as long as they fit. */
void sl_control_watch_pump(struct sl_control_session *session, const struct sl_node_access *node);

/* Does nothing without a watch. */
void sl_control_watch_end(struct sl_control_session *session, const struct sl_node_access *node);
