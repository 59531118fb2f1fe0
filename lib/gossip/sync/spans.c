/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The first exchange tries to compare the whole store. If the differences do not fit, it covers
 * only a prefix of the ID space, and the rest follows in parallel spans of that width. The cost of
 * a session is thus proportional to the differences.
 */
#include "lib/gossip/sync/sync_private.h"
#include "lib/wire/buckets.h"

/* Log2 of the initial bucket count, when comparing the whole store and one ID range (span). */
#define BUCKETS_BITS        4
#define BUCKETS_BITS_SPAN   2
/* Listing items is cheaper than comparing bucket sums if more than 1/LARGE_SHARE of them differ. */
#define LARGE_SHARE         6
/* Number of regions into which the remaining ID space is divided for parallel exchanges. */
#define REGIONS             32
/*
 * Minimum width of a parallel exchange's ID range (region), in spans. Narrower regions waste
 * requests, because the last span of each is only partly used.
 */
#define REGION_SPANS        4
/* Exchanges without progress before the session fails, in case the peer stalls deliberately. */
#define EMPTY_EXCHANGES_MAX 8
/* Round trips per exchange: enough to narrow down to 2^-32 of the ID space and transfer records. */
#define ROUND_TRIPS_MAX     12
/* Frames per round trip: enough for all records that one frame can request. */
#define RESPONSE_FRAMES_MAX 6

void sl_spans_start(struct sl_engine *e, struct sl_sync *sync)
{
    sync->spans = (struct sl_spans){.width = UINT64_MAX};
    sync->pulls[0].span.region_last_id = UINT64_MAX;
    sl_sync_start_exchange(e, sync, &sync->pulls[0], SL_EXCHANGE_SPAN, 0, UINT64_MAX);
}

/*
 * Start comparing the next span of IDs, from first_id to at most the end of the exchange's region.
 */
static void start_span_comparison(struct sl_engine *e, struct sl_sync *sync,
                                  struct sl_exchange *exchange, uint64_t first_id)
{
    uint64_t last_id = exchange->span.region_last_id;
    if (last_id - first_id > sync->spans.width)
        last_id = first_id + sync->spans.width;
    sl_sync_start_exchange(e, sync, exchange, SL_EXCHANGE_SPAN, first_id, last_id);
}

void sl_spans_start_next_region(struct sl_engine *e, struct sl_sync *sync,
                                struct sl_exchange *exchange)
{
    struct sl_spans *spans = &sync->spans;
    uint64_t first = spans->next_id, last = spans->last_id;
    if (last - first > spans->region)
        last = first + spans->region;
    spans->next_id = last + 1;
    if (last == spans->last_id) {
        spans->active = spans->wrap_id != 0;
        spans->next_id = spans->wrap_id;
        spans->last_id = spans->begin_id - 1;
        spans->wrap_id = 0;
    }
    exchange->span.region_last_id = last;
    start_span_comparison(e, sync, exchange, first);
}

void sl_spans_write_request(const struct sl_sync *sync, struct sl_exchange *exchange,
                            struct sl_compare *compare)
{
    uint64_t width = exchange->last_id - exchange->first_id;
    uint32_t depth = width == 0 ? SL_BUCKETS_DEPTH_MAX : (uint32_t)__builtin_clzll(width);
    depth += width == UINT64_MAX ? BUCKETS_BITS : BUCKETS_BITS_SPAN;
    depth = SL_MIN(depth, SL_BUCKETS_DEPTH_MAX);
    exchange->span.first_id = exchange->first_id;
    exchange->span.last_id = exchange->last_id;
    exchange->span.found = 0;
    sl_compare_buckets_build_request(compare, depth, sync->spans.is_share_large);
    exchange->last_id = compare->covered_id;
}

/*
 * Split the IDs from first_id on into regions. Start at a random ID, so that members syncing with
 * each other do not all fetch the same items first.
 */
static void split_into_regions(struct sl_engine *e, struct sl_sync *sync, uint64_t first_id)
{
    struct sl_spans *spans = &sync->spans;
    uint64_t left = UINT64_MAX - first_id;
    spans->active = true;
    spans->is_behind = sync->their_count / 2 > sl_sync_totals(e, sync)->live_count;
    spans->begin_id =
        first_id + (uint64_t)(((unsigned __int128)sl_random_next(&e->random) * left) >> 64);
    spans->next_id = spans->begin_id;
    spans->last_id = UINT64_MAX;
    spans->wrap_id = spans->begin_id == first_id ? 0 : first_id;
    spans->region = left / REGIONS;
    if (spans->region / REGION_SPANS < spans->width)
        spans->region = spans->width < left / REGION_SPANS ? REGION_SPANS * spans->width : left;
}

