/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member's whole state in one 64-bit word: generation (40 bits) | refutations (22) | status (2).
 *
 * The merge rule is max(): a higher incarnation wins, and within one incarnation LEFT > DEAD >
 * SUSPECT > ALIVE. max() is commutative, associative and idempotent, so lost, duplicated and
 * reordered records cannot make two views differ for good.
 *
 * An operator may also remove a gone member. The two bits of status are used up, and a third would
 * change every word on the wire. So REMOVED is a bit beside the word, set only with status LEFT,
 * and ranks above LEFT as if it were the word's lowest bit.
 *
 * Word 0 means "no such member": generations start at 1.
 */
#include <stdbool.h>
#include <stdint.h>

enum sl_status {
    SL_ALIVE = 0,
    SL_SUSPECT = 1,
    SL_DEAD = 2,
    SL_LEFT = 3,
};

#define SL_REFUTATION_BITS 22
#define SL_REFUTATION_MAX  ((1u << SL_REFUTATION_BITS) - 1)
#define SL_GENERATION_BITS 40
/* Higher generations are refused on the wire, so that a member can always exceed any word that it
 * receives. */
#define SL_GENERATION_MAX  ((1ull << SL_GENERATION_BITS) - (1ull << 20))

/* generation: start time in seconds since 1970, or one more than an earlier life's if the clock
 * went backwards. */
static inline uint64_t sl_word(uint64_t generation, uint32_t refutations, enum sl_status status)
{
    return generation << (SL_REFUTATION_BITS + 2) | (uint64_t)refutations << 2 | (uint64_t)status;
}

static inline enum sl_status sl_word_status(uint64_t word)
{
    return (enum sl_status)(word & 3);
}

/* The word without its status. Only the member itself may raise it. */
static inline uint64_t sl_word_incarnation(uint64_t word)
{
    return word >> 2;
}

static inline uint64_t sl_word_generation(uint64_t word)
{
    return word >> (SL_REFUTATION_BITS + 2);
}

static inline uint32_t sl_word_refutations(uint64_t word)
{
    return (uint32_t)(word >> 2) & SL_REFUTATION_MAX;
}

static inline uint64_t sl_word_with_status(uint64_t word, enum sl_status status)
{
    return (word & ~3ull) | (uint64_t)status;
}

/* ALIVE and SUSPECT members count as live: they are probed, gossiped to, and part of the view hash.
 */
static inline bool sl_word_is_live(uint64_t word)
{
    return word != 0 && sl_word_status(word) <= SL_SUSPECT;
}

/* Is `word` a death of an earlier incarnation of the life that `held` shows as live? */
static inline bool sl_word_is_refuted_death(uint64_t word, uint64_t held)
{
    return sl_word_status(word) == SL_DEAD && word < held && sl_word_is_live(held) &&
           sl_word_generation(word) == sl_word_generation(held);
}

static inline bool sl_word_is_accusation(uint64_t word)
{
    return ((word ^ word >> 1) & 1) != 0;
}

/* Valid on the wire: generation 1..SL_GENERATION_MAX. A word that others may have invented (all but
   ALIVE) must leave room for its refutation, which must be acceptable itself. */
static inline bool sl_word_is_acceptable(uint64_t word)
{
    uint64_t least = 1ull << SL_REFUTATION_BITS;
    uint64_t most = SL_GENERATION_MAX << SL_REFUTATION_BITS | SL_REFUTATION_MAX;
    uint64_t room = sl_word_status(word) != SL_ALIVE ? 1 : 0;
    return sl_word_incarnation(word) - least <= most - least - room;
}

/* Generations are start times, so none is much later than now. The bound is far off, because clocks
 * are wrong by decades. It moves on with time, so that a member can refute every accepted word
 * within a second. No correct clock shows less than the epoch, so a node without a clock uses the
 * epoch. */
#define SL_GENERATION_EPOCH_S 1767225600ull /* 2026-01-01 */
#define SL_GENERATION_AHEAD_S (1ull << 30)  /* 34 years */

/* The greatest generation to start with: all members accept it, whatever their clocks show, and it
 * leaves room for later lives. A later time means a wrong clock, or that 34 years have passed. Then
 * each life's generation is one above the last. */
#define SL_GENERATION_START_MAX (SL_GENERATION_EPOCH_S + SL_GENERATION_AHEAD_S - (1ull << 20))

/* The greatest word that is accepted at this time (seconds since 1970, by this node's clock). */
static inline uint64_t sl_word_most(uint64_t wall_s)
{
    uint64_t now_s = wall_s > SL_GENERATION_EPOCH_S ? wall_s : SL_GENERATION_EPOCH_S;
    uint64_t most = now_s + SL_GENERATION_AHEAD_S;
    if (now_s >= SL_GENERATION_MAX || most > SL_GENERATION_MAX)
        most = SL_GENERATION_MAX;
    return sl_word(most, SL_REFUTATION_MAX, SL_LEFT);
}

static inline uint64_t sl_word_merge(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* A member's refutation of an accusation: one incarnation above it, ALIVE. */
static inline uint64_t sl_word_refute(uint64_t accused)
{
    return sl_word_with_status((sl_word_incarnation(accused) + 1) << 2, SL_ALIVE);
}

static inline const char *sl_status_name(enum sl_status status)
{
    static const char *const names[] = {"alive", "suspect", "dead", "left"};
    return names[status & 3];
}
