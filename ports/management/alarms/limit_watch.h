/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Alarms for limits that are nearly reached, or have caused refusals. Runs on the control thread.
 */
#include "lib/base/macros.h"
#include "lib/host/config.h"
#include "ports/management/alarms/alarms.h"

__BEGIN_DECLS

/* How long a refusal stays visible. */
#define SL_REFUSAL_NS (30 * SL_SECOND_NS)

/* The recent refusals at one limit. Initially zero. */
struct sl_refusal_watch {
    uint64_t count;    /* at the previous poll */
    uint64_t until_ns; /* when the latest one is no longer recent */
    uint32_t polls;    /* polls that found new ones, since there were last no recent ones */
};

/* Process a counter of refusals, and return watch->polls. */
uint32_t sl_refusal_watch_poll(struct sl_refusal_watch *watch, uint64_t count, uint64_t now_ns);

/* Return true if so much of a quota is used that a burst or a merge may not fit. */
bool sl_limit_is_near(struct sl_limit_usage usage);

struct sl_limit_watch {
    const struct sl_config *config;
    struct sl_refusal_watch refusals[SL_LIMIT_COUNT];
};

/* Update the alarms `limit-near` and `limit-reached`. Call this once per second. */
void sl_limit_watch_poll(struct sl_limit_watch *watch, struct sl_alarms *alarms,
                         const struct sl_node_info *info, const struct sl_node_stats *stats);

__END_DECLS
