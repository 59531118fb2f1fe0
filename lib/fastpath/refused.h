/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The sender of a refused frame, so that an operator can find a misconfigured node. The lane's
 * thread leaves a note, and another thread takes it. While a note waits, the lane leaves no
 * other. */
#include <stdbool.h>

#include "lib/api/ip_address.h"

struct sl_refused {
    bool waits;      /* written by both threads: set by the lane's, cleared by the other */
    uint16_t key_id; /* that the frame names, if this node lacks that key; else 0 */
    struct sl_endpoint from;
};

static inline void sl_refused_note(struct sl_refused *refused, const struct sl_endpoint *from,
                                   uint16_t key_id)
{
    if (__atomic_load_n(&refused->waits, __ATOMIC_ACQUIRE))
        return;
    refused->from = *from;
    refused->key_id = key_id;
    __atomic_store_n(&refused->waits, true, __ATOMIC_RELEASE);
}

/* false: no frame was refused since the last call. */
static inline bool sl_refused_take(struct sl_refused *refused, struct sl_endpoint *from,
                                   uint16_t *key_id)
{
    if (!__atomic_load_n(&refused->waits, __ATOMIC_ACQUIRE))
        return false;
    *from = refused->from;
    *key_id = refused->key_id;
    __atomic_store_n(&refused->waits, false, __ATOMIC_RELEASE);
    return true;
}
