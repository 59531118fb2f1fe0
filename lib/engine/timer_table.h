/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Maps the engine's timers to their handlers. Engine thread only. */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_timer;

/* Return the capacity needed for the timer heap. This depends only on the configuration. */
uint32_t sl_engine_timer_count(const struct sl_engine *e);
/* Assign each timer its kind and index. Call this once, before any timer is armed. */
void sl_engine_init_timers(struct sl_engine *e);
/* Call the handler of an expired timer. */
void sl_engine_dispatch_timer(struct sl_engine *e, const struct sl_timer *timer);

__END_DECLS
