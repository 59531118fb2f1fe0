/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Refutes accusations against this node (SWIM, section 4.2). Engine thread only. */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/*
 * If `word` is greater than this node's state word, supersede it and gossip a new ALIVE record. Do
 * nothing if this node is leaving, `word` is too far in the future, or a live duplicate node issued
 * it.
 */
void sl_refute(struct sl_engine *e, uint64_t word);
/*
 * Like sl_refute(), for an ALIVE record from another run of this node. An equal state word is also
 * superseded, because two runs that start in the same second share a generation.
 */
void sl_refute_alive_from_other_run(struct sl_engine *e, uint64_t word);
/*
 * Return true if this node should react to a received state word about itself. With signing, words
 * whose refutation requires a new generation are rate-limited, so that an adversary cannot force
 * one at will. If signing is enforced, later incarnations are admitted only after startup or a mass
 * failure. The current incarnation is always admitted.
 */
bool sl_refute_admit_word(struct sl_engine *e, uint64_t word);
/*
 * Refute any accusation in a PING's state word, and reply to it with this node's ALIVE record. A
 * sender that is DEAD or LEFT in the local view gets that reply too, along with its own record.
 * Only validated members get a reply.
 */
void sl_refute_handle_ping(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
