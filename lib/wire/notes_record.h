/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Notes name items of members' state by a few bytes instead of sending them (WIRE.md, "State").
 * HAVE names items that the sender could send; WANT_ITEMS asks for some of them. Pure functions,
 * any thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/state_record.h"

__BEGIN_DECLS

#define SL_NOTE_BYTES      6
#define SL_NOTES_HEAD      8
#define SL_NOTES_MAX       32 /* in one record */
#define SL_NOTES_BYTES_MAX (SL_NOTES_HEAD + SL_NOTES_MAX * SL_NOTE_BYTES)

struct sl_note {
    uint32_t id_high; /* the upper half of the item's id */
    uint16_t time;    /* its version, in units of 65 ms, modulo 2^16: 71 minutes */
};

struct sl_notes {
    uint8_t type; /* SL_RECORD_HAVE or SL_RECORD_WANT_ITEMS */
    uint8_t kind; /* enum sl_store_kind */
    uint8_t count;
    struct sl_note all[SL_NOTES_MAX];
};

static inline struct sl_note sl_note_of(uint64_t id, uint64_t word)
{
    return (struct sl_note){(uint32_t)(id >> 32), (uint16_t)(sl_item_version(word) >> 16)};
}

/* How far the note's version is ahead of that of `word`, in units of 65 ms; negative: behind. The
 * two must lie less than 36 minutes apart. */
static inline int16_t sl_note_ahead(struct sl_note note, uint64_t word)
{
    return (int16_t)(note.time - sl_note_of(0, word).time);
}

/* Reads the next record with notes. They stand before all others, except a summary and samples.
 * false: there is none. */
bool sl_notes_next(struct sl_record_cursor *cursor, struct sl_notes *out);
/* Returns the bytes written; 0: there are no notes, or no room. */
uint32_t sl_notes_write(uint8_t *out, uint32_t room_bytes, const struct sl_notes *notes);

__END_DECLS
