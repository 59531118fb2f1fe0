/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The AEAD backends, with one struct per cipher suite. */
#include "lib/crypto/aead/aead.h"

__BEGIN_DECLS

/* Defined in ipsec_mb.c, which is built only if SL_IPSEC_MB is defined. */
extern const struct sl_aead_backend sl_ipsec_mb_aes_128_gcm, sl_ipsec_mb_aes_256_gcm;
/* Defined in nettle.c, which is always built. */
extern const struct sl_aead_backend sl_nettle_aes_128_gcm, sl_nettle_aes_256_gcm,
    sl_nettle_chacha20_poly1305;

__END_DECLS
