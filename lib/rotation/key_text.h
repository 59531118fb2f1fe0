/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A cluster's keys as text: one line per key, with its suite, its secret in hexadecimal, and a word
 * if it did not come by hand. Lines that begin with # are not keys. The first key is in use. Pure,
 * any thread.
 */
#include <stddef.h>

#include "lib/seal/key_ring.h"

__BEGIN_DECLS

/* Begins a line with the state of a rotation: two numbers in hexadecimal. */
#define SL_KEY_TEXT_ROTATION "rotation "

/* The word behind a key (enum sl_key_standing); "" for one that came by hand. */
const char *sl_key_text_standing(enum sl_key_standing standing);

/* 0; -EBADMSG, and in `why` which line is wrong and how, without the line's contents. The ring must
 * be zero. */
int sl_key_text_read(const char *text, size_t bytes, struct sl_key_ring *ring, char *why,
                     size_t why_bytes);

__END_DECLS
