/* SPDX-License-Identifier: BSD-3-Clause */
/* The request `neighbors` of the control socket. */
#include <stdlib.h>
#include <string.h>

#include "lib/modules/fastprobe/fast_neighbors.h"
#include "ports/management/control/call.h"

static json_t *neighbor_to_json(const struct sl_node_neighbor *one)
{
    const struct sl_fastprobe_stats *stats = &one->figures;
    const bool is_measured = stats->round_trip_ns != 0;
    return json_pack("{s:o, s:o, s:s, s:I, s:o, s:o, s:I, s:I}", "name",
                     sl_json_from_text(one->name), "id", sl_json_from_id(stats->id), "state",
                     sl_fastprobe_state_name((enum sl_fastprobe_state)stats->state), "interval_ns",
                     (json_int_t)one->interval_ns, "rtt_ns",
                     is_measured ? json_integer((json_int_t)stats->round_trip_ns) : json_null(),
                     "baseline_rtt_ns",
                     is_measured ? json_integer((json_int_t)stats->usual_ns) : json_null(),
                     "loss_ppm", (json_int_t)stats->lost_ppm, "flaps", (json_int_t)stats->flaps);
}

static int compare_by_name(const void *one, const void *other)
{
    const struct sl_node_neighbor *a = one, *b = other;
    return strcmp(a->name, b->name);
}

static int handle_neighbors(struct sl_call *call)
{
    struct sl_node_neighbor all[SL_FASTPROBE_MAX] = {0};
    const int count = SL_NODE_MODULE(call->node, fastprobe)->neighbors(call->node->context, all);
    if (count < 0)
        return count;
    qsort(all, (size_t)count, sizeof(all[0]), compare_by_name);
    for (int i = 0; i < count; i++)
        sl_call_send_item(call, neighbor_to_json(&all[i]));
    return 0;
}

const struct sl_request sl_fastprobe_requests[] = {{"neighbors", .run = handle_neighbors},
                                                   {.name = NULL}};
