/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The node's keys of soft state that match a request. */
#include <stddef.h>

#include "ports/cli/cli.h"

struct sl_items {
    struct sl_soft_item **all; /* each allocated only up to the end of its value */
    size_t count, room;
};

/* Opens the socket, reads the keys and closes. `items` is empty before. SL_CLI_OK, or an exit code
 * after printing why. */
int sl_items_fetch(struct sl_cli *cli, const struct sl_control_state_key *key,
                   struct sl_items *items);

/* Leaves out the keys that nodes write for each other (sl_item_is_internal()). */
void sl_items_hide_internal(struct sl_items *items);

void sl_items_sort(struct sl_items *items); /* sorts by owner, then by key */
void sl_items_free(struct sl_items *items);
