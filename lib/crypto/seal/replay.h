/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Which of a sender's latest frames have been accepted (RFC 6479): a ring of bits, one for each
 * counter. Its words are cleared as the window moves on, so nothing is shifted. The greatest
 * counter accepted is kept apart, in a struct sl_replay_head, because usual frames need no more.
 *
 * In a large cluster a member seals thousands of frames for others between two for this node. Such
 * a jump leaves only the newest frame in the window, so the ring is neither read nor written. One
 * thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/frame.h"

#define SL_REPLAY_WORDS  24
/* A frame may arrive this many frames late. One word is subtracted, because that of the newest
 * frame may be partly unused. */
#define SL_REPLAY_FRAMES ((SL_REPLAY_WORDS - 1) * 64)

struct sl_replay {
    uint64_t seen[SL_REPLAY_WORDS];
};

/* All zero: no frame was accepted yet, whatever the ring holds. */
struct sl_replay_head {
    uint64_t newest : 56;  /* greatest counter accepted */
    uint64_t has_ring : 1; /* else the window holds only `newest`, and the ring is out of date */
};

static inline uint64_t *sl_replay_word(struct sl_replay *replay, uint64_t counter)
{
    return &replay->seen[counter / 64 % SL_REPLAY_WORDS];
}

/* Replaces a ring that was lost: all counters up to `newest` count as accepted. */
static inline void sl_replay_fill(struct sl_replay *replay, uint64_t newest)
{
    for (uint32_t i = 0; i < SL_REPLAY_WORDS; i++)
        replay->seen[i] = UINT64_MAX;
    *sl_replay_word(replay, newest) >>= 63 - newest % 64;
}

/* Does this counter leave all accepted ones behind the window? */
static inline bool sl_replay_jumps(struct sl_replay_head head, uint64_t counter)
{
    return counter >= (uint64_t)head.newest + SL_REPLAY_FRAMES;
}

static inline bool sl_replay_is_new(struct sl_replay *replay, struct sl_replay_head head,
                                    uint64_t counter)
{
    const uint64_t newest = head.newest;
    if (__builtin_expect(counter > newest, 1))
        return true;
    if (newest - counter >= SL_REPLAY_FRAMES)
        return false;
    return head.has_ring ? (*sl_replay_word(replay, counter) >> counter % 64 & 1) == 0
                         : counter != newest;
}

/* Notes a frame once it has proven genuine. false: it is not new, because the same frame has been
 * noted since sl_replay_is_new(). */
static inline bool sl_replay_note(struct sl_replay *replay, struct sl_replay_head *head,
                                  uint64_t counter)
{
    const uint64_t newest = head->newest;
    if (sl_replay_jumps(*head, counter)) {
        *head = (struct sl_replay_head){counter & SL_COUNTER_MAX, false};
        return true;
    }
    if (!sl_replay_is_new(replay, *head, counter))
        return false;
    if (!head->has_ring) {
        *replay = (struct sl_replay){{0}};
        *sl_replay_word(replay, newest) = 1ull << newest % 64;
    }
    for (uint64_t word = newest / 64 + 1; word <= counter / 64; word++)
        *sl_replay_word(replay, word * 64) = 0;
    *sl_replay_word(replay, counter) |= 1ull << counter % 64;
    *head = (struct sl_replay_head){(counter > newest ? counter : newest) & SL_COUNTER_MAX, true};
    return true;
}
