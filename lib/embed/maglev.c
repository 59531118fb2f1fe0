/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/embed/maglev.h"

#include "lib/base/mix.h"

/* Taking a place costs about as much time as this many looks, because it is hard to predict. */
#define TAKE_LOOKS 6

bool sl_maglev_is_valid_size(uint32_t size)
{
    for (uint32_t divisor = 2; divisor <= size / divisor; divisor++) {
        if (size % divisor == 0)
            return false;
    }
    return size >= 2;
}

struct sl_place_order sl_maglev_order(uint64_t id, uint32_t size)
{
    return (struct sl_place_order){.next = (uint32_t)(sl_mix(id, 1) % size),
                                   .step = (uint32_t)(sl_mix(id, 2) % (size - 1) + 1)};
}

bool sl_maglev_fill(struct sl_maglev *m, uint32_t *places, uint32_t size,
                    struct sl_place_order *orders, uint32_t count, int32_t looks)
{
    while (m->taken < size && looks > 0) {
        struct sl_place_order *order = &orders[m->turn];
        uint32_t at = order->next;
        for (; places[at] != SL_MAGLEV_FREE && looks > 0; looks--)
            at = at + order->step < size ? at + order->step : at + order->step - size;
        order->next = at;
        if (places[at] != SL_MAGLEV_FREE)
            break;
        places[at] = m->turn;
        m->taken++;
        m->turn = m->turn + 1 < count ? m->turn + 1 : 0;
        looks -= TAKE_LOOKS;
    }
    return m->taken == size;
}
