/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A key note says which of the cluster's keys a member has, so that an operator sees when the next
 * step of a change is safe. It is a field of the member's claim (lib/wire/WIRE.md, Keys), so it is
 * never older than the claim, and ends with the member's life. The claim of a member with one key
 * has no note.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

#define SL_RING_KEYS_MAX 4

struct sl_key_note {
    uint32_t count;
    uint32_t fingerprints[SL_RING_KEYS_MAX]; /* the member seals with the first key */
};

/* The id that frames and people name a key by; never 0. */
static inline uint16_t sl_key_id(uint32_t fingerprint)
{
    return fingerprint >> 16 != 0 ? (uint16_t)(fingerprint >> 16) : 1;
}

/* Claims the keys that this node has now. A command (command.h) with a struct sl_key_note.
 * 0; -EINVAL; -EAGAIN: there is no room for the new claim now, and nothing has changed. */
int sl_engine_note_keys(struct sl_engine *engine, uint64_t now_ns, const void *note,
                        uint32_t bytes);

__END_DECLS
