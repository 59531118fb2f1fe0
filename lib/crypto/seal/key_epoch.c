/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/key_epoch.h"

/*
 * Switch to new TX keys by publishing a key epoch with a fresh salt. If counters repeat, only the
 * salt prevents nonce reuse, so it is hashed with a node-local secret: a holder of the cluster key
 * can control the other inputs.
 */
static void start_epoch(struct sl_seal_node *node, struct sl_key_epoch current, uint32_t count_from,
                        uint64_t entropy)
{
    const uint64_t text[] = {current.count_from, sl_key_epoch_salt(node, current), entropy};
    const uint64_t salt = sl_hash(&node->secret, text, sizeof(text));
    struct sl_key_epoch next = {.count_from = count_from, .salt = (uint32_t)salt};
    __atomic_store_n(&node->salt_high, (uint32_t)(salt >> 32), __ATOMIC_RELAXED);
    /* If this fails, another thread has just started a new epoch, which is equally good. */
    (void)__atomic_compare_exchange(&node->epoch, &current, &next, false, __ATOMIC_RELEASE,
                                    __ATOMIC_RELAXED);
}

void sl_key_epoch_renew(struct sl_seal_node *node, uint32_t count_from, uint64_t entropy)
{
    const struct sl_key_epoch current = sl_key_epoch_load(node);
    start_epoch(node, current, SL_MAX(count_from, current.count_from), entropy);
}

/*
 * Return whether the counter that a peer reported is higher than any that the lane has sent in this
 * key epoch. The top byte of `lane_counter` selects the lane.
 */
static bool exceeds_tx_counter(const struct sl_seal_node *node, uint64_t lane_counter)
{
    const uint64_t reported = lane_counter & SL_COUNTER_MAX;
    const struct sl_seal *lane = node->lanes;
    while (lane != NULL && lane->lane != lane_counter >> 56)
        lane = lane->next;
    return lane != NULL &&
           sl_key_number_from_counter(reported) >= sl_key_epoch_load(node).count_from &&
           reported > __atomic_load_n(&lane->counter, __ATOMIC_RELAXED);
}

void sl_key_epoch_handle_old_counter(struct sl_seal_node *node, uint64_t lane_counter,
                                     uint32_t count_from, uint64_t entropy)
{
    if (count_from > sl_key_epoch_load(node).count_from && exceeds_tx_counter(node, lane_counter))
        sl_key_epoch_renew(node, count_from, entropy);
}

/*
 * Return whether TX counters that were pushed far into the future may be reset now. If so, double
 * the wait before the next reset. A reset can reuse counters, which is safe only while the 64-bit
 * salts differ, and a salt collision becomes likely after 2^32 resets.
 */
static bool try_acquire_counter_reset(struct sl_seal_node *node, uint64_t now_s)
{
    if (now_s < __atomic_load_n(&node->next_reset_s, __ATOMIC_RELAXED))
        return false;
    const uint64_t resets = __atomic_fetch_add(&node->reset_count, 1, __ATOMIC_RELAXED);
    __atomic_store_n(&node->next_reset_s, now_s + (1ull << resets % 64), __ATOMIC_RELAXED);
    return true;
}

void sl_key_epoch_handle_excessive_counter(struct sl_seal_node *node, uint64_t lane_counter,
                                           uint64_t now_s, uint64_t entropy)
{
    const struct sl_key_epoch current = sl_key_epoch_load(node);
    if (current.count_from > now_s + SL_KEY_EPOCH_AHEAD_S &&
        exceeds_tx_counter(node, lane_counter) &&
        (node->pairs == NULL || try_acquire_counter_reset(node, now_s)))
        start_epoch(node, current, sl_key_epoch_initial(now_s).count_from, entropy);
}

/*
 * If the offset between the wall clock and the monotonic clock changes by more than this between
 * two checks, the wall clock was stepped rather than slewed.
 */
#define CLOCK_JUMP_US 100000

void sl_key_epoch_check_clock_jump(struct sl_seal_node *node, uint64_t zero_us)
{
    const uint64_t before_us = __atomic_exchange_n(&node->wall_zero_us, zero_us, __ATOMIC_RELAXED);
    if (before_us == 0 || zero_us - before_us + CLOCK_JUMP_US <= 2 * CLOCK_JUMP_US)
        return;
    /*
     * Change the salt but keep the TX counters, because the new time may be wrong. If the counters
     * have rolled back, peers report it with an OLD_COUNTER frame.
     */
    sl_key_epoch_renew(node, 0, zero_us);
}
