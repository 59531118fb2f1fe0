/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A BFD session that came up or went down, as an event for the log, clients and hooks. */
#include "dataplane/datapath/engine_host.h"
#include "lib/modules/bfd/session.h"

/* member: the neighbour's cold record, if the session follows a member; else NULL, and id 0. The
 * engine's core. */
void sl_bfd_notify(struct sl_engine_host *host, const struct sl_bfd_turn *turn, uint64_t id,
                   const struct sl_cold *member);
