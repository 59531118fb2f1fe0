/* SPDX-License-Identifier: BSD-3-Clause */
#include <rte_cycles.h>
#include <stdio.h>

#include "bench/rate/packet.h"
#include "bench/rate/report.h"

static double percentile(const struct sl_histogram *h, double p)
{
    return (double)sl_histogram_percentile(h, p);
}

static json_t *json_spread(const double *values, uint32_t count, double unit)
{
    struct bench_spread s = bench_spread_of(values, count);
    return json_pack("{s:f, s:f, s:f}", "median", s.median / unit, "min", s.least / unit, "max",
                     s.most / unit);
}

static json_t *json_percentiles(const struct sl_histogram *h, double p50_ns, double p99_ns)
{
    return json_pack("{s:f, s:f, s:f, s:f}", "p50", p50_ns, "p99", p99_ns, "p99.9",
                     percentile(h, 99.9), "p99.99", percentile(h, 99.99));
}

static void add_load(json_t *object, const struct bench_packet_result *r)
{
    const struct bench_load *load = r->load;
    json_object_update_new(
        object,
        json_pack("{s:s, s:i, s:i, s:i, s:i, s:s, s:b, s:i, s:i, s:i, s:b, s:s}", "counts",
                  bench_case_counts[load->what], "members", (int)load->members, "frame_bytes",
                  (int)load->frame_bytes, "in_flight", (int)load->in_flight, "workers",
                  (int)load->workers, "ip", load->v6 ? "ipv6" : "ipv4", "offload",
                  (int)load->offload, "trial_ms", (int)r->trials->trial_ms, "trials",
                  (int)r->closed.trials, "bytes_per_member", (int)r->bytes_per_member, "hugepages",
                  (int)r->hugepages, "suite", bench_suite_names[load->suite]));
    json_object_set_new(object, "pairs", json_boolean(load->pairs));
}

static void add_reasons(json_t *object, const struct bench_closed *c)
{
    json_t *reasons = json_object();
    for (unsigned reason = 0; reason < SL_DROP_COUNT; reason++)
        if (c->reasons[reason] > 0)
            json_object_set_new(reasons, sl_drop_name((enum sl_drop)reason),
                                json_integer((json_int_t)c->reasons[reason]));
    json_object_set_new(object, "drop_reasons", reasons);
}

static void add_latency(json_t *object, const struct bench_packet_result *r)
{
    json_object_set_new(object, "latency_ns",
                        json_percentiles(r->latency_ns, r->p50_ns, r->p99_ns));
    json_object_set_new(object, "floor_latency_ns",
                        json_percentiles(r->floor_latency_ns, r->floor_p50_ns, r->floor_p99_ns));
    json_object_set_new(object, "latency_ratio",
                        json_pack("{s:f, s:f}", "p50", r->p50_ns / r->floor_p50_ns, "p99",
                                  r->p99_ns / r->floor_p99_ns));
    json_object_set_new(object, "latency_at_mpps", json_real(r->latency_pps / 1e6));
    json_object_set_new(object, "disturbed_bursts", json_integer((json_int_t)r->disturbed));
}

json_t *bench_packet_json(const struct bench_packet_result *r)
{
    const struct bench_closed *c = &r->closed;
    struct bench_spread pps = bench_spread_of(c->pps[BENCH_NODE], c->trials);
    struct bench_spread bare = bench_spread_of(c->pps[BENCH_FLOOR], c->trials);
    double hz = (double)rte_get_tsc_hz() * r->load->workers;
    json_t *object = json_pack(
        "{s:s, s:s, s:f, s:f, s:f, s:f, s:f, s:f, s:f, s:I}", "kind", "packet", "case",
        bench_case_names[r->load->what], "mpps", pps.median / 1e6, "floor_mpps", bare.median / 1e6,
        "ratio_to_floor", bench_spread_of(c->ratio[BENCH_FLOOR], c->trials).median,
        "cycles_per_packet", pps.median > 0 ? hz / pps.median : 0, "floor_cycles_per_packet",
        bare.median > 0 ? hz / bare.median : 0, "records_per_frame", c->records_per_frame,
        "mrecords_per_s", c->records_per_frame * pps.median / 1e6, "drops", (json_int_t)c->drops);
    json_object_set_new(object, "usual_share", json_real(c->usual));
    json_object_set_new(object, "mpps_trials", json_spread(c->pps[BENCH_NODE], c->trials, 1e6));
    json_object_set_new(object, "floor_mpps_trials",
                        json_spread(c->pps[BENCH_FLOOR], c->trials, 1e6));
    json_object_set_new(object, "ratio_trials", json_spread(c->ratio[BENCH_FLOOR], c->trials, 1));
    add_reasons(object, c);
    add_load(object, r);
    add_latency(object, r);
    if (r->load->is_beside_clear)
        json_object_update_new(
            object, json_pack("{s:f, s:f}", "clear_mpps",
                              bench_spread_of(c->pps[BENCH_CLEAR], c->trials).median / 1e6,
                              "time_over_clear",
                              1 / bench_spread_of(c->ratio[BENCH_CLEAR], c->trials).median));
    if (r->search != NULL)
        json_object_update_new(
            object, json_pack("{s:O, s:O}", "search", r->search, "floor_search", r->floor_search));
    return object;
}

