/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The work of each join state; see README.md. Engine thread only. */
#include "lib/gossip/node/core.h"

__BEGIN_DECLS

struct sl_sync;

struct sl_join {
    uint32_t query_count;  /* contacts queried since the backoff was reset */
    uint32_t query_number; /* nonce of the query for this node's own record */
    uint64_t swept_ns; /* when the replies to the first sweep are due; UINT64_MAX until it ends */
    struct sl_endpoint established; /* a node that has replied and already has its view, if any */
    uint64_t history_until_ns;      /* the end of awaits_history(), or 0 if it has not begun */
    struct sl_endpoint postponed;   /* a node that replied meanwhile, and must be queried again */
    uint64_t started_ns;
    uint64_t
        rejection_until_ns;   /* until then, an established node counts as rejected by this one */
    uint64_t state_until_ns;  /* deadline for the initial kv, event, and policy syncs */
    bool has_rejected_member; /* rejection_until_ns has not passed; other threads load it relaxed */
};

/*
 * Return true if the join may complete although it has met only other joiners. Every contact must
 * have been queried, and no established one may be known. In addition, a timeout must have passed
 * or all saved members must be present.
 */
bool sl_join_may_complete(const struct sl_engine *e);

/*
 * Direct a joiner's next sync session to a node that already has the full view, if its last session
 * was with another joiner and found few changes. Return false to leave the choice to the caller.
 */
bool sl_join_select_peer(struct sl_engine *e, struct sl_sync *sync);

/*
 * Return true if this node checks signatures, and has not accepted a claim of the frame's sender.
 * It must not sync with that node yet: an unsigned node would add members that never probe it, and
 * conclude that it is unreachable.
 */
bool sl_join_must_verify_sender(const struct sl_engine *e, const struct sl_input *input);

/* Enter the joining phase, if necessary, and query all contacts again without backoff. */
void sl_join_restart(struct sl_engine *e);

/*
 * Return false if the frame must be ignored because of sl_engine_disable_rejoin(). A join query
 * that addresses this node as a seed is admitted, and lifts the restriction.
 */
bool sl_join_admit_frame(struct sl_engine *e, const struct sl_input *input);

void sl_join_handle_timer(struct sl_engine *e);
/*
 * Handle a SYNC frame. It goes to the sync session, unless it replies to a join query or a
 * reconnect attempt.
 */
void sl_join_handle_sync(struct sl_engine *e, const struct sl_input *input);
/*
 * Callback for the end of a membership sync run. A joiner proceeds to fetch the other stores or,
 * after a failure, queries its contacts again.
 */
void sl_join_handle_sync_end(struct sl_engine *e, struct sl_sync *sync, bool is_done);
/* Complete the join if the view has arrived and no other state is still awaited. */
void sl_join_try_complete(struct sl_engine *e);
/* Member observer that matches members to the addresses of seeds and saved members. */
void sl_join_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

__END_DECLS
