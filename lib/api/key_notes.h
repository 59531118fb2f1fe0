/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Key notes say which keys a member seals frames with, while the keys change: one value of soft
 * state for each member, which users can read, but not write. The host writes and reads them
 * (lib/rotation/note.h).
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

#define SL_KEY_NOTES_KEY "starling/keys"

/* Like sl_soft_set(), but only for SL_KEY_NOTES_KEY. */
int sl_key_notes_set(struct sl_engine *engine, uint64_t now_ns, const void *write, uint32_t bytes);

/* Returns a count that grows whenever any member's key note changes. Any thread. */
uint64_t sl_key_notes_seen(const struct sl_engine *engine);

__END_DECLS
