/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Opens captured frames of any sender. Unlike a lane (seal.h), it keeps no state per sender and
 * accepts replays. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/crypto/seal/key_ring.h"

__BEGIN_DECLS

struct sl_seal_reader {
    struct sl_key_ring ring;              /* to be set by the owner, and changed at will */
    struct sl_aead aeads[SL_SUITE_COUNT]; /* by suite; library NULL: not on this machine */
    void *memory;
    struct sl_aead_key *key; /* the key of the frame that is being opened */
};

/* Bytes of memory, aligned to 64, that the reader needs. */
uint32_t sl_seal_reader_bytes(void);
void sl_seal_reader_init(struct sl_seal_reader *reader, void *memory);
/* Wipes all keys. */
void sl_seal_reader_close(struct sl_seal_reader *reader);

/* Does the frame say that it is sealed? The frame may be malformed. */
bool sl_seal_reader_wants(const uint8_t *frame, uint32_t length_bytes);

/* Opens such a frame in place. Its header stays, so that it shows how the frame was sealed; but the
 * tag becomes zero, which says that the rest can be read. false: no key of the ring opens it, and
 * nothing has changed. */
bool sl_seal_reader_open(struct sl_seal_reader *reader, uint8_t *frame, uint32_t length_bytes);

__END_DECLS
