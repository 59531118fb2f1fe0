/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* All timers of an engine, and what each does. One thread. */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_timer;

/* Returns how many timers there can be; reads only the configuration. */
uint32_t sl_engine_timer_count(const struct sl_engine *e);
/* Call this once, before any timer is set. */
void sl_engine_name_timers(struct sl_engine *e);
/* Does what a due timer was set for. */
void sl_engine_fire(struct sl_engine *e, const struct sl_timer *timer);

__END_DECLS
