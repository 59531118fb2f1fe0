/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Measures a proposal: first nothing happens, then members stand still and go on, then some crash
 * one after the other. A small cluster has few members to lose, so it is played several times.
 */
#include <err.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench/sim/plan.h"

#define MS ((uint64_t)1000000)
#define S  ((uint64_t)1000000000)

/* More members take minutes. The trial of a larger cluster has that cluster's number of pauses and
 * crashes, because these decide what each member receives; only the news takes longer to spread. */
#define MEMBERS_MOST 1000
#define PAUSED_MOST  100 /* most members that are paused at once */

#define QUIET_FROM_NS  (1 * S)
#define QUIET_NS       (3 * S)
#define PAUSES         3   /* times that members stand still */
#define CRASHES        100 /* crashes in all runs, so that a 99th percentile is one of them */
#define RUNS_MOST      30  /* for a tiny cluster, whose 99th percentile is then its slowest death */
#define CRASH_EVERY_NS (200 * MS)
/* Time after the last crash. The run ends sooner when all members know of all crashes. */
#define TAIL_NS        (60 * S)

/* The schedule of a run. */
struct phases {
    uint64_t pauses_ns, pause_every_ns; /* pause_every_ns 0: no pauses */
    uint64_t crashes_ns, end_ns;
    uint32_t crashes, paused;
};

static uint32_t bounded(uint32_t value, uint32_t least, uint32_t most)
{
    return value < least ? least : value > most ? most : value;
}

static struct phases plan_phases(const struct sim_demand *d, uint32_t members)
{
    struct phases p = {.pauses_ns = QUIET_FROM_NS + QUIET_NS};
    if (d->pause_ns != 0)
        p.pause_every_ns = 2 * d->pause_ns + 500 * MS;
    p.crashes_ns = p.pauses_ns + PAUSES * p.pause_every_ns;
    p.paused = bounded(d->members / 100, 1, PAUSED_MOST);
    p.crashes = bounded(members / 10, 1, CRASHES);
    p.end_ns = p.crashes_ns + p.crashes * CRASH_EVERY_NS + TAIL_NS + 4 * d->pause_ns;
    return p;
}

static void write_cluster(const struct sim_demand *d, uint32_t members, FILE *out)
{
    uint64_t rtt_us = d->rtt_ns / 1000, near_us = rtt_us < 1000 ? rtt_us : 1000;
    if (d->zones == 1)
        fprintf(out, "nodes %" PRIu32 "\n", members);
    for (uint32_t i = 0; i < d->zones && d->zones > 1; i++)
        fprintf(out, "zone z%" PRIu32 " %" PRIu32 "\n", i + 1,
                members / d->zones + (i < members % d->zones));
    fprintf(out, "rtt %" PRIu64 "us jitter %" PRIu64 "us\n", rtt_us, rtt_us / 10);
    for (uint32_t i = 1; i <= d->zones && d->zones > 1; i++)
        fprintf(out, "rtt z%" PRIu32 " z%" PRIu32 " %" PRIu64 "us jitter %" PRIu64 "us\n", i, i,
                near_us, near_us / 10);
    fprintf(out, "loss %" PRIu32 ".%04" PRIu32 "%%\n", d->loss_millionths / 10000,
            d->loss_millionths % 10000);
}

/* max_pause only decides which deaths are false; times that follow from it are knobs, too. */
static void write_knobs(const struct sim_demand *d, const struct sim_proposal *p, FILE *out)
{
    fprintf(out, "profile %s\nset table_load_percent 85\nset max_pause %" PRIu64 "us\n", p->profile,
            d->pause_ns / 1000);
    for (uint32_t i = 0; i < p->knob_count; i++) {
        if (strcmp(p->knobs[i].key, "max_pause") != 0 &&
            strcmp(p->knobs[i].key, "max_members") != 0)
            fprintf(out, "set %s %s\n", p->knobs[i].key, p->knobs[i].value);
    }
}

static void write_events(const struct sim_demand *d, const struct phases *at, FILE *out)
{
    fprintf(out, "start formed\nrun %" PRIu64 "us\n", at->end_ns / 1000);
    if (at->pause_every_ns != 0)
        fprintf(out,
                "at %" PRIu64 "us every %" PRIu64 "us until %" PRIu64 "us pause %" PRIu32
                " nodes for %" PRIu64 "us\n",
                at->pauses_ns / 1000, at->pause_every_ns / 1000, at->crashes_ns / 1000 - 1,
                at->paused, d->pause_ns / 1000);
    fprintf(out, "at %" PRIu64 "us every %" PRIu64 "us until %" PRIu64 "us crash 1 nodes\n",
            at->crashes_ns / 1000, CRASH_EVERY_NS / 1000,
            (at->crashes_ns + at->crashes * CRASH_EVERY_NS) / 1000 - 1);
}

static void read_scenario(const struct sim_demand *d, const struct sim_proposal *p,
                          uint32_t members, const struct phases *at, struct sim_scenario *s)
{
    char *text = NULL, why[SIM_WHY_BYTES];
    size_t length;
    FILE *out = open_memstream(&text, &length);
    if (out == NULL)
        errx(1, "out of memory for a scenario");
    write_cluster(d, members, out);
    write_knobs(d, p, out);
    write_events(d, at, out);
    fclose(out);
    if (sim_scenario_parse(s, "plan", text, why, sizeof(why)) != 0)
        errx(2, "%s", why);
    free(text);
}

