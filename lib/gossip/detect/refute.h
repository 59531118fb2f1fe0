/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Refutes accusations of this node. One thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* Raises this node's word above that of an accusation or of an earlier life, and spreads it. */
void sl_refute(struct sl_engine *e, uint64_t word);
/* Overtakes a claim with this node's name whose identity shows that it is from another life. This
 * includes an equal word, because two lives may begin within one second, and members would keep the
 * other identity. */
void sl_refute_claim(struct sl_engine *e, uint64_t word);
/* Does this node answer another's word about itself? Where members sign, this is limited: otherwise
 * a liar could make it begin new lives without end. A word of its present incarnation is always
 * answered. */
bool sl_refute_heeds(struct sl_engine *e, uint64_t word);
/* A PING contains its sender's word for this node. If that is an accusation, or the sender is dead
 * or left in this view, this node sends it the records of both. */
void sl_refute_ping(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
