/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Samples the source of dropped frames, so that an operator can find a misconfigured node. This is
 * a single-entry mailbox: the worker fills it only if the reader has emptied it.
 */

#include "lib/base/ip_address.h"

struct sl_drop_sample {
    bool is_full;    /* set by the worker and cleared by the reader */
    uint16_t key_id; /* the frame's key ID if that key is unknown, or else 0 */
    struct sl_endpoint from;
};

static inline void sl_drop_sample_record(struct sl_drop_sample *refused,
                                         const struct sl_endpoint *from, uint16_t key_id)
{
    if (__atomic_load_n(&refused->is_full, __ATOMIC_ACQUIRE))
        return;
    refused->from = *from;
    refused->key_id = key_id;
    __atomic_store_n(&refused->is_full, true, __ATOMIC_RELEASE);
}

/* Consume the sample. Return false if no frame was dropped since the last call. */
static inline bool sl_drop_sample_consume(struct sl_drop_sample *refused, struct sl_endpoint *from,
                                          uint16_t *key_id)
{
    if (!__atomic_load_n(&refused->is_full, __ATOMIC_ACQUIRE))
        return false;
    *from = refused->from;
    *key_id = refused->key_id;
    __atomic_store_n(&refused->is_full, false, __ATOMIC_RELEASE);
    return true;
}
