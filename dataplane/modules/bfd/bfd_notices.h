/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Batches state changes of gossip-backed BFD sessions for the engine core, which is the only writer
 * of the event feed. Runs on the control thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/runtime.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFD_NOTICES_MAX 24 /* maximum session state changes per engine command */

struct sl_bfd_notice {
    struct sl_bfd_transition transition;
    uint64_t member_id; /* the member that the session follows */
};

struct sl_bfd_notices {
    struct sl_engine_host *host;
    uint64_t count;
    struct sl_bfd_notice all[SL_BFD_NOTICES_MAX];
};

/* Queue a notice. Return false if the batch is full and cannot be submitted yet. */
bool sl_bfd_notices_add(struct sl_bfd_notices *notices, struct sl_command_ring *commands,
                        const struct sl_bfd_notice *notice);

/* Submit the batch to the engine core. If the command ring is full, keep it for the next call. */
void sl_bfd_notices_send(struct sl_bfd_notices *notices, struct sl_command_ring *commands);

__END_DECLS
