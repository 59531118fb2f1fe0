/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Work on many items, done a few per step: expiry, items of owners that changed, floors. One
 * thread. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_owned;

/* The sweep's timer fired: does a step, and sets the timer again. */
void sl_sweep_fire(struct sl_engine *e, struct sl_owned *o);

__END_DECLS
