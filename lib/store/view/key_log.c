/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/key_log.h"

#include "lib/store/view/view_private.h"

uint32_t sl_view_next_key_change(const struct sl_view *view, uint32_t *cursor)
{
    const uint32_t count = __atomic_load_n(&view->key_log.count, __ATOMIC_ACQUIRE);
    if (*cursor == count)
        return SL_SLOT_NONE;
    if (count - *cursor > SL_KEY_LOG_SIZE)
        *cursor = count - SL_KEY_LOG_SIZE;
    return __atomic_load_n(&view->key_log.slots[(*cursor)++ % SL_KEY_LOG_SIZE], __ATOMIC_RELAXED);
}
