/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/packet.h"

#include <rte_common.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/rate/commands.h"
#include "bench/rate/report.h"
#include "bench/rate/session.h"

#define RESULTS_MAX (BENCH_LIST_MAX * BENCH_LIST_MAX)

struct options {
    uint32_t what, suite, records, in_flight, workers, rumours, churn, strangers, neighbours;
    uint32_t trial_ms, repetitions, seconds;
    struct bench_list members, frame_sizes;
    struct bench_files files;
    bool is_beside_clear, fill, real_clock, planes, v6, offload, pairs, search, json, no_huge;
};

static struct options options = {
    .suite = SL_SUITE_AES_128_GCM,
    .records = UINT32_MAX,
    .in_flight = 1024,
    .workers = 1,
    .trial_ms = 500,
    .repetitions = 5,
    .members = {{10000}, 1},
    .frame_sizes = {{0}, 1},
};

static const struct bench_option known[] = {
    {"case", BENCH_OPTION_WORD, &options.what, 0, 0, bench_case_names, "the frames that come in"},
    {"members", BENCH_OPTION_LIST, &options.members, BENCH_MEMBERS_MIN, BENCH_MEMBERS_MAX, NULL,
     "members known to the node; one result each"},
    {"records", BENCH_OPTION_NUMBER, &options.records, 0, 200, NULL, "records per frame"},
    {"fill", BENCH_OPTION_FLAG, &options.fill, 0, 0, NULL,
     "as many records as a frame holds, instead of --records"},
    {"frame-bytes", BENCH_OPTION_LIST, &options.frame_sizes, BENCH_FRAME_MIN, BENCH_FRAME_MAX, NULL,
     "Ethernet frame with check sequence, padded; one result each"},
    {"rumours", BENCH_OPTION_NUMBER, &options.rumours, 0, BENCH_RUMOURS_MAX, NULL,
     "claims that the node adds to each ACK; ping-ack"},
    {"churn", BENCH_OPTION_NUMBER, &options.churn, 0, 100, NULL,
     "percent of the PINGs that bring news of a member; the engine takes its turns; ping-ack"},
    {"strangers", BENCH_OPTION_NUMBER, &options.strangers, 0, 100, NULL,
     "percent of the PINGs that come from outside the cluster, and that the node must refuse; the "
     "floor answers all; ping-ack"},
    {"neighbours", BENCH_OPTION_NUMBER, &options.neighbours, 0, SL_NEAR_MAX, NULL,
     "members that the node probes every 10 ms; includes --real-clock; ping-ack"},
    {"planes", BENCH_OPTION_FLAG, &options.planes, 0, 0, NULL,
     "the node has a second plane, whose idle port it polls as well"},
    {"real-clock", BENCH_OPTION_FLAG, &options.real_clock, 0, 0, NULL,
     "the node's clock runs, and its engine takes its turns; ping-ack"},
    {"workers", BENCH_OPTION_NUMBER, &options.workers, 1, 16, NULL,
     "workers, each with a CPU and a queue"},
    {"in-flight", BENCH_OPTION_NUMBER, &options.in_flight, 2 * BENCH_BURST, 4096, NULL,
     "frames waiting, per worker: the receive ring"},
    {"ipv6", BENCH_OPTION_FLAG, &options.v6, 0, 0, NULL, "use IPv6 instead of IPv4"},
    {"offload", BENCH_OPTION_FLAG, &options.offload, 0, 0, NULL, "as if a NIC did the checksums"},
    {"suite", BENCH_OPTION_WORD, &options.suite, 0, 0, bench_suite_names,
     "what frames are sealed with, by default AES-128-GCM; none: they are in the clear"},
    {"pairs", BENCH_OPTION_FLAG, &options.pairs, 0, 0, NULL,
     "the PINGs are sealed with pair keys, as when members sign; ping-ack"},
    {"trial-ms", BENCH_OPTION_NUMBER, &options.trial_ms, 20, 3600000, NULL, "a trial's time"},
    {"repetitions", BENCH_OPTION_NUMBER, &options.repetitions, 1, BENCH_TRIALS_MAX, NULL, "trials"},
    {"seconds", BENCH_OPTION_NUMBER, &options.seconds, 1, 3600, NULL,
     "time of all trials of a result, instead of --trial-ms"},
    {"search", BENCH_OPTION_FLAG, &options.search, 0, 0, NULL,
     "find the highest rates with loss 0 (NDR) and 0.1 % (PDR)"},
    BENCH_FILE_OPTIONS(options.files),
    {"json", BENCH_OPTION_FLAG, &options.json, 0, 0, NULL, "one JSON object a line and result"},
    {"no-huge", BENCH_OPTION_FLAG, &options.no_huge, 0, 0, NULL, "use no hugepages"},
    {NULL, BENCH_OPTION_FLAG, NULL, 0, 0, NULL, NULL},
};

