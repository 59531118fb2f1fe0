/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Joining a cluster through its seeds. One thread. */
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

/* A node has joined (SL_EVENT_SELF_JOINED) when it has the view of a member that has joined itself,
 * has the members' tags, and knows who drains and who is revoked: programs send traffic as soon as
 * it has joined. If it finds no such member for some time, it is the first one, or all others start
 * at the same time.
 *
 * The seeds and the saved members (`former`) are the node's contacts. A joiner queries them in
 * sweeps, and never bootstraps a cluster before it has completed one. */
struct sl_join {
    struct sl_endpoint seeds[SL_SEEDS_MAX];
    uint64_t seed_ids[SL_SEEDS_MAX]; /* id of the node that answered there last; 0 = none yet */
    uint32_t seed_count;
    uint64_t seeds_set_ns; /* when the seeds were last replaced */
    uint32_t next_seed;
    uint32_t asked; /* seeds asked since the join or the last session began; one may count twice */
    uint64_t wait_ns;
    uint32_t ask_number; /* number of the request for the member with this node's name */
    struct sl_endpoint former[SL_FORMER_MAX]; /* members of this node's last life */
    uint32_t former_count;
    bool had_peers;       /* in an earlier run, even if all of them have left since */
    uint32_t former_seen; /* a bit for each that was live since this node's start */
    uint32_t next_former;
    uint32_t seeds_left, former_left; /* contacts that the current sweep has yet to query */
    uint64_t swept_ns; /* when the last reply to the first sweep is due, or UINT64_MAX */
    /* A contact that replied and already has its view. Unset if only joiners have replied. */
    struct sl_endpoint established;
    uint64_t began_ns;       /* when the join began */
    uint64_t state_until_ns; /* with the view, the join waits for other state until then */
};

/* May the join end with a view that has only joiners? It may if this node has looked for other
 * members long enough, or if all members of its last life are there: then the whole cluster starts
 * at once. */
bool sl_join_may_end(const struct sl_engine *e);

/* Return true if the node that last replied at this seed's address is a live member. */
bool sl_join_seed_is_live(const struct sl_engine *e, uint32_t index);

/**
 * Request the record of one ID from a seed, a saved member or a member.
 *
 * A saved member may have left since it was saved. Unless it is also a seed, the request therefore
 * gets no reply from a node that is running standalone.
 */
void sl_join_query(struct sl_engine *e, const struct sl_endpoint *to, uint64_t id, uint32_t number,
                   uint32_t pad_to_bytes);

/* Direct a joiner's next session to an established member, if its last one only met joiners.
 * Return false to leave the choice to the caller. */
bool sl_join_select_peer(struct sl_engine *e, struct sl_sync *sync);

/* Enter the joining phase, if necessary, and query all contacts again without backoff. */
void sl_join_restart(struct sl_engine *e);

/* Return false if sl_engine_stay_out() excludes this frame. A query to a seed ends that state. */
bool sl_join_admit(struct sl_engine *e, const struct sl_input *input);

void sl_join_fire(struct sl_engine *e);
/* Handles a SYNC. One that is not about the join is passed to the sync session. */
void sl_join_answer(struct sl_engine *e, const struct sl_input *input);
/* The `ended` of struct sl_sync_subject for members. A joiner has joined, or soon asks the next
 * seed. */
void sl_join_session_ended(struct sl_engine *e, struct sl_sync *sync, bool is_done);
/* A session about other state than members has ended. */
void sl_join_state_ended(struct sl_engine *e);
/* A member observer: notes which member has a seed's address. */
void sl_join_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/* Returns the seed in the plane in which this node's own address is more like the seed's, because
 * an operator names a seed by its address alone. */
struct sl_endpoint sl_seed_in_its_plane(const struct sl_engine *e, const struct sl_endpoint *seed);

__END_DECLS
