/* SPDX-License-Identifier: BSD-3-Clause */
#include <rte_lcore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "bench/rate/paced.h"
#include "bench/rate/packet.h"
#include "bench/rate/progress.h"
#include "bench/rate/report.h"

/* Percentiles are medians over slices. A slice is short, so most contain no foreign interrupt. */
#define LATENCY_SLICES 25 /* slices each for node and floor, in turn */
#define LATENCY_MS     (uint32_t)(BENCH_LATENCY_S * 1000 / LATENCY_SLICES)

#define SEARCH_MS 50 /* one trial of a search: 500,000 frames at 10 Mpps */

struct side {
    bench_responder_fn respond;
    struct sl_histogram *all, *slice;
    double pps; /* offered: half of its own rate */
    double p50[LATENCY_SLICES], p99[LATENCY_SLICES];
};

static void take_slice(struct bench_worker *worker, struct side *side, int slice,
                       struct bench_packet_result *r)
{
    sl_histogram_reset(side->slice);
    struct bench_paced paced =
        bench_paced_run(worker, side->respond, side->pps, LATENCY_MS, side->slice);
    r->disturbed += paced.disturbed;
    side->p50[slice] = (double)sl_histogram_percentile(side->slice, 50);
    side->p99[slice] = (double)sl_histogram_percentile(side->slice, 99);
    sl_histogram_merge(side->all, side->slice);
}

/* One worker's share of a side's rate. */
static double pps_of(const struct bench_packet_result *r, enum bench_side side)
{
    return bench_spread_of(r->closed.pps[side], r->closed.trials).median / r->load->workers;
}

static void take_latency(struct bench_worker *worker, struct bench_packet_result *r)
{
    struct sl_histogram *slice = bench_histogram_create();
    r->latency_pps = pps_of(r, BENCH_NODE) / 2;
    struct side sides[] = {{.respond = bench_floor,
                            .all = r->floor_latency_ns,
                            .slice = slice,
                            .pps = pps_of(r, BENCH_FLOOR) / 2},
                           {.respond = bench_responder_node(r->load),
                            .all = r->latency_ns,
                            .slice = slice,
                            .pps = r->latency_pps}};
    for (int i = 0; i < LATENCY_SLICES; i++) {
        bench_progress("%s: latency at %.2f Mpps, %d of %d", bench_case_names[r->load->what],
                       r->latency_pps / 1e6, i + 1, LATENCY_SLICES);
        for (int side = 0; side < 2; side++)
            take_slice(worker, &sides[side], i, r);
    }
    r->floor_p50_ns = bench_spread_of(sides[0].p50, LATENCY_SLICES).median;
    r->floor_p99_ns = bench_spread_of(sides[0].p99, LATENCY_SLICES).median;
    r->p50_ns = bench_spread_of(sides[1].p50, LATENCY_SLICES).median;
    r->p99_ns = bench_spread_of(sides[1].p99, LATENCY_SLICES).median;
    free(slice);
}

struct searched {
    struct bench_worker *worker;
    bench_responder_fn respond;
};

static double loss_at(void *context, double pps)
{
    const struct searched *s = context;
    struct bench_paced r = bench_paced_run(s->worker, s->respond, pps, SEARCH_MS, NULL);
    return (double)r.lost / (double)r.offered;
}

static void search(struct bench_worker *worker, struct bench_packet_result *r)
{
    struct searched node = {worker, bench_responder_node(r->load)}, floor = {worker, bench_floor};
    r->search = bench_search(loss_at, &node, pps_of(r, BENCH_NODE));
    r->floor_search = bench_search(loss_at, &floor, pps_of(r, BENCH_FLOOR));
    bench_search_add_latency(r->search, r->latency_ns, pps_of(r, BENCH_NODE) / 2);
    bench_search_add_latency(r->floor_search, r->floor_latency_ns, pps_of(r, BENCH_FLOOR) / 2);
}

static int measure_on(struct bench_node *node, struct bench_node *clear,
                      const struct bench_packet_plan *plan, struct bench_packet_result *r)
{
    if (bench_worker_take(&node->workers[0]) != 0 ||
        (clear != NULL && bench_worker_take(&clear->workers[0]) != 0))
        return -1;
    int rc = bench_trial_run(node, clear, &plan->trials, &r->closed);
    if (rc == 0)
        take_latency(&node->workers[0], r);
    if (rc == 0 && plan->search)
        search(&node->workers[0], r);
    bench_progress_end();
    for (unsigned w = 0; w < node->load.workers; w++) {
        bench_worker_leave(&node->workers[w]);
        if (clear != NULL)
            bench_worker_leave(&clear->workers[w]);
    }
    return rc;
}

int bench_packet_measure(const struct bench_load *load, const struct bench_packet_plan *plan,
                         struct bench_packet_result *r)
{
    static struct bench_node node, clear; /* larger than a stack should hold */
    struct bench_load in_clear = *load;
    in_clear.suite = SL_SUITE_NONE;
    in_clear.pairs = false;
    *r = (struct bench_packet_result){.load = load,
                                      .trials = &plan->trials,
                                      .latency_ns = bench_histogram_create(),
                                      .floor_latency_ns = bench_histogram_create()};
    bench_progress("making a node of %u members", load->members);
    int rc = bench_node_create(&node, load);
    if (rc == 0 && load->is_beside_clear)
        rc = bench_node_create(&clear, &in_clear);
    if (rc == 0) {
        r->bytes_per_member = node.bytes_per_member;
        urcu_qsbr_thread_online();
        rc = measure_on(&node, load->is_beside_clear ? &clear : NULL, plan, r);
        urcu_qsbr_thread_offline();
    }
    bench_node_destroy(&clear);
    bench_node_destroy(&node);
    return rc;
}
