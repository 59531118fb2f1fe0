/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Periodically retries dead members, and seeds and saved members that are missing from the view.
 * Engine thread only.
 */
#include "lib/gossip/node/core.h"

__BEGIN_DECLS

struct sl_reconnect {
    uint64_t next_round_ns;
    uint64_t verifying_id; /* the contact whose claim was requested before a sync, or 0 */
    uint32_t cursor;       /* next slot to search for a dead member */
    uint32_t slots_left;   /* slots left to scan in this round */
    bool has_new_seeds;    /* the seeds were replaced, and the backoff is still growing */
};

/* Schedule the first round, at a random time and starting slot. */
void sl_reconnect_start(struct sl_engine *e);
/* Start a round now, and back off from one second. Call it when the contacts or keys change. */
void sl_reconnect_expedite(struct sl_engine *e);

/* Probe the next dead member, for a node that runs no rounds. This may scan the whole table. */
void sl_reconnect_probe_dead_member(struct sl_engine *e);
/* Handle a SYNC from a seed or saved member. Return false if it is not a reply to a retry. */
bool sl_reconnect_handle_reply(struct sl_engine *e, const struct sl_input *input);
/* Sync with the sender of a SYNC, if this node was only waiting to accept its claim. */
void sl_reconnect_handle_claim(struct sl_engine *e, const struct sl_input *input);
void sl_reconnect_handle_timer(struct sl_engine *e);

__END_DECLS
