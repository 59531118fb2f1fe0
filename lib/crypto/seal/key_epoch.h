/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Protection against nonce reuse. A node's TX counters can roll back if its VM is restored from a
 * snapshot or cloned. On any evidence of this, the node starts a new key epoch, whose new boot salt
 * yields fresh keys. All functions are thread-safe.
 */
#include "lib/crypto/seal/seal.h"
#include "lib/host/word.h"

__BEGIN_DECLS

/*
 * Return the first key epoch of a node that starts at Unix time `wall_s`. The time is capped
 * because peers reject starts that are too far ahead (lib/host/word.h).
 */
static inline struct sl_key_epoch sl_key_epoch_initial(uint64_t wall_s)
{
    const uint64_t from = SL_MIN(wall_s, SL_GENERATION_START_MAX);
    return (struct sl_key_epoch){.count_from = (uint32_t)from, .salt = 0};
}

/*
 * Start a new key epoch whose key numbers are at least `count_from`. `entropy` is mixed into the
 * salt, and must differ between two restores of the same snapshot.
 */
void sl_key_epoch_renew(struct sl_seal_node *node, uint32_t count_from, uint64_t entropy);

/*
 * Handle an OLD_COUNTER report: a peer has accepted `lane_counter`, so this node should continue
 * from key number `count_from`. The report is ignored if the lane has already reached that counter,
 * because replayed frames trigger such reports too.
 */
void sl_key_epoch_handle_old_counter(struct sl_seal_node *node, uint64_t lane_counter,
                                     uint32_t count_from, uint64_t entropy);

/*
 * Handle an OLD_COUNTER report whose counter is too high for other peers to accept. Any holder of
 * the cluster key can provoke one.
 *
 * If this node's key epoch is far-future (SL_KEY_EPOCH_AHEAD_S) and the lane has not reached the
 * reported counter, start a new epoch at `now_s`. Peers accept its lower counters because they
 * track far-future epochs separately. With pair keys, these resets are rate-limited.
 */
void sl_key_epoch_handle_excessive_counter(struct sl_seal_node *node, uint64_t lane_counter,
                                           uint64_t now_s, uint64_t entropy);

/*
 * Start a new key epoch if the wall clock has jumped since the last call. `zero_us` is the wall
 * clock minus the monotonic clock, in microseconds.
 */
void sl_key_epoch_check_clock_jump(struct sl_seal_node *node, uint64_t zero_us);

__END_DECLS
