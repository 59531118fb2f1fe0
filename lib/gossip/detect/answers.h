/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Decides which answers count. Where members sign, each pair of them shares a key, and only a frame
 * under that key shows who has sent it (lib/crypto/seal/pairs.h). A member that has just started,
 * or is newly known, may not have the key yet. So until it has answered by that key, and for a
 * minute at most, it is asked under the group key. An answer under the group key keeps it from
 * being accused during that time, though any holder of the group key could send it. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

struct sl_answers {
    /* By slot: second in which the member's life became known, and flags, such as whether the
     * member has answered by the pair's key since. NULL: members do not sign. */
    uint32_t *lives;
    uint32_t cursor; /* next slot to look at */
    bool is_turn;    /* this turn goes to a member that has answered by the pair's key */
    bool has_paired; /* some member has replied under a pair key */
};

void sl_answers_create(struct sl_engine *e, struct sl_arena *arena);

/* A member observer (lib/gossip/member/observer.h). */
void sl_answers_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/* Another node holds this member dead. If it was there before this node joined, its minute is over
 * until it refutes that: else forged answers would hide its crash from this node. */
void sl_answers_note_death(struct sl_engine *e, uint32_t slot);

/* Like sl_next_number(). Where members sign, the bit SL_PROBE_EITHER stays clear. */
uint32_t sl_answers_number(struct sl_engine *e, uint32_t entries, uint32_t index);
/* The number of the question that this frame answers. */
uint32_t sl_answers_asked(const struct sl_engine *e, const struct sl_input *input);

/* How is this member to be asked? 0: by the pair's key; SL_PROBE_EITHER: under the group key. */
uint32_t sl_answers_way(const struct sl_engine *e, uint32_t slot);

/* Must this member still answer by the pair's key, to show that both have that key? */
bool sl_answers_lack_pair(const struct sl_engine *e, uint32_t slot);

/* Without an authority, anybody who has the group key can invent thousands of members, and the real
 * ones would be probed once in an hour. So every other turn goes to a member that has answered by
 * the pair's key. SL_SLOT_NONE: any member may have this turn. */
uint32_t sl_answers_next(struct sl_engine *e);

/* May this answer to a question about the member in `slot` count, whoever has sent it? If not, it
 * is counted as dropped. */
bool sl_answers_count(struct sl_engine *e, uint32_t slot, const struct sl_input *input);

/* Notes an ACK for which no probe waits any more. A forged one under the group key may have come
 * first, and must not keep the member from having answered. */
void sl_answers_note_late(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
