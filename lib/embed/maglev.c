/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/embed/maglev.h"

#include "lib/base/mix.h"

/* Taking a place costs about as much time as this many looks, because it is hard to predict. */
#define TAKE_LOOKS 6

struct sl_place_order sl_maglev_order(uint64_t id)
{
    return (struct sl_place_order){.next = (uint32_t)(sl_mix(id, 1) % SL_MAGLEV),
                                   .step = (uint32_t)(sl_mix(id, 2) % (SL_MAGLEV - 1) + 1)};
}

bool sl_maglev_fill(struct sl_maglev *m, uint16_t places[SL_MAGLEV], struct sl_place_order *orders,
                    uint32_t count, int32_t looks)
{
    while (m->taken < SL_MAGLEV && looks > 0) {
        struct sl_place_order *order = &orders[m->turn];
        uint32_t at = order->next;
        for (; places[at] != SL_MAGLEV_FREE && looks > 0; looks--)
            at = at + order->step < SL_MAGLEV ? at + order->step : at + order->step - SL_MAGLEV;
        order->next = at;
        if (places[at] != SL_MAGLEV_FREE)
            break;
        places[at] = (uint16_t)m->turn;
        m->taken++;
        m->turn = m->turn + 1 < count ? m->turn + 1 : 0;
        looks -= TAKE_LOOKS;
    }
    return m->taken == SL_MAGLEV;
}