static int make_loads(struct bench_load *loads)
{
    int count = 0;
    uint32_t in_flight = options.in_flight / BENCH_BURST * BENCH_BURST;
    for (uint32_t m = 0; m < options.members.count; m++) {
        for (uint32_t f = 0; f < options.frame_sizes.count; f++) {
            struct bench_load *load = &loads[count++];
            *load = (struct bench_load){
                .what = (enum bench_case)options.what,
                .members = options.members.values[m],
                .records = options.fill ? BENCH_RECORDS_FILL : options.records,
                .frame_bytes = options.frame_sizes.values[f],
                .in_flight = in_flight,
                .workers = options.workers,
                .rumours = options.rumours,
                .churn = options.churn,
                .strangers = options.strangers,
                .planes = options.planes,
                .neighbours = options.neighbours,
                .real_clock = options.real_clock || options.neighbours > 0,
                .v6 = options.v6,
                .offload = options.offload,
                .suite = options.suite,
                .pairs = options.pairs,
                .is_beside_clear = options.is_beside_clear,
            };
            if (bench_load_complete(load, options.fill || options.records != UINT32_MAX) != 0)
                return -1;
        }
    }
    return count;
}

static int show(const struct bench_packet_result *r)
{
    const struct bench_load *load = r->load;
    char title[160];
    if (options.json)
        bench_json_print(bench_packet_json(r));
    else
        bench_packet_print(r);
    snprintf(title, sizeof(title),
             "%s by one core, from a ring in memory: %u members, %.0f records a frame, %s%s",
             bench_case_counts[load->what], load->members, r->closed.records_per_frame,
             load->suite != 0 ? "sealed with " : "in the clear",
             load->suite != 0 ? bench_suite_names[load->suite] : "");
    const struct bench_report report = {title,         r->search,           r->floor_search,
                                        r->latency_ns, r->floor_latency_ns, BENCH_LATENCY_S};
    return bench_files_write(&options.files, &report);
}

static int measure(const struct bench_load *load)
{
    struct bench_packet_plan plan = {.trials = {options.trial_ms, options.repetitions},
                                     .search = options.search || options.files.svg != NULL};
    struct bench_packet_result result;
    if (options.seconds != 0)
        plan.trials.trial_ms = options.seconds * 1000 / options.repetitions;
    int rc = bench_packet_measure(load, &plan, &result);
    result.hugepages = !options.no_huge;
    if (rc == 0)
        rc = show(&result);
    free(result.latency_ns);
    free(result.floor_latency_ns);
    json_decref(result.search);
    json_decref(result.floor_search);
    return rc;
}

static int run(char **argv)
{
    static struct bench_load loads[RESULTS_MAX];
    int count = make_loads(loads), rc = 0;
    if (count < 0 || bench_files_check(&options.files) != 0)
        return 2;
    if ((options.files.svg != NULL || options.files.hdr != NULL) &&
        (count > 1 || options.neighbours > 0)) {
        fprintf(stderr, "starling-bench: --svg, --hdr: expected one result, and no --neighbours\n");
        return 2;
    }
    bool hugepages = !options.no_huge;
    if (bench_session_start(argv, loads, count, &hugepages) != 0)
        return 1;
    options.no_huge = !hugepages;
    for (int i = 0; rc == 0 && i < count; i++)
        rc = measure(&loads[i]);
    bench_session_end();
    return rc == 0 ? 0 : 1;
}

static int run_beside_clear(char **argv)
{
    options.is_beside_clear = true;
    if (options.suite != SL_SUITE_NONE)
        return run(argv);
    fprintf(stderr, "starling-bench: sealed --suite none: expected a suite that seals\n");
    return 2;
}

const struct bench_command bench_sealed = {
    "sealed", "what packet measures, and in turns with it the same frames in the clear", known,
    run_beside_clear};

const struct bench_command bench_packet = {
    "packet", "sealed packets that the workers' code handles, beside a bare responder", known, run};
