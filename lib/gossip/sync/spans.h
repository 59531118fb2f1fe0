/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Anti-entropy for item stores, which are compared in spans of IDs. Engine thread only. */
#include <stdint.h>

__BEGIN_DECLS

struct sl_compare;
struct sl_engine;
struct sl_input;
struct sl_exchange;
struct sl_sync;

/* The ID range of one exchange. Consecutive spans make up a region. */
struct sl_span {
    uint64_t first_id, last_id; /* the exchange's range when it began */
    uint64_t region_last_id;
    uint32_t found; /* records sent and received */
};

struct sl_spans {
    bool active;               /* some IDs are not yet assigned to an exchange */
    uint64_t next_id, last_id; /* the next unassigned range */
    uint64_t wrap_id; /* start of the range before begin_id, covered last; 0 if there is none */
    uint64_t begin_id;
    uint64_t region;          /* width of the ID range given to each parallel exchange */
    uint64_t width;           /* width of an ID range whose differences fit in one exchange */
    bool is_share_large;      /* a large share of the items differs */
    uint32_t exchanged;       /* records transferred, whether or not they were accepted */
    uint32_t empty_exchanges; /* consecutive truncated exchanges without any records */
    bool is_behind;           /* this node lacks most items, as after a join */
};

void sl_spans_start(struct sl_engine *e, struct sl_sync *sync);
void sl_spans_start_next_region(struct sl_engine *e, struct sl_sync *sync,
                                struct sl_exchange *exchange);
/* Write an exchange's first request, and shrink its range to what the request covers. */
void sl_spans_write_request(const struct sl_sync *sync, struct sl_exchange *exchange,
                            struct sl_compare *compare);
void sl_spans_handle_reply(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange,
                           const struct sl_input *input);

__END_DECLS