/*
 * Adjust the width of the next ID range (span) and the comparison method to the result of an
 * exchange.
 */
static void adapt_span_width(struct sl_engine *e, struct sl_sync *sync,
                             const struct sl_exchange *exchange)
{
    struct sl_spans *spans = &sync->spans;
    bool is_truncated = exchange->last_id != exchange->span.last_id;
    spans->exchanged += exchange->span.found;
    spans->empty_exchanges =
        is_truncated && exchange->span.found == 0 ? spans->empty_exchanges + 1 : 0;
    if (exchange->last_id + 1 == exchange->span.first_id)
        return;
    uint32_t own_count = sl_sync_totals(e, sync)->live_count;
    uint64_t all = SL_MAX(own_count, sync->their_count);
    uint64_t covered = exchange->last_id - exchange->span.first_id;
    uint64_t items = all * (covered >> 32) >> 32;
    spans->is_share_large = (uint64_t)exchange->span.found * LARGE_SHARE > items;
    if (is_truncated)
        spans->width = covered;
    else if (spans->width <= UINT64_MAX / 2)
        spans->width += spans->width / 8;
}

static bool has_buckets(const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_buckets buckets;
    return sl_buckets_next_record(&cursor, &buckets);
}

/* Send one frame in response to the peer's reply. Return false if there is no buffer. */
static bool send_response_frame(struct sl_engine *e, struct sl_sync *sync,
                                struct sl_exchange *exchange, const struct sl_input *input,
                                struct sl_compare *compare)
{
    struct sl_buffer buffer;
    uint32_t length = sl_sync_alloc_request(e, sync, exchange, &buffer, false);
    if (length == 0)
        return false;
    *compare = sl_sync_init_compare(e, sync, exchange, buffer.bytes, length);
    sl_compare_buckets_build_reply(compare, input->records, input->records_bytes);
    length += compare->length_bytes;
    sl_sync_send_follow_up(e, sync, exchange, &buffer, length, compare->request_bytes != 0);
    sl_budget_charge_repair(e, length);
    sync->records_sent += compare->written;
    exchange->span.found += compare->written;
    sync->failed |= compare->is_truncated;
    return true;
}

/*
 * Compare the peer's bucket sums with the local store, and respond for those that differ. Return
 * true if another reply is expected.
 */
static bool continue_exchange(struct sl_engine *e, struct sl_sync *sync,
                              struct sl_exchange *exchange, const struct sl_input *input)
{
    struct sl_compare compare;
    uint64_t last_id = exchange->last_id;
    for (uint32_t i = 0; i < RESPONSE_FRAMES_MAX; i++) {
        if (!send_response_frame(e, sync, exchange, input, &compare)) {
            sync->failed = true;
            break;
        }
        exchange->last_id = compare.covered_id;
        if (compare.request_bytes != 0)
            return true;
        if (exchange->last_id == last_id)
            return false;
        exchange->first_id = exchange->last_id + 1;
        exchange->last_id = last_id;
    }
    exchange->last_id = exchange->first_id - 1;
    return false;
}

void sl_spans_handle_reply(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange,
                           const struct sl_input *input)
{
    if (input->body.sync.last_id < exchange->last_id)
        exchange->last_id = input->body.sync.last_id;
    exchange->span.found += input->record_count;
    if (exchange->round_trips++ == 0 && sync->spans.width == UINT64_MAX &&
        exchange->last_id != UINT64_MAX) {
        exchange->span.region_last_id = exchange->last_id;
        sync->spans.width = exchange->last_id;
        split_into_regions(e, sync, exchange->last_id + 1);
    }
    if (has_buckets(input) && continue_exchange(e, sync, exchange, input)) {
        if (exchange->round_trips < ROUND_TRIPS_MAX) {
            sl_timer_set(&e->timers, &exchange->timer, e->now_ns + sl_sync_timeout_ns(e, sync));
            return;
        }
        sync->failed = true;
    }
    adapt_span_width(e, sync, exchange);
    sync->failed |= sync->spans.empty_exchanges > EMPTY_EXCHANGES_MAX;
    if (exchange->last_id == exchange->span.region_last_id ||
        sync->spans.empty_exchanges > EMPTY_EXCHANGES_MAX)
        sl_sync_release_exchange(e, exchange);
    else
        start_span_comparison(e, sync, exchange, exchange->last_id + 1);
}
