/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/member/restart_grace.h"

/* All members share one timer, so a grace period can end up to one tick early. */
#define TICKS   20
#define TICK_NS (SL_RESTART_GRACE_NS / TICKS)

void sl_restart_grace_update(struct sl_engine *e, uint32_t slot, uint64_t word)
{
    if (sl_word_is_live(word))
        return;
    const bool starts = word == sl_restart_word(word) && e->up.is_up[slot];
    __atomic_store_n(&e->up.grace_ticks[slot], starts ? TICKS : 0, __ATOMIC_RELAXED);
    if (starts && !sl_timer_is_set(&e->up.grace_timer))
        sl_timer_set(&e->timers, &e->up.grace_timer, e->now_ns + TICK_NS);
}

void sl_restart_grace_cover_join(struct sl_engine *e)
{
    for (uint32_t slot = 0; slot < sl_view_get_store(e->view)->used_slots; slot++) {
        const uint64_t word = sl_view_slot_word(e->view, slot);
        if (slot != e->self_slot && sl_word_is_live(word))
            sl_restart_grace_update(e, slot, sl_restart_word(word));
    }
}

void sl_restart_grace_handle_timer(struct sl_engine *e)
{
    const uint32_t used_slots = sl_view_get_store(e->view)->used_slots;
    bool is_any_active = false;
    for (uint32_t slot = 0; slot < used_slots; slot++) {
        const uint8_t ticks = e->up.grace_ticks[slot];
        if (ticks == 0)
            continue;
        __atomic_store_n(&e->up.grace_ticks[slot], (uint8_t)(ticks - 1), __ATOMIC_RELAXED);
        if (ticks == 1)
            sl_engine_mark_member_dirty(e, slot);
        is_any_active |= ticks > 1;
    }
    if (is_any_active)
        sl_timer_set(&e->timers, &e->up.grace_timer, e->now_ns + TICK_NS);
}
