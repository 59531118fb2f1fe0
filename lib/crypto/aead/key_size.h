/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* intel-ipsec-mb sizes its key struct for AVX-512, and other CPUs use only the first part. A node
 * holds several keys per member, so omitting the rest saves memory. */
#include "lib/crypto/aead/aead.h"

__BEGIN_DECLS

/**
 * Determine how much of its key struct a library uses on this CPU.
 *
 * @return
 *   The size that key expansion writes, in whole cache lines, if a guard page confirms that the
 *   library accesses nothing beyond it. Otherwise, the size of the struct.
 */
uint32_t sl_aead_trimmed_key_bytes(const struct sl_aead *aead);

__END_DECLS
