/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The range walk syncs the stores range by range, for large differences. One thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_pull;
struct sl_sync;

void sl_walk_begin(struct sl_engine *e, struct sl_sync *sync);
void sl_walk_go_on(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull);
void sl_walk_answer(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull,
                    const struct sl_input *input);

__END_DECLS
