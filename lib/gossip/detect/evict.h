/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Makes room in a full table: probes members that never answered, and forgets them if they are
 * silent. One thread. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_probe;

/* Probes one such member, because a claim has found no room. */
void sl_evict_silent(struct sl_engine *e);
/* A reconnect probe got no answer. */
void sl_room_silent(struct sl_engine *e, const struct sl_probe *p);

__END_DECLS
