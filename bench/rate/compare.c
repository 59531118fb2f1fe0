/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling-bench compare`: CPU time per PING for Starling and for other responders. */
#include <rte_ip.h>
#include <rte_udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "bench/rate/commands.h"
#include "bench/rate/peer.h"
#include "bench/rate/report.h"
#include "bench/rate/session.h"
#include "bench/rate/trial.h"

enum system { STARLING, BASELINE, STARLING_UDP, KERNEL, MEMBERLIST, SYSTEMS };

static const char *const names[SYSTEMS] = {"starling", "baseline", "starling_udp", "kernel_udp",
                                           "memberlist"};
static const char *const texts[SYSTEMS] = {
    "one worker over a ring", "a minimal responder over the same ring",
    "the same worker over a kernel socket (port.device = udp)",
    "a UDP socket that sends a fixed reply in batches of 32",
    "HashiCorp memberlist with default settings"};

struct row {
    double acks_per_s[BENCH_TRIALS_MAX], cpu_ns[BENCH_TRIALS_MAX];
    uint32_t trials; /* 0 if this responder was skipped */
};

struct comparison {
    struct bench_cpus cpus;
    struct bench_node *node;
    struct bench_kernel_peer *kernel;
    struct bench_memberlist_peer *memberlist; /* NULL if it is not available */
    struct bench_node_ping ping;
    struct row rows[SYSTEMS];
};

static struct {
    uint32_t members, records, trial_ms, repetitions;
    bool clear, json, no_huge;
} options = {.members = 10000, .records = 4, .trial_ms = 400, .repetitions = 5};

static const struct bench_option option_table[] = {
    {"members", BENCH_OPTION_NUMBER, &options.members, BENCH_MEMBERS_MIN, BENCH_MEMBERS_MAX, NULL,
     "members known to Starling"},
    {"records", BENCH_OPTION_NUMBER, &options.records, 0, 24, NULL, "known records in each PING"},
    {"clear", BENCH_OPTION_FLAG, &options.clear, 0, 0, NULL,
     "disable encryption in Starling and memberlist (default: AES-128-GCM)"},
    {"trial-time", BENCH_OPTION_DURATION, &options.trial_ms, 20, 60000, NULL,
     "duration of each trial"},
    {"repetitions", BENCH_OPTION_NUMBER, &options.repetitions, 1, BENCH_TRIALS_MAX, NULL,
     "number of trials per responder"},
    {"json", BENCH_OPTION_FLAG, &options.json, 0, 0, NULL, "print the result as JSON"},
    {"no-huge", BENCH_OPTION_FLAG, &options.no_huge, 0, 0, NULL, "do not use hugepages"},
    {NULL, BENCH_OPTION_FLAG, NULL, 0, 0, NULL, NULL},
};

static void record_trial(struct row *row, double acks_per_s, double cpu_ns)
{
    row->acks_per_s[row->trials] = acks_per_s;
    row->cpu_ns[row->trials++] = cpu_ns;
}

/*
 * Measure the node in poll mode. A polling core is always busy, so the CPU time per packet is the
 * inverse of the packet rate.
 */
static int measure_poll_mode_node(struct comparison *cmp)
{
    struct bench_trials trials = {2 * options.trial_ms, 1};
    struct bench_closed_loop_result closed;
    urcu_qsbr_thread_online();
    int rc = bench_trial_run(cmp->node, NULL, &trials, &closed);
    urcu_qsbr_thread_offline();
    if (rc != 0 || closed.pps[BENCH_NODE][0] <= 0 || closed.pps[BENCH_BASELINE][0] <= 0)
        return -1;
    record_trial(&cmp->rows[STARLING], closed.pps[BENCH_NODE][0], 1e9 / closed.pps[BENCH_NODE][0]);
    record_trial(&cmp->rows[BASELINE], closed.pps[BENCH_BASELINE][0],
                 1e9 / closed.pps[BENCH_BASELINE][0]);
    return 0;
}

static int report_failed_trial(enum system system)
{
    bench_progress_end();
    fprintf(stderr,
            "starling-bench: a %s trial failed; use an idle host or a longer --trial-time\n",
            names[system]);
    return -1;
}

static int measure_all_responders(struct comparison *cmp)
{
    struct bench_peer_result result;
    bench_pin_to_server_cpu(&cmp->cpus);
    if (measure_poll_mode_node(cmp) != 0)
        return report_failed_trial(STARLING);
    bench_pin_to_client_cpus(&cmp->cpus);
    bench_progress("compare: %s", names[STARLING_UDP]);
    if (bench_node_peer_run(cmp->node, &cmp->ping, cmp->cpus.cpu, options.trial_ms, &result) != 0)
        return report_failed_trial(STARLING_UDP);
    record_trial(&cmp->rows[STARLING_UDP], result.acks_per_s, result.cpu_ns_per_ack);
    bench_progress("compare: a kernel socket");
    if (bench_kernel_peer_run(cmp->kernel, options.trial_ms, &result) != 0)
        return report_failed_trial(KERNEL);
    record_trial(&cmp->rows[KERNEL], result.acks_per_s, result.cpu_ns_per_ack);
    if (cmp->memberlist == NULL)
        return 0;
    bench_progress("compare: %s", names[MEMBERLIST]);
    if (bench_memberlist_peer_run(cmp->memberlist, options.trial_ms, &result) != 0)
        return report_failed_trial(MEMBERLIST);
    record_trial(&cmp->rows[MEMBERLIST], result.acks_per_s, result.cpu_ns_per_ack);
    return 0;
}

/* Save a plaintext PING for the socket-based responders, so that all get the same input. */
static void copy_ping(struct comparison *cmp)
{
    struct bench_worker *worker = &cmp->node->workers[0];
    struct rte_mbuf *m = rte_pktmbuf_alloc(worker->pool);
    uint32_t header_bytes = bench_header_bytes(false);
    if (m == NULL)
        return;
    struct bench_frames *frames = &worker->frames, plain = *frames;
    plain.senders = NULL;
    bench_frames_generate(&plain, (uint32_t)(bench_frame_from_mbuf(frames, m) - frames->frames), m);
    const struct rte_ipv4_hdr *ip =
        rte_pktmbuf_mtod_offset(m, const struct rte_ipv4_hdr *, sizeof(struct rte_ether_hdr));
    const struct rte_udp_hdr *udp = (const struct rte_udp_hdr *)(ip + 1);
    cmp->ping.from =
        sl_endpoint_v4((const uint8_t *)&ip->src_addr, rte_be_to_cpu_16(udp->src_port));
    cmp->ping.bytes = m->data_len - header_bytes;
    memcpy(cmp->ping.frame, rte_pktmbuf_mtod_offset(m, uint8_t *, header_bytes), cmp->ping.bytes);
    rte_pktmbuf_free(m);
}

static double median_cpu_ratio(const struct comparison *cmp, enum system system)
{
    double ratios[BENCH_TRIALS_MAX];
    const struct row *row = &cmp->rows[system];
    for (uint32_t i = 0; i < row->trials; i++)
        ratios[i] = row->cpu_ns[i] / cmp->rows[STARLING].cpu_ns[i];
    return bench_summarize_trials(ratios, row->trials).median;
}

static void print_json(const struct comparison *cmp)
{
    json_t *rows = json_array(), *ratios = json_object();
    for (int i = 0; i < SYSTEMS; i++) {
        const struct row *row = &cmp->rows[i];
        struct bench_summary cpu = bench_summarize_trials(row->cpu_ns, row->trials);
        if (row->trials == 0)
            continue;
        json_array_append_new(
            rows,
            json_pack("{s:s, s:f, s:f, s:f, s:f}", "system", names[i], "acks_per_s",
                      bench_summarize_trials(row->acks_per_s, row->trials).median, "cpu_ns_per_ack",
                      cpu.median, "cpu_ns_min", cpu.min, "cpu_ns_max", cpu.max));
        if (i != STARLING)
            json_object_set_new(ratios, names[i], json_real(median_cpu_ratio(cmp, (enum system)i)));
    }
    bench_json_print(json_pack("{s:s, s:b, s:o, s:o, s:i, s:i, s:i, s:i}", "kind", "compare",
                               "sealed", (int)!options.clear, "rows", rows, "ratios", ratios,
                               "members", (int)options.members, "records_per_frame",
                               (int)options.records, "trials", (int)options.repetitions, "trial_ms",
                               (int)options.trial_ms));
}

static void print_table(const struct comparison *cmp)
{
    printf("PINGs answered%s, %u members, %u known records each; median [min .. max] of %u trials "
           "of %u ms\n\n  %-24s %11s  %26s  %8s\n",
           !options.clear ? ", encrypted with AES-128-GCM (except kernel_udp)" : "",
           options.members, options.records, options.repetitions, options.trial_ms, "", "acks/s",
           "CPU ns per ack", "ratio");
    for (int i = 0; i < SYSTEMS; i++) {
        const struct row *row = &cmp->rows[i];
        struct bench_summary cpu = bench_summarize_trials(row->cpu_ns, row->trials);
        if (row->trials > 0)
            printf("  %-24s %11.0f  %8.1f [%.1f .. %.1f]  %8.2f  %s\n", names[i],
                   bench_summarize_trials(row->acks_per_s, row->trials).median, cpu.median, cpu.min,
                   cpu.max, median_cpu_ratio(cmp, (enum system)i), texts[i]);
    }
    printf("\n  ratio: CPU time per ack relative to Starling\n  %s\n", bench_host_description());
}

static int run_all_trials(struct comparison *cmp)
{
    struct bench_worker *worker = &cmp->node->workers[0];
    urcu_qsbr_thread_online();
    int rc = bench_worker_start(worker);
    urcu_qsbr_thread_offline();
    if (rc != 0)
        return rc;
    copy_ping(cmp);
    cmp->kernel = bench_kernel_peer_start(cmp->cpus.cpu, cmp->ping.frame, cmp->ping.bytes,
                                          SL_HEADER_BYTES + SL_PROBE_BODY_BYTES);
    rc = cmp->kernel != NULL ? 0 : -1;
    for (uint32_t i = 0; rc == 0 && i < options.repetitions; i++)
        rc = measure_all_responders(cmp);
    bench_progress_end();
    bench_kernel_peer_stop(cmp->kernel);
    urcu_qsbr_thread_online();
    bench_worker_stop(worker);
    urcu_qsbr_thread_offline();
    return rc;
}

static int run_comparison(struct comparison *cmp, char **argv)
{
    const struct bench_load load = {.what = BENCH_PING_ACK,
                                    .members = options.members,
                                    .records = options.records,
                                    .in_flight = 1024,
                                    .suite = !options.clear ? SL_SUITE_AES_128_GCM : 0,
                                    .workers = 1};
    bool hugepages = !options.no_huge;
    if (bench_session_start(argv, &load, &hugepages) != 0)
        return -1;
    int rc = bench_node_create(cmp->node, &load);
    if (rc == 0)
        rc = run_all_trials(cmp);
    bench_node_destroy(cmp->node);
    bench_session_end();
    return rc;
}

static int run_compare(char **argv)
{
    struct comparison *cmp = calloc(1, sizeof(*cmp));
    if (cmp == NULL || (cmp->node = calloc(1, sizeof(*cmp->node))) == NULL)
        return 1;
    cmp->cpus = bench_cpus_select();
    cmp->memberlist = bench_memberlist_peer_start(cmp->cpus.cpu, !options.clear);
    int rc = run_comparison(cmp, argv);
    bench_memberlist_peer_stop(cmp->memberlist);
    if (rc == 0)
        (options.json ? print_json : print_table)(cmp);
    free(cmp->node);
    free(cmp);
    return rc == 0 ? 0 : 1;
}

const struct bench_command bench_compare = {
    "compare", "PINGs answered by Starling, bare DPDK, a kernel socket and memberlist",
    option_table, run_compare};
