/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Joins a cluster through its seeds. Engine thread only. */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/api/ip_address.h"
#include "lib/api/limits.h"
#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_sync;

/*
 * Applications start sending traffic on SL_EVENT_SELF_JOINED. A join therefore fetches the view
 * from an established member and then waits for tags, service states, and revocations. If no
 * established member turns up in time, this node is the first or all nodes are starting together.
 *
 * The seeds and the saved members (`former`) are the node's contacts. A joiner queries them in
 * sweeps, and never bootstraps a cluster before it has completed one.
 */
struct sl_join {
    struct sl_endpoint seeds[SL_SEEDS_MAX];
    uint64_t seed_ids[SL_SEEDS_MAX]; /* ID that last replied at each address, or 0 */
    uint32_t seed_count;
    uint64_t seeds_set_ns; /* when the seeds were last replaced */
    uint32_t next_seed;
    uint32_t query_count; /* contacts queried since the backoff was reset */
    uint64_t wait_ns;
    uint32_t query_number; /* nonce of the query for this node's own record */
    struct sl_endpoint former[SL_FORMER_PEERS_MAX]; /* members saved by the previous run */
    uint32_t former_count;
    bool had_peers;          /* an earlier run had peers, even if all have left since */
    uint32_t former_seen;    /* bitmap of saved members seen since startup */
    uint32_t former_replied; /* bitmap of saved members that have replied to a query */
    uint32_t next_former;
    uint32_t seeds_left, former_left; /* seeds and saved members yet to query in this sweep */
    /*
     * Time by which every seed and saved member should have replied to its first query, or
     * UINT64_MAX if some have not been queried yet.
     */
    uint64_t swept_ns;
    /*
     * A seed or other queried node that has replied and already has its view. Unset if only joiners
     * have replied.
     */
    struct sl_endpoint established;
    uint64_t started_ns;
    uint64_t state_until_ns; /* deadline for the initial kv, event, and policy syncs */
};

/*
 * Return true if the join may complete although it has met only other joiners. Every contact must
 * have been queried, and no established one may be known. In addition, a timeout must have passed
 * or all saved members must be present.
 */
bool sl_join_may_complete(const struct sl_engine *e);

/* Return true if the node that last replied at this seed's address is a live member. */
bool sl_join_seed_is_live(const struct sl_engine *e, uint32_t index);

/**
 * Request the record of one ID from a seed, a saved member or a member.
 *
 * A saved member may have left since it was saved. Unless it is also a seed, the request therefore
 * gets no reply from a node that is running standalone.
 */
void sl_join_send_member_query(struct sl_engine *e, const struct sl_endpoint *to, uint64_t id,
                               uint32_t number, uint32_t pad_to_bytes);

/*
 * Direct a joiner's next sync session to a node that already has the full view, if its last session
 * was with another joiner and found few changes. Return false to leave the choice to the caller.
 */
bool sl_join_select_peer(struct sl_engine *e, struct sl_sync *sync);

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

/*
 * Return the seed with its plane set. A single-plane node always uses plane a. Otherwise, a nonzero
 * seed->plane selects plane b, and zero selects the plane by longest prefix match against the local
 * addresses.
 */
struct sl_endpoint sl_seed_assign_plane(const struct sl_engine *e, const struct sl_endpoint *seed);

__END_DECLS
