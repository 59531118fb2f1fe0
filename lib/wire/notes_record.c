/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/notes_record.h"

#define AT_KIND 4 /* three reserved bytes follow */

static bool read(const uint8_t *record, uint32_t length, struct sl_notes *out)
{
    uint32_t bytes = length - SL_NOTES_HEAD;
    if (length < SL_NOTES_HEAD || bytes % SL_NOTE_BYTES != 0 ||
        bytes > SL_NOTES_MAX * SL_NOTE_BYTES)
        return false;
    out->type = *record;
    out->kind = record[AT_KIND];
    out->count = (uint8_t)(bytes / SL_NOTE_BYTES);
    for (uint32_t i = 0; i < out->count; i++) {
        const uint8_t *note = record + SL_NOTES_HEAD + i * SL_NOTE_BYTES;
        out->all[i] = (struct sl_note){sl_be32_load(note), sl_be16_load(note + 4)};
    }
    return true;
}

bool sl_notes_next(struct sl_record_cursor *cursor, struct sl_notes *out)
{
    while (cursor->end - cursor->at >= SL_RECORD_HEAD_BYTES && *cursor->at >= SL_RECORD_SUMMARY &&
           *cursor->at <= SL_RECORD_SAMPLES) {
        const uint8_t *record = cursor->at;
        uint32_t length = sl_be16_load(record + 2);
        if (length < SL_RECORD_HEAD_BYTES || length > (size_t)(cursor->end - record))
            return false;
        cursor->at += length;
        bool has_notes = *record == SL_RECORD_HAVE || *record == SL_RECORD_WANT_ITEMS;
        if (has_notes && read(record, length, out))
            return true;
    }
    return false;
}

uint32_t sl_notes_write(uint8_t *out, uint32_t room_bytes, const struct sl_notes *notes)
{
    uint32_t length = SL_NOTES_HEAD + (uint32_t)notes->count * SL_NOTE_BYTES;
    if (notes->count == 0 || length > room_bytes)
        return 0;
    sl_be32_store(out, (uint32_t)notes->type << 24 | length);
    sl_be32_store(out + AT_KIND, (uint32_t)notes->kind << 24);
    for (uint32_t i = 0; i < notes->count; i++) {
        uint8_t *note = out + SL_NOTES_HEAD + i * SL_NOTE_BYTES;
        sl_be32_store(note, notes->all[i].id_high);
        sl_be16_store(note + 4, notes->all[i].time);
    }
    return length;
}
