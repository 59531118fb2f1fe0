/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Definition of struct sl_view, private to this directory and its tests. */
#include "lib/store/view/key_log.h"
#include "lib/store/view/view.h"

__BEGIN_DECLS

struct sl_view {
    struct sl_store store; /* first: sl_view_get_store() relies on it */
    struct sl_view_summary summary __attribute__((aligned(SL_CACHE_LINE)));

    /* Written by the engine and read by any thread. */
    uint64_t *validated; /* bitmap by slot: validated in at least one plane */
    /* Per-plane bitmaps. With a single plane, [0] aliases `validated` and [1] is NULL. */
    uint64_t *validated_in[SL_PLANES];
    uint64_t *removed;           /* bitmap by slot; updated before the state word becomes LEFT */
    sl_cold_find_fn shared_cold; /* constant; NULL if the store has its own cold records */
    void *shared_cold_host;
    struct sl_key_log key_log;
    uint64_t *outdated; /* bitmap by slot (outdated.h); meaningless for ALIVE members */
    uint16_t *rtts;     /* by slot (rtt.h) */
};

__END_DECLS
