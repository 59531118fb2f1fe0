/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects that a new node has a different cluster key than its seeds. Runs on the engine thread.
 *
 * Members do not reply to packets that they cannot authenticate, so a seed with the wrong key would
 * bootstrap its own cluster and assign all work to itself. The other seeds keep trying to contact
 * it, though. While packets with an unknown key arrive from seed addresses, this node therefore
 * stays in or returns to the joining phase.
 *
 * Anyone can forge such packets. The evidence therefore expires, and is ignored by a node that has
 * ever authenticated a peer, in this run or an earlier one. It is also ignored once this node has
 * served for so long that an existing cluster would have contacted it, because the sender is then
 * the newer node.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_key_mismatch {
    uint64_t packets; /* the lanes' seed_key_unknown at the last poll */
    uint64_t expires_ns;
    uint64_t probation_until_ns; /* when this node stops counting as new; 0 until it joins */
    bool is_ruled_out;
};

/* Publish the current seeds to the fast path. */
void sl_key_mismatch_publish_seeds(struct sl_engine *e);

/* Update has_key_mismatch, its gauge, and the join state. Call it once per probe period. */
void sl_key_mismatch_poll(struct sl_engine *e);

__END_DECLS
