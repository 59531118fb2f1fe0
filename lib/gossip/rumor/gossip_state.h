/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Private state and common includes of the rumor component. */
#include <stdint.h>

#include "lib/gossip/node/core.h"
#include "lib/gossip/rumor/gossip.h"
#include "lib/gossip/rumor/item.h"
#include "lib/gossip/rumor/piggyback.h"
#include "lib/gossip/rumor/rumors.h"
#include "lib/gossip/rumor/transitives.h"

struct sl_gossip_state {
    struct sl_rumors rumors;
    struct sl_transitives transitives;
    uint32_t own_item; /* the local member, whose rumor is packed first */
    struct sl_timer gossip_timer;
    uint64_t last_round_ns;
    uint64_t leave_sends; /* number of times that this node's LEFT record was sent */
    struct sl_block_slot blocks[SL_RUMOR_BLOCKS];
    uint32_t published_block; /* index into `blocks`, or SL_RUMOR_BLOCKS if none is published */
    uint64_t block_number, block_version;
};
