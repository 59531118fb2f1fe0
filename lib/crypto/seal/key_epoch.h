/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A node's counters may go back while it runs: its virtual machine is restored from a snapshot, or
 * two machines continue from one snapshot. Each sign of that begins a new life with another boot
 * salt, so its keys have sealed nothing yet. These functions decide what is a sign. Any thread.
 */
#include "lib/api/word.h"
#include "lib/crypto/seal/seal.h"

__BEGIN_DECLS

/* The life of a node that starts at this time, in seconds since 1970. Others refuse a start that is
 * much later than their own time, as with words (lib/api/word.h). */
static inline struct sl_key_epoch sl_key_epoch_at(uint64_t wall_s)
{
    const uint64_t from = wall_s < SL_GENERATION_START_MAX ? wall_s : SL_GENERATION_START_MAX;
    return (struct sl_key_epoch){.count_from = (uint32_t)from, .salt = 0};
}

/* Begins a new life. Its counters begin at `count_from` seconds, unless they are higher already.
 * `sign`: a number that came with the sign. A node that is restored from one snapshot twice gets
 * two different numbers, so it also has two different salts. */
void sl_key_epoch_renew(struct sl_seal_node *node, uint32_t count_from, uint64_t sign);

/* A member has accepted `lane_counter` (lane and counter, as in a header), and wants this node to
 * count from `count_from` on. That is a sign only if the lane has not reached that counter, because
 * replayed frames cause such answers, too. */
void sl_key_epoch_note_heard(struct sl_seal_node *node, uint64_t lane_counter, uint32_t count_from,
                             uint64_t sign);

/* Like sl_key_epoch_note_heard(), but the member wants this node to count from a later time than
 * all members would accept. If this life is itself from the far future, the next one begins now:
 * such lives do not count against it. Any holder of the cluster's key can cause this state. */
void sl_key_epoch_note_too_late(struct sl_seal_node *node, uint64_t lane_counter, uint64_t now_s,
                                uint64_t sign);

/* The wall clock showed `zero_us` when the monotonic clock was 0, in microseconds since 1970. A
 * jump since the last call is a sign. Any thread. */
void sl_key_epoch_note_wall(struct sl_seal_node *node, uint64_t zero_us);

__END_DECLS
