/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Functions internal to the sync component. */
#include "lib/gossip/sync/sync_state.h"

__BEGIN_DECLS

/* Start a sync run of any store. No run of that store may be active. */
void sl_sync_start_run(struct sl_engine *e, struct sl_sync *sync, const struct sl_endpoint *peer,
                       uint32_t zone, bool joining);
void sl_sync_release_exchange(struct sl_engine *e, struct sl_exchange *exchange);

/* Return the reply timeout, adapted to the slowest reply so far. */
uint64_t sl_sync_timeout_ns(const struct sl_engine *e, const struct sl_sync *sync);
struct sl_compare sl_sync_init_compare(const struct sl_engine *e, const struct sl_sync *sync,
                                       const struct sl_exchange *exchange, uint8_t *frame,
                                       uint32_t length_bytes);
/* Allocate a request and write its header and body. Return their length, or 0 on failure. */
uint32_t sl_sync_alloc_request(struct sl_engine *e, const struct sl_sync *sync,
                               const struct sl_exchange *exchange, struct sl_buffer *buffer,
                               bool with_claim);
/*
 * Send a frame from sl_sync_alloc_request() that continues an exchange: either another request,
 * padded like the first, or the final frame, which only carries records.
 */
void sl_sync_send_follow_up(struct sl_engine *e, const struct sl_sync *sync,
                            const struct sl_exchange *exchange, struct sl_buffer *buffer,
                            uint32_t length_bytes, bool expects_reply);
/*
 * Pick a peer for a request that has timed out `timeouts` times. Membership syncs prefer non-seeds,
 * except on a joiner that knows few members or whose view has stopped changing. Return false if no
 * usable peer was found.
 */
bool sl_sync_pick_peer(struct sl_engine *e, const struct sl_sync *sync, uint32_t timeouts,
                       struct sl_endpoint *out, uint32_t *zone);

/* Range walk (walk.c), for small views and large differences. */
void sl_walk_start(struct sl_engine *e, struct sl_sync *sync);
void sl_walk_request_next_range(struct sl_engine *e, struct sl_sync *sync,
                                struct sl_exchange *exchange);
void sl_walk_handle_reply(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange,
                          const struct sl_input *input);

static inline bool sl_sync_is_membership(const struct sl_sync *sync)
{
    return sync->subject->kind == SL_STORE_MEMBERS;
}

static inline const struct sl_store_totals *sl_sync_totals(const struct sl_engine *e,
                                                           const struct sl_sync *sync)
{
    return &sl_store_compared(e->stores[sync->subject->kind])->totals;
}

/*
 * Advances next_part to an ID range whose digests differ and that no exchange covers. Returns false
 * if there is none.
 */
bool sl_sync_find_differing_part(struct sl_sync *sync);

/* Sends an exchange's request, or schedules a retry if the bandwidth limit does not allow it. */
void sl_sync_send_request(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange);

/*
 * Assigns the remaining ranges to free exchanges, and closes the session once all exchanges have
 * finished. The number of parallel exchanges (the window) grows by one per reply and halves on a
 * timeout (Jacobson 1988). It starts at one, because thousands of nodes that start together know
 * the same few members and would overload them.
 */
void sl_sync_fill_window(struct sl_engine *e, struct sl_sync *sync);

/* Records the size of the peer's store, which also serves as the join's progress target. */
void sl_sync_set_peer_count(struct sl_engine *e, struct sl_sync *sync, uint32_t count);

static inline bool sl_sync_is_initial_member_sync(const struct sl_sync *sync)
{
    return sync->joining && sl_sync_is_membership(sync);
}

__END_DECLS
