/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sessions about other state than members go through the store in spans of ids. One thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_compare;
struct sl_engine;
struct sl_input;
struct sl_pull;
struct sl_sync;

/* What an exchange compares: a part of a region, which it goes through step by step. */
struct sl_span {
    uint64_t first_id, last_id; /* the exchange's range when it began */
    uint64_t region_last_id;
    uint32_t found; /* records sent and received */
};

struct sl_spans {
    bool active;               /* some ids are left that no exchange covers yet */
    uint64_t next_id, last_id; /* the ids that come next */
    uint64_t then_id;          /* after those, the ids from here to just before begin_id; 0: none */
    uint64_t begin_id;
    uint64_t region;     /* width of a region */
    uint64_t width;      /* width of a span whose differences fit one exchange */
    bool is_share_large; /* a large share of the items differs */
    uint32_t exchanged;  /* records that were news to one side, whether it took them or not */
    uint32_t fruitless;  /* exchanges in a row that stopped early and brought nothing */
    bool is_behind;      /* this node lacks most items, as after a join */
};

void sl_spans_begin(struct sl_engine *e, struct sl_sync *sync);
void sl_spans_go_on(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull);
/* Writes the question of an exchange that begins, and notes how far it goes. */
void sl_spans_ask(const struct sl_sync *sync, struct sl_pull *pull, struct sl_compare *compare);
void sl_spans_answer(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull,
                     const struct sl_input *input);

__END_DECLS
