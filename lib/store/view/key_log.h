/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The members that were added, or whose public key changed, most recently. The view's writer
 * appends to the log, and any thread may follow it to refresh what it has derived from a key.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_KEY_LOG_SIZE 64

struct sl_view;

struct sl_key_log {
    uint32_t count; /* entries ever appended; published with release order */
    uint32_t slots[SL_KEY_LOG_SIZE];
};

/**
 * Read the entry at @p cursor, which starts at 0, and advance the cursor.
 *
 * A reader that falls more than SL_KEY_LOG_SIZE entries behind misses the oldest ones.
 *
 * @return
 *   The member's slot, or SL_SLOT_NONE if there is no new entry.
 */
uint32_t sl_view_next_key_change(const struct sl_view *view, uint32_t *cursor);

__END_DECLS
