/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A cluster's keys as text (WIRE.md, Keys): one line per key, with its suite and its secret in
 * hexadecimal. Lines that begin with # are not keys. The first key seals. Pure, any thread.
 */
#include <stddef.h>

#include "lib/crypto/seal/key_ring.h"

__BEGIN_DECLS

/* 0; -EBADMSG, and in `why` which line is wrong and how, without the line's contents. The ring must
 * be zero. */
int sl_key_text_read(const char *text, size_t bytes, struct sl_key_ring *ring, char *why,
                     size_t why_bytes);

__END_DECLS
