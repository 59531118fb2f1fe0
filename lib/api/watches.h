/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The subscribers of an engine's soft state; lib/gossip/feed/watch.h opens and closes them. */
#include <stdbool.h>
#include <stddef.h>

#include "lib/api/limits.h"

struct sl_watch;

struct sl_watches {
    struct sl_watch *all[SL_WATCHES_MAX]; /* NULL: free. The subscribers' thread stores, the
                                             engine's loads */
};

static inline bool sl_watches_are_none(const struct sl_watches *watches)
{
    for (int i = 0; i < SL_WATCHES_MAX; i++) {
        if (__atomic_load_n(&watches->all[i], __ATOMIC_RELAXED) != NULL)
            return false;
    }
    return true;
}
