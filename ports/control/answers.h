/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Answers to questions about the node, which need no state of their own. To add one, write its
 * function and a row in session.c. Control thread. */
#include "lib/base/metrics.h"
#include "ports/control/session.h"

__BEGIN_DECLS

/* payload: the request's payload, whose size session.c has checked. */
typedef void sl_control_answer(struct sl_control_session *session,
                               const struct sl_node_access *node, uint32_t id, const void *payload);

sl_control_answer sl_control_answer_info, sl_control_answer_stats, sl_control_answer_members,
    sl_control_answer_seeds, sl_control_answer_aggregate, sl_control_answer_keys,
    sl_control_answer_facts, sl_control_answer_authority, sl_control_answer_bfd,
    sl_control_answer_histogram, sl_control_answer_neighbours, sl_control_answer_owners;

/* Writes a figure as clients get it. */
void sl_control_write_metric(const struct sl_metric *metric, struct sl_control_metric *out);

__END_DECLS