/* Whether nothing more can be learned from the run. */
static bool all_know(const struct sim_world *w, uint32_t crashes)
{
    const struct sim_pick all = {.kind = SIM_PICK_ALL};
    uint32_t count;
    uint64_t *after_ns = sim_news_latencies(w, SIM_NEWS_CRASH, &all, SIM_MILLION, &count);
    bool know = count == crashes;
    for (uint32_t i = 0; i < count; i++)
        know &= after_ns[i] != SIM_NEVER;
    free(after_ns);
    return know;
}

struct sums {
    struct sim_times detect, all_know;
    struct sim_curve_pool pool;
    uint64_t quiet_bytes; /* of all members and runs */
};

static void add_times(const struct sim_world *w, uint32_t millionths, struct sim_times *times)
{
    const struct sim_pick all = {.kind = SIM_PICK_ALL};
    uint32_t count;
    uint64_t *after_ns = sim_news_latencies(w, SIM_NEWS_CRASH, &all, millionths, &count);
    for (uint32_t i = 0; i < count; i++)
        sim_times_add(times, after_ns[i]);
    free(after_ns);
}

static void note(struct sim_world *w, struct sums *sums, struct sim_trial *t)
{
    const uint64_t *values = w->metrics.values;
    sim_world_finish(w);
    add_times(w, 990000, &sums->detect);
    add_times(w, SIM_MILLION, &sums->all_know);
    sim_curve_collect(w, SIM_CURVE_DEATHS, &sums->pool);
    t->false_deaths += values[SIM_METRIC_false_declared];
    if (values[SIM_METRIC_bytes_per_node_1s] > t->busiest_bytes)
        t->busiest_bytes = values[SIM_METRIC_bytes_per_node_1s];
}

static void show_progress(const struct sim_proposal *p, uint64_t done, uint64_t all)
{
    if (isatty(STDERR_FILENO))
        fprintf(stderr, "\r\033[Kplaying %s: %" PRIu64 " %%", p->name, 100 * done / all);
}

static void play(const struct sim_scenario *s, const struct phases *at, uint32_t run, uint32_t runs,
                 struct sums *sums, struct sim_proposal *p)
{
    static struct sim_world w;
    if (sim_world_create(&w, s, run + 1) != 0)
        errx(1, "not enough memory for %" PRIu32 " members", s->node_count);
    sim_world_run(&w, QUIET_FROM_NS);
    uint64_t before_bytes = w.bytes, last_ns = at->crashes_ns + at->crashes * CRASH_EVERY_NS;
    sim_world_run(&w, QUIET_FROM_NS + QUIET_NS);
    sums->quiet_bytes += w.bytes - before_bytes;
    for (uint64_t now_ns = QUIET_FROM_NS + QUIET_NS; now_ns < at->end_ns; now_ns += S) {
        uint64_t played_ns = now_ns < last_ns ? now_ns : last_ns;
        show_progress(p, run * last_ns + played_ns, runs * last_ns);
        sim_world_run(&w, now_ns);
        if (now_ns >= last_ns && all_know(&w, at->crashes))
            break;
    }
    note(&w, sums, &p->trial);
    sim_world_destroy(&w);
}

/* In a larger cluster the last members learn news about one gossip round later for each doubling;
 * the median is delayed by less. */
static uint64_t carried_over(const struct sim_demand *d, const struct sim_scenario *s,
                             uint64_t took_ns)
{
    const struct sl_config *c = &s->options.config;
    for (uint64_t members = s->node_count; members < d->members && took_ns != SIM_NEVER;
         members *= 2)
        took_ns += c->gossip_interval_ns + d->rtt_ns / 2;
    return took_ns;
}

void sim_trial_run(const struct sim_demand *d, struct sim_proposal *p)
{
    static struct sim_scenario scenario;
    struct sums sums = {.quiet_bytes = 0};
    struct sim_trial *t = &p->trial;
    t->members = d->members < MEMBERS_MOST ? d->members : MEMBERS_MOST;
    t->events_of = d->members < 100 * PAUSED_MOST ? d->members : 100 * PAUSED_MOST;
    struct phases at = plan_phases(d, t->members);
    uint32_t runs = bounded(CRASHES / at.crashes, 1, RUNS_MOST);
    read_scenario(d, p, t->members, &at, &scenario);
    for (uint32_t run = 0; run < runs; run++)
        play(&scenario, &at, run, runs, &sums, p);
    t->deaths = sums.detect.count;
    t->detect_p50_ns = sim_times_percentile(&sums.detect, 50);
    t->detect_p99_ns = sim_times_percentile(&sums.detect, 99);
    t->all_know_ns = sim_times_percentile(&sums.all_know, 100);
    t->quiet_bytes = sums.quiet_bytes * S / QUIET_NS / t->members / runs;
    t->detect_p50_ns = carried_over(d, &scenario, t->detect_p50_ns);
    t->detect_p99_ns = carried_over(d, &scenario, t->detect_p99_ns);
    t->all_know_ns = carried_over(d, &scenario, t->all_know_ns);
    sim_curve_draw(&sums.pool, &t->curve);
    sim_times_destroy(&sums.detect);
    sim_times_destroy(&sums.all_know);
    sim_curve_pool_destroy(&sums.pool);
}
