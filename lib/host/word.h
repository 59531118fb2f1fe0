/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member's 64-bit state word: generation (40 bits) | refutations (22) | status (2). The first two
 * fields form the SWIM incarnation number.
 *
 * Words merge with max(): the higher incarnation wins, and then LEFT > DEAD > SUSPECT > ALIVE.
 * Because max() is commutative, associative, and idempotent, views converge despite duplicated and
 * reordered records.
 *
 * REMOVED does not fit in the status bits. It is a separate flag, set only with LEFT, that compares
 * as if it were the word's lowest bit.
 *
 * Generations start at 1, so word 0 means "no such member".
 */
#include <stdint.h>

#include "lib/base/macros.h"

enum sl_status {
    SL_ALIVE = 0,
    SL_SUSPECT = 1,
    SL_DEAD = 2,
    SL_LEFT = 3,
};

#define SL_REFUTATION_BITS 22
#define SL_REFUTATION_MAX  ((1u << SL_REFUTATION_BITS) - 1)
#define SL_GENERATION_BITS 40
/*
 * The highest generation that is valid on the wire. It is below the field's maximum, so
 * incrementing a received state word cannot overflow.
 */
#define SL_GENERATION_MAX  ((1ull << SL_GENERATION_BITS) - (1ull << 20))

/*
 * Build a state word. The generation starts as the Unix time at startup. A refutation can raise it,
 * for example if a previous run's clock was ahead.
 */
static inline uint64_t sl_word(uint64_t generation, uint32_t refutations, enum sl_status status)
{
    return generation << (SL_REFUTATION_BITS + 2) | (uint64_t)refutations << 2 | (uint64_t)status;
}

static inline enum sl_status sl_word_status(uint64_t word)
{
    return (enum sl_status)(word & 3);
}

/* Return the incarnation: the state word without its status. Only the member may raise it. */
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

/*
 * ALIVE and SUSPECT members count as live: they are probed, gossiped to, and part of the view hash.
 */
static inline bool sl_word_is_live(uint64_t word)
{
    return word != 0 && sl_word_status(word) <= SL_SUSPECT;
}

/*
 * Return true if `word` is DEAD and the stored state word `held` has already refuted it within the
 * same generation.
 */
static inline bool sl_word_is_refuted_death(uint64_t word, uint64_t held)
{
    return sl_word_status(word) == SL_DEAD && word < held && sl_word_is_live(held) &&
           sl_word_generation(word) == sl_word_generation(held);
}

static inline bool sl_word_is_accusation(uint64_t word)
{
    return ((word ^ word >> 1) & 1) != 0;
}

/*
 * Return true if the word is valid on the wire: its generation is 1 to SL_GENERATION_MAX and,
 * unless it is ALIVE, a higher valid incarnation exists to refute it.
 */
static inline bool sl_word_is_acceptable(uint64_t word)
{
    uint64_t min = 1ull << SL_REFUTATION_BITS;
    uint64_t max = SL_GENERATION_MAX << SL_REFUTATION_BITS | SL_REFUTATION_MAX;
    uint64_t headroom = sl_word_status(word) != SL_ALIVE ? 1 : 0;
    return sl_word_incarnation(word) - min <= max - min - headroom;
}

/*
 * Generations are start times, so those more than SL_GENERATION_AHEAD_S in the future are rejected.
 * The margin is large because clocks can be wrong by decades. The limit advances with time, so any
 * accepted state word can be refuted within a second. A clock that reads less than
 * SL_GENERATION_EPOCH_S is clamped to that value.
 */
#define SL_GENERATION_EPOCH_S 1767225600ull /* 2026-01-01 */
#define SL_GENERATION_AHEAD_S (1ull << 30)  /* 34 years */

/*
 * The highest generation that a node derives from its clock at startup. Every member accepts it,
 * whatever its own clock reads, and it leaves headroom for restarts. Once the Unix time exceeds
 * this value, each restart increments the generation by one.
 */
#define SL_GENERATION_START_MAX (SL_GENERATION_EPOCH_S + SL_GENERATION_AHEAD_S - (1ull << 20))

/* Return the highest state word that is acceptable at Unix time `wall_s`. */
static inline uint64_t sl_word_max_acceptable(uint64_t wall_s)
{
    uint64_t now_s = SL_MAX(wall_s, SL_GENERATION_EPOCH_S);
    uint64_t max = now_s + SL_GENERATION_AHEAD_S;
    if (now_s >= SL_GENERATION_MAX || max > SL_GENERATION_MAX)
        max = SL_GENERATION_MAX;
    return sl_word(max, SL_REFUTATION_MAX, SL_LEFT);
}

static inline uint64_t sl_word_merge(uint64_t a, uint64_t b)
{
    return SL_MAX(a, b);
}

/* Return the state word that refutes an accusation: ALIVE, with the next incarnation. */
static inline uint64_t sl_word_refute(uint64_t accused)
{
    return sl_word_with_status((sl_word_incarnation(accused) + 1) << 2, SL_ALIVE);
}

static inline const char *sl_status_name(enum sl_status status)
{
    static const char *const names[] = {"alive", "suspect", "dead", "left"};
    return names[status & 3];
}
