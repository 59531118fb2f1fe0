/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Encoding of ALIVE and LEFT records directly from a member's cold record. */
#include "lib/store/view/cold.h"
#include "lib/wire/record_packed.h"

static inline struct sl_packed_identity sl_cold_packed_identity(const struct sl_cold *cold)
{
    return (struct sl_packed_identity){
        .v4_ip = cold->v4_ip,
        .v6_ip = (const uint8_t *)cold->text + sl_cold_text_bytes(cold),
        .v4_port = cold->v4_port,
        .v6_port = cold->v6_port,
        .name_bytes = cold->name_bytes,
        .zone_bytes = cold->zone_bytes,
        .fields_bytes = cold->fields_bytes,
        .text = cold->text,
    };
}

/*
 * Like sl_record_write_left(). If the cold record has a signature, write the member's latest signed
 * record instead, ignoring `word`.
 */
static inline uint32_t sl_cold_write_left(const struct sl_cold *cold, uint8_t *out,
                                          uint32_t capacity, uint64_t id, uint64_t word)
{
    return cold != NULL && cold->tail_bytes != 0 ? sl_cold_write_signed(cold, out, capacity)
                                                 : sl_record_write_left(out, capacity, id, word);
}

/*
 * Like sl_record_write_alive(). If the cold record has a signature, write the member's latest
 * signed record instead, ignoring `word`.
 */
static inline uint32_t sl_cold_write_claim(const struct sl_cold *cold, uint8_t *out,
                                           uint32_t capacity, uint64_t id, uint64_t word)
{
    if (__builtin_expect(cold->tail_bytes != 0, 0))
        return sl_cold_write_signed(cold, out, capacity);
    const struct sl_packed_identity packed = sl_cold_packed_identity(cold);
    return sl_record_write_packed(out, capacity, id, sl_word_with_status(word, SL_ALIVE), &packed);
}
