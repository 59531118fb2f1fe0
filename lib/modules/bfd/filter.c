/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/bfd/filter.h"

#include "lib/base/bytes.h"

#define BITS_PER_SESSION 32 /* a session sets two bits, so false positives are at most 1/16 */
#define YOUR_AT          8  /* offset of Your Discriminator */

void sl_bfd_filter_create(struct sl_bfd_filter *filter, struct sl_arena *arena, uint32_t sessions)
{
    uint32_t bits = 64;
    while (bits < sessions * BITS_PER_SESSION)
        bits *= 2;
    filter->mask = bits - 1;
    filter->bits = sl_arena_alloc(arena, bits / 64, sizeof(filter->bits[0]));
    filter->counts = sl_arena_alloc(arena, bits, sizeof(filter->counts[0]));
}

static uint32_t hash_to_bit(const struct sl_bfd_filter *filter, const void *bytes,
                            size_t length_bytes)
{
    return (uint32_t)sl_hash(&filter->key, bytes, length_bytes) & filter->mask;
}

static bool test_bit(const struct sl_bfd_filter *filter, uint32_t bit)
{
    return __atomic_load_n(&filter->bits[bit / 64], __ATOMIC_RELAXED) >> bit % 64 & 1;
}

static void toggle_bit(struct sl_bfd_filter *filter, uint32_t bit)
{
    __atomic_store_n(&filter->bits[bit / 64], filter->bits[bit / 64] ^ 1ull << bit % 64,
                     __ATOMIC_RELAXED);
}

static void update_refcount(struct sl_bfd_filter *filter, uint32_t bit, bool is_added)
{
    uint8_t *sessions = &filter->counts[bit];
    if (*sessions == UINT8_MAX)
        return;
    *sessions = (uint8_t)(*sessions + (is_added ? 1 : -1));
    if (test_bit(filter, bit) != (*sessions != 0))
        toggle_bit(filter, bit);
}

void sl_bfd_filter_add(struct sl_bfd_filter *filter, const uint8_t remote[16],
                       uint32_t discriminator)
{
    update_refcount(filter, hash_to_bit(filter, remote, 16), true);
    update_refcount(filter, hash_to_bit(filter, &discriminator, sizeof(discriminator)), true);
}

void sl_bfd_filter_remove(struct sl_bfd_filter *filter, const uint8_t remote[16],
                          uint32_t discriminator)
{
    update_refcount(filter, hash_to_bit(filter, remote, 16), false);
    update_refcount(filter, hash_to_bit(filter, &discriminator, sizeof(discriminator)), false);
}

enum sl_bfd_sender sl_bfd_filter_classify(const struct sl_bfd_filter *filter,
                                          const uint8_t remote[16], const uint8_t *bytes)
{
    uint32_t discriminator = sl_be32_load(bytes + YOUR_AT);
    if (discriminator == 0)
        return test_bit(filter, hash_to_bit(filter, remote, 16)) ? SL_BFD_SENDER_BY_ADDRESS
                                                                 : SL_BFD_SENDER_UNKNOWN;
    return test_bit(filter, hash_to_bit(filter, &discriminator, sizeof(discriminator)))
               ? SL_BFD_SENDER_BY_DISCRIMINATOR
               : SL_BFD_SENDER_UNKNOWN;
}

enum sl_bfd_sender sl_bfd_filter_classify_echo(const struct sl_bfd_filter *filter,
                                               const uint8_t from[16], const uint8_t to[16],
                                               const uint8_t *bytes)
{
    uint32_t discriminator = sl_be32_load(bytes);
    if (test_bit(filter, hash_to_bit(filter, &discriminator, sizeof(discriminator))))
        return SL_BFD_SENDER_BY_DISCRIMINATOR;
    return test_bit(filter, hash_to_bit(filter, to, 16)) ||
                   test_bit(filter, hash_to_bit(filter, from, 16))
               ? SL_BFD_SENDER_BY_ADDRESS
               : SL_BFD_SENDER_UNKNOWN;
}
