/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Gives the engine the groups of the options, at startup and in a reload. Control thread only. */
#include "dataplane/daemon/reload.h"
#include "dataplane/modules/lease/owner_mgr.h"

__BEGIN_DECLS

/* Complete the groups before the workers start. Return 0, or log the error and return -errno. */
int sl_regroup_start(struct sl_owner_mgr *mgr);

/* Apply the groups of reload->fresh, add the outcome to reload->result, and then call `done`. */
void sl_regroup_reload(struct sl_owner_mgr *mgr, struct sl_reload *reload,
                       void (*done)(struct sl_reload *reload));

/* Repeat a change that the engine has postponed. Call it periodically. */
void sl_regroup_poll(void);

__END_DECLS
