/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Decryption of captured frames. Unlike a lane (seal.h), the reader keeps no per-sender state and
 * accepts replays. Not thread-safe.
 */
#include <stdint.h>

#include "lib/crypto/seal/key_ring.h"

__BEGIN_DECLS

struct sl_seal_reader {
    struct sl_key_ring ring;              /* the caller may change it between calls */
    struct sl_aead aeads[SL_SUITE_COUNT]; /* by suite; library is NULL if unsupported */
    void *memory;
    struct sl_aead_key *key; /* scratch space for the current frame's key */
};

/* Return the size of the 64-byte-aligned memory that the reader needs. */
uint32_t sl_seal_reader_bytes(void);
void sl_seal_reader_init(struct sl_seal_reader *reader, void *memory);
/* Wipes all keys. */
void sl_seal_reader_close(struct sl_seal_reader *reader);

/* Return whether the frame has a valid header and is sealed. Safe for malformed input. */
bool sl_seal_reader_is_sealed(const uint8_t *frame, uint32_t length_bytes);

/*
 * Decrypt a sealed frame in place. The header is preserved, except that the tag is zeroed to mark
 * the frame as plaintext. Returns false, leaving the frame unchanged, if no key opens it.
 */
bool sl_seal_reader_open(struct sl_seal_reader *reader, uint8_t *frame, uint32_t length_bytes);

__END_DECLS
