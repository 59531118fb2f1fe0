/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Keys from keys: HKDF with SHA-256 (RFC 5869). Pure, any thread. */
#include <stdint.h>

__BEGIN_DECLS

#define SL_SECRET_BYTES 32

/* HKDF-Extract: makes a uniform secret from one that is not, such as a result of X25519. A random
 * secret does not need it (section 3.3). `salt` is text. */
void sl_extract(const char *salt, const uint8_t shared[SL_SECRET_BYTES],
                uint8_t secret[SL_SECRET_BYTES]);

/* HKDF-Expand. out_bytes: at most 255 * 32. About 0.4 us. */
void sl_derive(const uint8_t secret[SL_SECRET_BYTES], const void *info, uint32_t info_bytes,
               uint8_t *out, uint32_t out_bytes);

__END_DECLS
