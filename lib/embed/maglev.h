/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Maglev hashing (Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load Balancer",
 * NSDI 2016, section 3.4): members take turns in choosing places of a table, each by an order of
 * its own. All get the same number of places, give or take one. When a member goes, nearly all
 * other places keep their member. Pure.
 */
#include <stdint.h>

#define SL_MAGLEV 65537 /* a prime, so that each member's steps reach all places */

/* A member's position in its order of places. */
struct sl_place_order {
    uint32_t next, step;
};

/* Fills in the number of a member for each place. ids: in the same order on all nodes. orders:
 * memory for `count`, 1..SL_MAGLEV - 1. */
void sl_maglev_fill(uint16_t places[SL_MAGLEV], const uint64_t *ids, struct sl_place_order *orders,
                    uint32_t count);
