/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The view's struct, for view.c and tests. */
#include "lib/store/view/key_log.h"
#include "lib/store/view/view.h"

__BEGIN_DECLS

struct sl_view {
    struct sl_store store; /* first: sl_view_store() relies on it */
    struct sl_view_summary summary __attribute__((aligned(SL_CACHE_LINE)));

    /* read by all, written by the engine as members come and change */
    uint64_t *validated; /* a bit per slot: its member is validated */
    /* A bit per slot: its member is validated in that plane. With one plane: `validated`, and NULL.
     */
    uint64_t *validated_in[SL_PLANES];
    uint64_t *removed; /* a bit per slot, written as its member becomes LEFT, before the word */
    sl_cold_find_fn shared_cold; /* constant; NULL: the store keeps cold records */
    void *shared_cold_host;
    struct sl_key_log key_log;
};

__END_DECLS
