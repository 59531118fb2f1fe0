/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Inline encoders for ALIVE records, of which a SYNC reply contains dozens. Code outside lib/
 * should use record.h.
 */
#include "lib/base/assert.h"
#include "lib/wire/record_body.h"

static inline void sl_record_prefix_write(uint8_t *out, uint8_t type, uint32_t length_bytes,
                                          uint64_t id, uint64_t word)
{
    SL_ASSERT(id != 0 && (word & 3) == (SL_RECORD_RULES[type].word_min & 3));
    sl_be32_store(out, (uint32_t)type << 24 | length_bytes);
    sl_be64_store(out + SL_RECORD_AT_ID, id);
    sl_be64_store(out + SL_RECORD_AT_WORD, word);
}

static inline void sl_record_alive_head_write(uint8_t *out, uint32_t length_bytes, uint64_t id,
                                              uint64_t word, uint32_t ports, uint32_t lengths)
{
    sl_record_prefix_write(out, SL_RECORD_ALIVE, length_bytes, id, word);
    sl_be32_store(out + SL_RECORD_AT_PORTS, ports);
    sl_be32_store(out + SL_RECORD_AT_LENGTHS, lengths);
}

/* Like sl_record_write_alive(), for a packed identity. */
static inline uint32_t sl_record_write_packed(uint8_t *out, uint32_t capacity, uint64_t id,
                                              uint64_t word,
                                              const struct sl_packed_identity *packed)
{
    uint32_t length = sl_record_body_bytes(packed);
    if (length > capacity)
        return 0;
    sl_record_alive_head_write(out, length, id, word, sl_record_pack_udp_ports(packed),
                               sl_record_body_lengths(packed));
    uint8_t *at = out + SL_RECORD_AT_VARIABLE;
    if (packed->v4_port != 0) {
        memcpy(at, packed->v4_ip, 4);
        at += 4;
    }
    if (packed->v6_port != 0) {
        memcpy(at, packed->v6_ip, 16);
        at += 16;
    }
    sl_copy_short(at, packed->text, length - (uint32_t)(at - out));
    return length;
}
