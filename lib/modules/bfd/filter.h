/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Counting Bloom filter of BFD sessions. RX threads use it to discard unrelated packets, so that a
 * flood does not fill the ring to the session thread. False positives are possible.
 *
 * A valid discriminator suggests that the sender has seen this node's packets. A match on the
 * address alone is easy to spoof.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/hash.h"

__BEGIN_DECLS

enum sl_bfd_sender {
    SL_BFD_SENDER_UNKNOWN,
    SL_BFD_SENDER_BY_ADDRESS,       /* matches only a peer's address */
    SL_BFD_SENDER_BY_DISCRIMINATOR, /* matches a local discriminator */
};

struct sl_bfd_filter {
    struct sl_hash_key key; /* `key` and `mask` do not change after initialization */
    uint32_t mask;
    uint64_t *bits; /* written by the session thread; others use relaxed loads */
    /*
     * Reference count per bit, private to the writer. A count that reaches UINT8_MAX stays there.
     */
    uint8_t *counts;
};

/* Allocate a filter for `sessions` sessions. The arena may come from sl_arena_for_sizing(). */
void sl_bfd_filter_create(struct sl_bfd_filter *filter, struct sl_arena *arena, uint32_t sessions);

void sl_bfd_filter_add(struct sl_bfd_filter *filter, const uint8_t remote[16],
                       uint32_t discriminator);
void sl_bfd_filter_remove(struct sl_bfd_filter *filter, const uint8_t remote[16],
                          uint32_t discriminator);

/* Classify a Control packet of at least SL_BFD_PACKET_BYTES. Thread-safe. */
enum sl_bfd_sender sl_bfd_filter_classify(const struct sl_bfd_filter *filter,
                                          const uint8_t remote[16], const uint8_t *bytes);

/*
 * Classify an Echo packet of at least four bytes. This node's echoes start with a discriminator; a
 * peer's have its address as the source or destination.
 */
enum sl_bfd_sender sl_bfd_filter_classify_echo(const struct sl_bfd_filter *filter,
                                               const uint8_t from[16], const uint8_t to[16],
                                               const uint8_t *bytes);

__END_DECLS