/* `ratios` are starling's rates divided by this row's; NULL in starling's own row. */
static void print_row(const char *what, const double *pps, const double *ratios, uint32_t count,
                      double hz)
{
    struct bench_spread s = bench_spread_of(pps, count);
    char range[48], ratio[16] = "";
    snprintf(range, sizeof(range), "[%.2f .. %.2f]", s.least / 1e6, s.most / 1e6);
    if (ratios != NULL)
        snprintf(ratio, sizeof(ratio), "%.3f", bench_spread_of(ratios, count).median);
    printf("  %-16s %8.1f %9.2f  %-20s %s\n", what, hz / s.median, s.median / 1e6, range, ratio);
}

static void print_rates(const struct bench_packet_result *r)
{
    const struct bench_closed *c = &r->closed;
    double hz = (double)rte_get_tsc_hz() * r->load->workers;
    printf("  %s; medians of %u trials of %u ms; ratio: starling's rate divided by the row's\n\n",
           bench_case_counts[r->load->what], c->trials, r->trials->trial_ms);
    printf("  %-16s %8s %9s  %-20s %s\n", "", "cycles", "Mpps", "[least .. most]", "ratio");
    print_row("starling", c->pps[BENCH_NODE], NULL, c->trials, hz);
    print_row("floor", c->pps[BENCH_FLOOR], c->ratio[BENCH_FLOOR], c->trials, hz);
    if (r->load->is_beside_clear) {
        print_row("in the clear", c->pps[BENCH_CLEAR], c->ratio[BENCH_CLEAR], c->trials, hz);
        printf("\n  a sealed frame takes %.2f times as long as a clear one",
               1 / bench_spread_of(c->ratio[BENCH_CLEAR], c->trials).median);
    }
    putchar('\n');
}

static void print_latency(const char *what, double p50_ns, double p99_ns,
                          const struct sl_histogram *h)
{
    printf("  %-10s %8.0f %8.0f %8.0f %8.0f\n", what, p50_ns, p99_ns, percentile(h, 99.9),
           percentile(h, 99.99));
}

static void print_circumstances(const struct bench_load *load)
{
    if (load->suite != 0)
        printf("sealed with %s, ", bench_suite_names[load->suite]);
    else
        printf("in the clear, ");
    if (load->pairs)
        printf("for the node alone, ");
}

void bench_packet_print(const struct bench_packet_result *r)
{
    const struct bench_closed *c = &r->closed;
    const struct bench_load *load = r->load;
    printf("%s: %u members, %.1f records a frame, ", bench_case_names[load->what], load->members,
           c->records_per_frame);
    if (load->frame_bytes != 0)
        printf("frames of %s%u bytes, ", load->records == BENCH_RECORDS_FILL ? "up to " : "",
               load->frame_bytes);
    print_circumstances(load);
    printf("IPv%c, %u in flight, %u worker%s%s%s\n", load->v6 ? '6' : '4', load->in_flight,
           load->workers, load->workers > 1 ? "s" : "",
           load->offload ? ", checksums offloaded" : "", r->hugepages ? "" : ", no hugepages");
    print_rates(r);
    if (c->records_per_frame > 0)
        printf("  records: %.2f M/s\n",
               c->records_per_frame * bench_spread_of(c->pps[BENCH_NODE], c->trials).median / 1e6);
    if (c->usual > 0)
        printf("  answered by the fast path: %.1f %% of the PINGs\n", 100 * c->usual);
    printf("  from due to answered, each at half of its rate, ns: p50, p99, p99.9, p99.99\n");
    print_latency("starling", r->p50_ns, r->p99_ns, r->latency_ns);
    print_latency("floor", r->floor_p50_ns, r->floor_p99_ns, r->floor_latency_ns);
    if (r->disturbed > 0)
        printf("  the kernel gave the CPU away during %llu bursts; each counts as long as the "
               "one before\n",
               (unsigned long long)r->disturbed);
    if (r->search != NULL) {
        bench_search_print("starling", r->search);
        bench_search_print("floor", r->floor_search);
    }
    printf("  drops: %llu%s\n", (unsigned long long)c->drops,
           c->drops > 0 ? "; the rates may be too high: a frame whose news was dropped counts too"
                        : "");
}
