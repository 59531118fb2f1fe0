/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Which of a sender's latest frames have been accepted (RFC 6479): a ring of bits, one for each
 * counter. Its words are cleared as the window moves on, so nothing is shifted. The greatest
 * counter accepted, `newest`, is kept apart, because usual frames need no more: they are newer. One
 * thread.
 */
#include <stdbool.h>
#include <stdint.h>

#define SL_REPLAY_WORDS  24
/* A frame may arrive this many frames late. One word is subtracted, because that of the newest
 * frame may be partly unused. */
#define SL_REPLAY_FRAMES ((SL_REPLAY_WORDS - 1) * 64)

struct sl_replay {
    uint64_t seen[SL_REPLAY_WORDS];
};

static inline uint64_t *sl_replay_word(struct sl_replay *replay, uint64_t counter)
{
    return &replay->seen[counter / 64 % SL_REPLAY_WORDS];
}

/* newest: 0 if none was accepted yet. */
static inline bool sl_replay_is_new(struct sl_replay *replay, uint64_t newest, uint64_t counter)
{
    if (__builtin_expect(counter > newest, 1))
        return true;
    return newest - counter < SL_REPLAY_FRAMES &&
           (*sl_replay_word(replay, counter) >> counter % 64 & 1) == 0;
}

/* Notes a frame once it has proven genuine. false: it is not new, because the same frame has been
 * noted since sl_replay_is_new(). */
static inline bool sl_replay_note(struct sl_replay *replay, uint64_t *newest, uint64_t counter)
{
    if (!sl_replay_is_new(replay, *newest, counter))
        return false;
    if (counter > *newest) {
        uint64_t words = counter / 64 - *newest / 64;
        for (uint64_t i = 0; i < words && i < SL_REPLAY_WORDS; i++)
            *sl_replay_word(replay, counter - 64 * i) = 0;
        *newest = counter;
    }
    *sl_replay_word(replay, counter) |= 1ull << counter % 64;
    return true;
}
