/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sets SL_GROUP_BLOCKER_NO_CARRIER for a group while the port of its address has no link. The
 * application can set the same blocker, so the engine gets the union of the two. Runs on worker 0.
 */
#include "dataplane/datapath/engine_loop.h"
#include "lib/host/ownership.h"

__BEGIN_DECLS

struct sl_group_carrier {
    const struct sl_port *port; /* NULL if the group has no address in the subnet of a port */
    bool lacks_link;
    bool is_blocked_by_application;
};

struct sl_group_carriers {
    uint32_t count;
    uint64_t due_ns; /* time of the next check */
    struct sl_group_carrier groups[SL_GROUPS_MAX];
};

/* Arguments of sl_group_carriers_set_blocker(). */
struct sl_group_carriers_request {
    struct sl_group_carriers *carriers;
    struct sl_owner_blocker blocker;
};

/* Check the links if that is due, and tell the engine about changes. */
void sl_group_carriers_poll(struct sl_group_carriers *carriers, struct sl_engine_loop *loop,
                            uint64_t now_ns);

/* The engine command that replaces sl_ownership_set_blocker() for the application's calls. */
int sl_group_carriers_set_blocker(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                                  uint32_t bytes);

__END_DECLS
