/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/responders.h"

#include <stddef.h>

void sl_responders_note(struct sl_responders *a, uint64_t id, const struct sl_endpoint *endpoint)
{
    for (uint32_t i = 0; i < a->count; i++) {
        if (a->all[i].id == id) {
            a->all[i].endpoint = *endpoint;
            return;
        }
    }
    a->all[a->next] = (struct sl_responder){id, *endpoint};
    a->next = (a->next + 1) % SL_RESPONDERS_MAX;
    if (a->count < SL_RESPONDERS_MAX)
        a->count++;
}

const struct sl_responder *sl_responders_pick(const struct sl_responders *a,
                                              struct sl_random *random)
{
    return a->count == 0 ? NULL : &a->all[sl_random_below(random, a->count)];
}
