/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/soft/key_note_changes.h"

#include <errno.h>

#include "lib/api/key_notes.h"
#include "lib/owned/owned_state.h"
#include "lib/soft/soft.h"

bool sl_key_notes_is_key(const char *key, uint32_t key_bytes)
{
    return key_bytes == sizeof(SL_KEY_NOTES_KEY) - 1 &&
           memcmp(key, SL_KEY_NOTES_KEY, key_bytes) == 0;
}

/* A thread that sees the count also sees the value. */
void sl_key_notes_count(struct sl_engine *e)
{
    __atomic_store_n(&e->stats.key_notes, e->stats.key_notes + 1, __ATOMIC_RELEASE);
}

uint64_t sl_key_notes_seen(const struct sl_engine *e)
{
    return __atomic_load_n(&e->stats.key_notes, __ATOMIC_ACQUIRE);
}

int sl_key_notes_set(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_soft_write *write = arguments;
    const uint32_t head = offsetof(struct sl_soft_write, bytes);
    if (bytes < head || bytes < head + write->key_bytes + (uint32_t)write->value_bytes ||
        write->type != SL_VALUE_BYTES)
        return -EINVAL;
    return sl_key_notes_is_key(write->bytes, write->key_bytes) ? sl_soft_write(e, now_ns, write)
                                                               : -EPERM;
}
