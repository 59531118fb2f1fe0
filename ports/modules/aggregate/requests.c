/* SPDX-License-Identifier: BSD-3-Clause */
/* The requests `sample` and `aggregate` of the control socket. */
#include <errno.h>
#include <string.h>

#include "lib/api/macros.h"
#include "lib/modules/aggregate/aggregate.h"
#include "lib/wire/identity.h"
#include "ports/management/control/call.h"
#include "ports/management/control/key_text.h"

/* Decode the key into a string. Return false unless it is text and short enough to aggregate. */
static bool parse_key(const struct sl_call *call, char key[SL_KEY_BYTES_MAX])
{
    const int bytes = sl_key_from_text(sl_json_get_text(call->arguments, "key"), key);
    if (bytes < 0 || bytes > SL_AGGREGATE_KEY_BYTES_MAX)
        return false;
    key[bytes] = '\0';
    return sl_name_is_valid(key, (size_t)bytes);
}

/* Makes the members exchange samples of a key for a minute. */
static int handle_sample(struct sl_call *call)
{
    char key[SL_KEY_BYTES_MAX];
    if (!parse_key(call, key))
        return -EILSEQ;
    return sl_call_submit(call,
                          call->is_admin ? sl_aggregate_request : sl_aggregate_request_unprivileged,
                          key, strlen(key));
}

static json_t *aggregate_to_json(const struct sl_aggregate *a)
{
    json_t *percentiles = json_array();
    for (size_t i = 0; a->count != 0 && i < SL_COUNT_OF(a->percentiles); i++)
        json_array_append_new(percentiles, json_integer(a->percentiles[i]));
    return json_pack("{s:i, s:i, s:f, s:f, s:f, s:f, s:f, s:f, s:f, s:o}", "members",
                     (int)a->member_count, "samples", (int)a->sample_count, "count", a->count,
                     "count_error", a->count_error, "sum", a->sum, "sum_error", a->sum_error,
                     "mean", a->mean, "mean_error", a->mean_error, "rank_error", a->rank_error,
                     "percentiles", percentiles);
}

static int handle_aggregate(struct sl_call *call)
{
    char key[SL_KEY_BYTES_MAX];
    const char *zone = sl_json_get_text(call->arguments, "zone");
    struct sl_aggregate found = {0};
    if (!parse_key(call, key) || strlen(zone) > SL_ZONE_BYTES_MAX)
        return -EILSEQ;
    const int error =
        SL_NODE_MODULE(call->node, aggregate)->read(call->node->context, key, zone, &found);
    return error != 0 ? error : sl_call_set_result(call, aggregate_to_json(&found));
}

const struct sl_request sl_aggregate_requests[] = {
    {"sample", .run = handle_sample}, {"aggregate", .run = handle_aggregate}, {.name = NULL}};
