/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/member/member_state.h"

void sl_settle_fire(struct sl_engine *e)
{
    struct sl_settle *s = &e->member->settle;
    uint64_t part_ns = e->config.spread_ns / SL_SETTLE_PARTS + 1;
    uint64_t number = e->now_ns / part_ns;
    for (uint64_t i = 1; i <= number - s->part_number && i <= SL_SETTLE_PARTS; i++) {
        uint32_t *part = &s->parts[(s->part_number + i) % SL_SETTLE_PARTS];
        s->sum -= *part;
        *part = 0;
    }
    s->part_number = number;
    sl_engine_set_unsettled(e, s->sum);
    if (s->sum > 0)
        sl_timer_set(&e->timers, &s->timer, (number + 1) * part_ns);
}

void sl_settle_note(struct sl_engine *e)
{
    struct sl_settle *s = &e->member->settle;
    uint64_t part_ns = e->config.spread_ns / SL_SETTLE_PARTS + 1;
    if (e->now_ns - s->part_number * part_ns >= part_ns)
        sl_settle_fire(e);
    s->parts[s->part_number % SL_SETTLE_PARTS]++;
    s->changed_ns = e->now_ns;
    s->changes++;
    s->awaiting_agreement = true;
    sl_engine_set_unsettled(e, ++s->sum);
    if (s->sum == 1)
        sl_timer_set(&e->timers, &s->timer, (s->part_number + 1) * part_ns);
}
