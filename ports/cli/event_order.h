/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sorts users' events by Lamport time. They arrive in any order, so each is held for a while in
 * case earlier ones follow. An event that arrives later than that is shown out of order. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ports/cli/cli.h"

struct sl_event_order {
    struct sl_held_event **held; /* sorted */
    size_t count, room;
    uint64_t due_ns; /* the earliest deadline of a held event */
};

/* false: no memory. */
bool sl_event_order_add(struct sl_event_order *order, json_t *event, uint64_t due_ns);

/* Shows each event that is due, and all before it. SL_CLI_OK, or an exit code. */
int sl_event_order_show(struct sl_event_order *order, const struct sl_cli *cli, uint64_t now_ns);

/* When the next event is due; UINT64_MAX: none is held. */
uint64_t sl_event_order_due_ns(const struct sl_event_order *order);

void sl_event_order_free(struct sl_event_order *order);
