/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The rumour block: rumours that workers append to answers. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/starling/retire.h"
#include "lib/store/view/published.h"

__BEGIN_DECLS

struct sl_engine;

#define SL_BLOCKS 4 /* rumour blocks: one published, the others waiting for a grace period */

struct sl_block_slot {
    struct sl_rumour_block block;
    struct sl_retire_ticket ticket;
};

/* Publishes a block of the current rumours, if they have changed. */
void sl_block_publish(struct sl_engine *e);

__END_DECLS
