/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The table of key-value subscribers, managed by lib/gossip/feed/watch.h. */
#include <stdbool.h>
#include <stddef.h>

#include "lib/api/limits.h"

struct sl_watch;

struct sl_watches {
    /* Free entries are NULL. Written by the subscribers' thread and read by the engine. */
    struct sl_watch *all[SL_WATCHES_MAX];
};

static inline bool sl_watches_is_empty(const struct sl_watches *watches)
{
    for (int i = 0; i < SL_WATCHES_MAX; i++) {
        if (__atomic_load_n(&watches->all[i], __ATOMIC_RELAXED) != NULL)
            return false;
    }
    return true;
}
