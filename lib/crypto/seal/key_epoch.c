/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/key_epoch.h"

/* Only the salt keeps the keys of two lives apart that count alike. Whoever has the cluster's key
 * chooses the sign and the counters, so the salt comes from a secret. */
static void begin(struct sl_seal_node *node, struct sl_key_epoch now, uint32_t count_from,
                  uint64_t sign)
{
    const uint64_t text[] = {now.count_from, sl_key_epoch_salt(node, now), sign};
    const uint64_t salt = sl_hash(&node->secret, text, sizeof(text));
    struct sl_key_epoch next = {.count_from = count_from, .salt = (uint32_t)salt};
    __atomic_store_n(&node->salt_high, (uint32_t)(salt >> 32), __ATOMIC_RELAXED);
    /* If another thread was first, its life is just as new. */
    (void)__atomic_compare_exchange(&node->life, &now, &next, false, __ATOMIC_RELEASE,
                                    __ATOMIC_RELAXED);
}

void sl_key_epoch_renew(struct sl_seal_node *node, uint32_t count_from, uint64_t sign)
{
    const struct sl_key_epoch now = sl_key_epoch_load(node);
    begin(node, now, count_from > now.count_from ? count_from : now.count_from, sign);
}

/* Is this counter beyond what the lane has reached in this life? */
static bool is_ahead_of_lane(const struct sl_seal_node *node, uint64_t lane_counter)
{
    const uint64_t heard = lane_counter & SL_COUNTER_MAX;
    const struct sl_seal *lane = node->lanes;
    while (lane != NULL && lane->lane != lane_counter >> 56)
        lane = lane->next;
    return lane != NULL && sl_key_number(heard) >= sl_key_epoch_load(node).count_from &&
           heard > __atomic_load_n(&lane->counter, __ATOMIC_RELAXED);
}

void sl_key_epoch_note_heard(struct sl_seal_node *node, uint64_t lane_counter, uint32_t count_from,
                             uint64_t sign)
{
    if (count_from > sl_key_epoch_load(node).count_from && is_ahead_of_lane(node, lane_counter))
        sl_key_epoch_renew(node, count_from, sign);
}

/* After a return the same counters can be used again, and among 2^32 such lives two have one salt.
 * So each return waits twice as long as the one before. */
static bool take_return(struct sl_seal_node *node, uint64_t now_s)
{
    if (now_s < __atomic_load_n(&node->return_due_s, __ATOMIC_RELAXED))
        return false;
    const uint64_t returns = __atomic_fetch_add(&node->returns, 1, __ATOMIC_RELAXED);
    __atomic_store_n(&node->return_due_s, now_s + (1ull << returns % 64), __ATOMIC_RELAXED);
    return true;
}

void sl_key_epoch_note_too_late(struct sl_seal_node *node, uint64_t lane_counter, uint64_t now_s,
                                uint64_t sign)
{
    const struct sl_key_epoch now = sl_key_epoch_load(node);
    if (now.count_from > now_s + SL_KEY_EPOCH_AHEAD_S && is_ahead_of_lane(node, lane_counter) &&
        (node->pairs == NULL || take_return(node, now_s)))
        begin(node, now, sl_key_epoch_at(now_s).count_from, sign);
}

/* Time daemons slew the clock by less than this between two calls. */
#define WALL_JUMPS_US 100000

void sl_key_epoch_note_wall(struct sl_seal_node *node, uint64_t zero_us)
{
    const uint64_t before_us = __atomic_exchange_n(&node->wall_zero_us, zero_us, __ATOMIC_RELAXED);
    if (before_us == 0 || zero_us - before_us + WALL_JUMPS_US <= 2 * WALL_JUMPS_US)
        return;
    /* The clock may be wrong, so the counters stay: if they went back, members send the value from
     * which to count. */
    sl_key_epoch_renew(node, 0, zero_us);
}
