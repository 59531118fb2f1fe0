/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/libstarling/maglev.h"

#include "lib/base/mix.h"

/*
 * Work budget charged for assigning a slot, where skipping an occupied slot costs 1. Assigning
 * costs more because it causes a branch misprediction.
 */
#define ASSIGN_COST 6

bool sl_maglev_is_valid_size(uint32_t size)
{
    for (uint32_t divisor = 2; divisor <= size / divisor; divisor++) {
        if (size % divisor == 0)
            return false;
    }
    return size >= 2;
}

struct sl_maglev_permutation sl_maglev_make_permutation(uint64_t id, uint32_t size)
{
    return (struct sl_maglev_permutation){.next = (uint32_t)(sl_hash_mix(id, 1) % size),
                                          .step = (uint32_t)(sl_hash_mix(id, 2) % (size - 1) + 1)};
}

bool sl_maglev_fill(struct sl_maglev *m, uint32_t *slots, uint32_t size,
                    struct sl_maglev_permutation *orders, uint32_t count, int32_t budget)
{
    while (m->filled < size && budget > 0) {
        struct sl_maglev_permutation *order = &orders[m->next_member];
        uint32_t at = order->next;
        for (; slots[at] != SL_MAGLEV_FREE && budget > 0; budget--)
            at = at + order->step < size ? at + order->step : at + order->step - size;
        order->next = at;
        if (slots[at] != SL_MAGLEV_FREE)
            break;
        slots[at] = m->next_member;
        m->filled++;
        m->next_member = m->next_member + 1 < count ? m->next_member + 1 : 0;
        budget -= ASSIGN_COST;
    }
    return m->filled == size;
}
