/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Maglev hashing (Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load Balancer",
 * NSDI 2016, section 3.4): members take turns in choosing places of a table, each by an order of
 * its own. All get the same number of places, give or take one. When a member goes, nearly all
 * other places keep their member. Pure.
 */
#include <stdbool.h>
#include <stdint.h>

#define SL_MAGLEV_FREE UINT32_MAX

/* A member's position in its order of places. */
struct sl_place_order {
    uint32_t next, step;
};

/* How far a table is filled; all zero at first. */
struct sl_maglev {
    uint32_t taken; /* places that have a member */
    uint32_t turn;  /* the member that chooses next */
};

/* A table size must be prime, so that every member's permutation covers all slots. */
bool sl_maglev_is_valid_size(uint32_t size);

struct sl_place_order sl_maglev_order(uint64_t id, uint32_t size);

/* Continues to fill in the number of a member for each place, and stops after about `looks` looks
 * at places. All places are SL_MAGLEV_FREE at first. orders: of `count` members, at least 1,
 * in the same order on all nodes. true: the table is full. */
bool sl_maglev_fill(struct sl_maglev *progress, uint32_t *places, uint32_t size,
                    struct sl_place_order *orders, uint32_t count, int32_t looks);
