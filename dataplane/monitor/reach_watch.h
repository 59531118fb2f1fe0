/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects that other members cannot reach this node on their own, because it is behind address
 * translation or a firewall: they answer its probes, but none of their probes arrives, and they
 * accuse it again and again. Control thread.
 */
#include <stdint.h>

#include "dataplane/monitor/alarms.h"
#include "lib/api/node_access.h"

__BEGIN_DECLS

/* The alarm begins after this many answered probes and refuted accusations without a probe from a
 * member. This is no coincidence, because members probe as often as this node does. */
#define SL_REACH_WATCH_ANSWERS     16
#define SL_REACH_WATCH_ACCUSATIONS 2

struct sl_reach_watch {
    uint64_t pings;                /* members' probes answered until the last look */
    uint64_t answers, accusations; /* when `pings` grew last */
};

/* Call it once a second. self: this node's record. */
void sl_reach_watch_look(struct sl_reach_watch *watch, struct sl_alarms *alarms,
                         const struct sl_node_stats *stats, const struct sl_member_info *self);

__END_DECLS
