/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A note says which keys a member has while they change: the value of its soft state
 * `starling/keys` (lib/api/key_notes.h). A member without a note has one key. Pure, any thread.
 *
 * Bytes, in network order: target 8, number of keys 1, which of them is in use 1, flags 1, names of
 * the keys 16 each, then the offer if there is one: id of the key that opens it 2, suite of the new
 * key 1, salt 16, secret 32, tag 16. A reader ignores what follows.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "lib/rotation/offer.h"
#include "lib/seal/key_ring.h"
#include "lib/starling/word.h"

__BEGIN_DECLS

#define SL_KEY_NOTE_HEAD_BYTES 11
#define SL_KEY_NOTE_BYTES_MAX \
    (SL_KEY_NOTE_HEAD_BYTES + SL_KEY_NAME_BYTES * SL_RING_KEYS_MAX + SL_KEY_OFFER_BYTES)

/* The key that a rotation leads to, and when the rotation began, in seconds since 1970. Of two, the
 * greater one wins. 0: none. */
static inline uint64_t sl_key_target(uint64_t began_s, uint16_t id)
{
    return began_s << 16 | id;
}

static inline uint16_t sl_key_target_id(uint64_t target)
{
    return (uint16_t)target;
}

/* Is the target's time one that a member can name? */
static inline bool sl_key_target_is_good(uint64_t target)
{
    return target >> 16 <= SL_GENERATION_MAX;
}

/* Is the target that another member names acceptable? The bound moves with time, like the bound for
 * words, so the next rotation can always name a greater one. now_s: since 1970. */
static inline bool sl_key_target_is_believed(uint64_t target, uint64_t now_s)
{
    return target >> 16 <= sl_word_generation(sl_word_most(now_s));
}

struct sl_key_note {
    uint64_t target;     /* 0: the keys are changed by hand */
    uint8_t count, used; /* used: index */
    bool has_offer;      /* the note offers the target's key */
    bool takes_clear;    /* the member also accepts frames in the clear */
    bool is_recalled;    /* the target's key is that of members that this member cannot reach */
    uint8_t names[SL_RING_KEYS_MAX][SL_KEY_NAME_BYTES];
    struct sl_key_offer offer;
};

/* The note of a ring, without an offer. */
struct sl_key_note sl_key_note_of(const struct sl_key_ring *ring, uint64_t target);

static inline bool sl_key_note_has(const struct sl_key_note *note, const struct sl_group_key *key)
{
    for (uint32_t i = 0; i < note->count; i++) {
        if (memcmp(note->names[i], key->name, sizeof(key->name)) == 0)
            return true;
    }
    return false;
}

static inline bool sl_key_note_uses(const struct sl_key_note *note, const struct sl_group_key *key)
{
    return memcmp(note->names[note->used], key->name, sizeof(key->name)) == 0;
}

/* Returns its length. */
uint32_t sl_key_note_write(const struct sl_key_note *note, uint8_t out[SL_KEY_NOTE_BYTES_MAX]);

/* false: malformed. */
bool sl_key_note_read(struct sl_key_note *note, const uint8_t *bytes, size_t length_bytes);

__END_DECLS
