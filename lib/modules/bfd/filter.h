/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A filter that finds the packets that may belong to a session. Threads that receive packets
 * discard the others, so that a flood of them costs one look-up each, and takes no room on the way
 * to the sessions. A few of the others pass. A packet that names a session of this node is from
 * somebody who has seen its packets; one that names none may come from anybody who knows a
 * neighbor's address.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/base/hash.h"

__BEGIN_DECLS

enum sl_bfd_sender {
    SL_BFD_SENDER_UNKNOWN,
    SL_BFD_SENDER_GREETS, /* has the address of a neighbor, and names no session */
    SL_BFD_SENDER_KNOWS,  /* names a session */
};

struct sl_bfd_filter {
    struct sl_hash_key key; /* constant, like `mask` */
    uint32_t mask;
    uint64_t *bits; /* writer: the thread that has the sessions; others load relaxed */
    /* Sessions behind each bit, used only by the writer of `bits`; UINT8_MAX: the bit stays set. */
    uint8_t *counts;
};

/* Takes memory for `sessions` sessions. The arena may be dry (arena.h). */
void sl_bfd_filter_create(struct sl_bfd_filter *filter, struct sl_arena *arena, uint32_t sessions);

void sl_bfd_filter_add(struct sl_bfd_filter *filter, const uint8_t remote[16],
                       uint32_t discriminator);
void sl_bfd_filter_remove(struct sl_bfd_filter *filter, const uint8_t remote[16],
                          uint32_t discriminator);

/* Any thread. bytes: SL_BFD_PACKET_BYTES at least. */
enum sl_bfd_sender sl_bfd_filter_look(const struct sl_bfd_filter *filter, const uint8_t remote[16],
                                      const uint8_t *bytes);

/* Like sl_bfd_filter_look(), for an echo packet of at least four bytes. This node's own packets
 * name their session; a neighbor's have its address as source or destination. */
enum sl_bfd_sender sl_bfd_filter_look_echo(const struct sl_bfd_filter *filter,
                                           const uint8_t from[16], const uint8_t to[16],
                                           const uint8_t *bytes);

__END_DECLS
