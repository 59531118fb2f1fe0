/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/embed/maglev.h"

#include <string.h>

#include "lib/base/mix.h"

#define FREE UINT16_MAX

static uint32_t step_on(struct sl_place_order *order)
{
    const uint32_t at = order->next;
    order->next = at + order->step < SL_MAGLEV ? at + order->step : at + order->step - SL_MAGLEV;
    return at;
}

void sl_maglev_fill(uint16_t places[SL_MAGLEV], const uint64_t *ids, struct sl_place_order *orders,
                    uint32_t count)
{
    memset(places, 0xff, SL_MAGLEV * sizeof(places[0]));
    for (uint32_t i = 0; i < count; i++) {
        orders[i].next = (uint32_t)(sl_mix(ids[i], 1) % SL_MAGLEV);
        orders[i].step = (uint32_t)(sl_mix(ids[i], 2) % (SL_MAGLEV - 1) + 1);
    }
    for (uint32_t taken = 0, i = 0; taken < SL_MAGLEV; taken++, i = i + 1 < count ? i + 1 : 0) {
        uint32_t at = step_on(&orders[i]);
        while (places[at] != FREE)
            at = step_on(&orders[i]);
        places[at] = (uint16_t)i;
    }
}
