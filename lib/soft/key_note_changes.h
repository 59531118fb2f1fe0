/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Counts changes of members' key notes (lib/api/key_notes.h), so that the host need not watch all
 * soft state. The engine's thread. */
#include <stdbool.h>
#include <stdint.h>

struct sl_engine;

/* Users cannot set this key themselves. */
bool sl_key_notes_is_key(const char *key, uint32_t key_bytes);
/* The value of such a key has changed. */
void sl_key_notes_count(struct sl_engine *e);
