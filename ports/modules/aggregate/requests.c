/* SPDX-License-Identifier: BSD-3-Clause */
/* The request `aggregate` of the control socket. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/modules/aggregate/aggregate.h"
#include "ports/management/control/call.h"
#include "ports/management/control/key_text.h"

static int parse_arguments(const struct sl_call *call, struct sl_aggregate *aggregate)
{
    memset(aggregate, 0, sizeof(*aggregate));
    const char *zone = sl_json_get_text(call->arguments, "zone");
    const int bytes = sl_key_from_text(sl_json_get_text(call->arguments, "key"), aggregate->key);
    if (bytes < 0 || strlen(zone) > SL_ZONE_BYTES_MAX)
        return -EILSEQ;
    aggregate->key_bytes = (uint8_t)bytes;
    strcpy(aggregate->zone, zone);
    return 0;
}

/*
 * Return byte `index` of the value, with the sign bit flipped so that negative values sort first.
 */
static uint8_t radix_digit(int64_t value, uint32_t index)
{
    return (uint8_t)(((uint64_t)value ^ 1ull << 63) >> 8 * index);
}

/*
 * LSD radix sort, because qsort() would block the control thread for tens of milliseconds in the
 * largest clusters. `values` must have space for twice `count`.
 */
static void sort_values(int64_t *values, uint32_t count)
{
    for (uint32_t index = 0; index < sizeof(*values); index++) {
        const int64_t *from = index % 2 == 0 ? values : values + count;
        int64_t *to = index % 2 == 0 ? values + count : values;
        uint32_t offsets[UINT8_MAX + 2] = {0};
        for (uint32_t i = 0; i < count; i++)
            offsets[radix_digit(from[i], index) + 1]++;
        for (uint32_t digit = 0; digit < UINT8_MAX; digit++)
            offsets[digit + 1] += offsets[digit];
        for (uint32_t i = 0; i < count; i++)
            to[offsets[radix_digit(from[i], index)]++] = from[i];
    }
}

/* Sort the values, and return the percentiles 0 to 100 by the nearest-rank method. */
static json_t *percentiles_to_json(int64_t *values, uint32_t count)
{
    json_t *percentiles = json_array();
    sort_values(values, count);
    for (uint64_t percent = 0; count > 0 && percent <= 100; percent++) {
        const uint64_t rank = percent == 0 ? 1 : (percent * count + 99) / 100;
        json_array_append_new(percentiles, json_integer(values[rank - 1]));
    }
    return percentiles;
}

static json_t *aggregate_to_json(struct sl_aggregate *aggregate)
{
    const uint32_t count = aggregate->value_count;
    __int128 sum = 0;
    for (uint32_t i = 0; i < count; i++)
        sum += aggregate->values[i];
    const bool sum_fits = sum >= INT64_MIN && sum <= INT64_MAX;
    return json_pack("{s:i, s:i, s:i, s:o, s:f, s:o}", "members", (int)aggregate->member_count,
                     "count", (int)count, "non_integer", (int)aggregate->non_integer_count, "sum",
                     sum_fits ? json_integer((int64_t)sum) : json_real((double)sum), "mean",
                     count > 0 ? (double)sum / count : 0.0, "percentiles",
                     percentiles_to_json(aggregate->values, count));
}

/* Scan one page per invocation, and keep the values in call->memory until the last one. */
static int handle_aggregate(struct sl_call *call)
{
    struct sl_aggregate *aggregate = call->memory;
    const size_t count = call->is_first ? 0 : aggregate->value_count;
    const size_t capacity = 2 * (count + SL_AGGREGATE_PAGE_MEMBERS); /* see sort_values() */
    aggregate = realloc(aggregate, sizeof(*aggregate) + capacity * sizeof(aggregate->values[0]));
    if (aggregate == NULL)
        return -ENOMEM;
    call->memory = aggregate;
    int status = call->is_first ? parse_arguments(call, aggregate) : 0;
    if (status == 0)
        status = SL_NODE_MODULE(call->node, aggregate)->scan_page(call->node->context, aggregate);
    if (status != 0)
        return status < 0 ? status : SL_CALL_MORE;
    return sl_call_set_result(call, aggregate_to_json(aggregate));
}

const struct sl_request sl_aggregate_requests[] = {
    {"aggregate", .run = handle_aggregate, .fields = "key zone"}, {.name = NULL}};
