/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Refutes accusations against this node (SWIM, section 4.2). Engine thread only. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* If `word` is greater than the local state word, move past it and gossip the new claim. */
void sl_refute(struct sl_engine *e, uint64_t word);
/*
 * Like sl_refute(), for a claim from another run of this node. An equal word is also superseded,
 * because two runs that start in the same second share a generation.
 */
void sl_refute_claim(struct sl_engine *e, uint64_t word);
/*
 * Return true if this node should react to a received word about itself. With signing, jumps to a
 * new generation are rate-limited so that an adversary cannot force them at will. Words of the
 * current incarnation are always admitted.
 */
bool sl_refute_admit_word(struct sl_engine *e, uint64_t word);
/*
 * Handle the state word in a PING. If it accuses this node, or if the sender is DEAD or LEFT in the
 * local view, reply with the local claim and, in the latter case, the sender's record.
 */
void sl_refute_handle_ping(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
