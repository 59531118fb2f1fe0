/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Opens received frames; seal.h seals those that are sent. */
#include "lib/crypto/seal/seal.h"

__BEGIN_DECLS

/* Opens frames in place; after that their flags, key, and tag are still those of the sealed frame.
 * A refused one may be garbage. Inside a read-side critical section. */
void sl_seal_open(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count);

__END_DECLS
