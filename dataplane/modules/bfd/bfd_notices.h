/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State changes of the sessions that gossip decides, queued for the engine's core, because only
 * that core adds events. Control thread. */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/runtime.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFD_NOTICES_MAX 24 /* most notices that one command carries */

struct sl_bfd_notice {
    struct sl_bfd_turn turn;
    uint64_t member_id; /* the member that the session follows */
};

struct sl_bfd_notices {
    struct sl_engine_host *host;
    uint64_t count;
    struct sl_bfd_notice all[SL_BFD_NOTICES_MAX];
};

/* false: too many wait; try again in the next turn. */
bool sl_bfd_notices_add(struct sl_bfd_notices *notices, struct sl_command_ring *commands,
                        const struct sl_bfd_notice *notice);

/* Asks the engine's core to add the events. If the command ring is full, they wait for the next
 * call. */
void sl_bfd_notices_send(struct sl_bfd_notices *notices, struct sl_command_ring *commands);

__END_DECLS
