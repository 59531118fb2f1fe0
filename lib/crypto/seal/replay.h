/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Anti-replay window (RFC 6479): a circular bitmap with one bit per counter, which advances by
 * clearing words instead of shifting. Not thread-safe.
 *
 * The highest accepted counter is stored separately. In a large cluster, a sender's counter
 * advances by thousands between two frames to this node. Such a jump clears the whole window, so
 * the common case never touches the bitmap.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "lib/wire/frame.h"

#define SL_REPLAY_WORDS  24
/*
 * Replay window size, in frames. It excludes the bitmap word that holds the newest counter, because
 * that word is only partly used.
 */
#define SL_REPLAY_FRAMES ((SL_REPLAY_WORDS - 1) * 64)

struct sl_replay {
    uint64_t seen[SL_REPLAY_WORDS];
};

/*
 * The part of a replay window that is stored outside the bitmap. If it is all zero, the window is
 * empty, regardless of the bitmap's contents.
 */
struct sl_replay_head {
    uint64_t newest : 56;  /* greatest counter accepted */
    uint64_t has_ring : 1; /* if 0, the bitmap is stale and the window holds only `newest` */
};

static inline uint64_t *sl_replay_word(struct sl_replay *replay, uint64_t counter)
{
    return &replay->seen[counter / 64 % SL_REPLAY_WORDS];
}

/* Rebuild an evicted bitmap conservatively, marking all counters up to `newest` as seen. */
static inline void sl_replay_mark_all_seen(struct sl_replay *replay, uint64_t newest)
{
    for (uint32_t i = 0; i < SL_REPLAY_WORDS; i++)
        replay->seen[i] = UINT64_MAX;
    *sl_replay_word(replay, newest) >>= 63 - newest % 64;
}

/* Return whether the counter would move the window past all accepted counters. */
static inline bool sl_replay_is_beyond_window(struct sl_replay_head head, uint64_t counter)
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

/*
 * Record an authenticated frame in the window. Returns false if it is no longer new, for example
 * because a duplicate was recorded after the sl_replay_is_new() check.
 */
static inline bool sl_replay_update(struct sl_replay *replay, struct sl_replay_head *head,
                                    uint64_t counter)
{
    const uint64_t newest = head->newest;
    if (sl_replay_is_beyond_window(*head, counter)) {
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
    *head = (struct sl_replay_head){SL_MAX(counter, newest) & SL_COUNTER_MAX, true};
    return true;
}
