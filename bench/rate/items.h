/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Soft state of the emulated members: one key with a value of 64 bytes each. One thread at a
 * time. */
#include "bench/rate/emulated_members.h"

struct sl_engine;

#define BENCH_ITEM_KEY "load"

/* Write a record of a member's value and return its bytes, 0 if there is no room. Stale: the
 * version that the node holds. Novel: one that nobody has seen. */
uint32_t bench_item_put_stale(const struct bench_members *m, uint32_t number, uint8_t *at,
                              uint32_t room_bytes);
uint32_t bench_item_put_novel(struct bench_members *m, uint32_t number, uint8_t *at,
                              uint32_t room_bytes);
/* Loads all values into an engine that does not run yet. */
void bench_items_preload(const struct bench_members *m, struct sl_engine *engine);
