/* SPDX-License-Identifier: BSD-3-Clause */
/* starling-sim: command dispatch and the `run` command. */
#include <err.h>
#include <inttypes.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "bench/command_line.h"
#include "bench/output.h"
#include "bench/sim/base/wall_clock.h"
#include "bench/sim/node/footprint.h"
#include "bench/sim/report/plot.h"
#include "bench/sim/report/report.h"
#include "bench/sim/swarm/swarm.h"
#include "lib/api/macros.h"
#include "lib/base/version.h"
#include "ports/os/process.h"

static const char usage[] =
    "usage: starling-sim run FILE [--seed N] [--json] [--capture FILE]\n"
    "       starling-sim swarm --help\n"
    "       starling-sim plot --help\n"
    "       starling-sim --version\n"
    "\n"
    "  run        runs the scenario; exits with 0 if every expectation and invariant held, 1 if\n"
    "             one did not, 2 for a bad scenario or wrong usage\n";

#define STEP_NS        SL_SECOND_NS
#define SHOWN_EVERY_MS 500

struct request {
    const char *path, *capture;
    struct bench_u64 seed;
    bool json;
};

static uint64_t resident_mb(void)
{
    struct rusage used;
    getrusage(RUSAGE_SELF, &used);
    return (uint64_t)used.ru_maxrss / 1024;
}

/* If stderr is not a terminal, print progress after QUIET_MS and then every LINES_MS. */
#define QUIET_MS 2000
#define LINES_MS 10000

static void show_progress(const struct sim_world *w, uint64_t began_ms)
{
    uint64_t now_ms = sim_world_elapsed_ns(w) / 1000000, all_ms = w->scenario->run_ns / 1000000;
    uint64_t wall_ms = sim_wall_ms() - began_ms + 1;
    fprintf(stderr,
            "%" PRIu64 " of %" PRIu64 " s, %" PRIu64 ".%" PRIu64 " times real time, %" PRIu64
            " s left ",
            now_ms / 1000, all_ms / 1000, now_ms / wall_ms, now_ms * 10 / wall_ms % 10,
            now_ms == 0 ? 0 : (all_ms - now_ms) * wall_ms / now_ms / 1000);
}

static void run_with_progress(struct sim_world *w)
{
    bool terminal = isatty(STDERR_FILENO) != 0;
    uint64_t began_ms = sim_wall_ms(), due_ms = began_ms + (terminal ? SHOWN_EVERY_MS : QUIET_MS);
    for (uint64_t at_ns = 0; at_ns < w->scenario->run_ns; at_ns += STEP_NS) {
        sim_world_run(w, at_ns + STEP_NS);
        if (sim_wall_ms() < due_ms)
            continue;
        due_ms = sim_wall_ms() + (terminal ? SHOWN_EVERY_MS : LINES_MS);
        show_progress(w, began_ms);
        fputs(terminal ? "\r" : "\n", stderr);
    }
    if (terminal)
        fputs("\033[K", stderr);
}

static bool run_and_report(const struct sim_scenario *s, const struct request *r)
{
    static struct sim_world w;
    struct sim_capture capture;
    struct sim_cost cost;
    uint64_t began_ms = sim_wall_ms();
    sim_require_enough_memory(s);
    if (sim_world_create(&w, s, r->seed.is_set ? r->seed.value : s->seed) != 0)
        errx(2, "%s: not enough memory for %u nodes", s->path, s->node_count);
    cost.build_ms = sim_wall_ms() - began_ms;
    if (r->capture != NULL)
        sim_capture_open(&capture, r->capture, &w, s->node_count - 1);
    run_with_progress(&w);
    if (r->capture != NULL)
        sim_capture_close(&capture, r->capture);
    sim_world_finish(&w);
    cost.wall_ms = sim_wall_ms() - began_ms;
    cost.resident_mb = resident_mb();
    bool good = (r->json ? sim_report_json : sim_report_text)(&w, &cost, stdout);
    sim_world_destroy(&w);
    return good;
}

static void parse_options(int argc, char **argv, struct request *r)
{
    const struct bench_option options[] = {
        {"seed", BENCH_OPTION_U64, &r->seed, .help = "override the scenario's seed"},
        {"json", BENCH_OPTION_FLAG, &r->json, .help = "print the result as JSON"},
        {"capture", BENCH_OPTION_TEXT, &r->capture,
         .help = "pcap file for the packets that the last node receives"},
        {.name = NULL},
    };
    *r = (struct request){.path = NULL};
    r->path = argv[bench_options_read(argc, argv, options, usage, 1)];
    if (r->path == NULL)
        errx(2, "no scenario file; see --help");
}

static int run_command(int argc, char **argv)
{
    static struct sim_scenario scenario;
    struct request r;
    char errbuf[SIM_ERRBUF_SIZE];
    parse_options(argc, argv, &r);
    if (sim_scenario_read(&scenario, r.path, errbuf, sizeof(errbuf)) != 0) {
        fprintf(stderr, "%s\n", errbuf);
        return 2;
    }
    return run_and_report(&scenario, &r) ? 0 : 1;
}

int main(int argc, char **argv)
{
    const char *command = argc > 1 ? argv[1] : "";
    sl_process_ensure_stdio();
    bench_check_stdout_at_exit();
    if (strcmp(command, "run") == 0)
        return run_command(argc - 1, argv + 1);
    if (strcmp(command, "plot") == 0)
        return sim_plot_main(argc - 1, argv + 1);
    if (strcmp(command, "swarm") == 0)
        return sim_swarm_main(argc - 1, argv + 1, argv[0]);
    if (strcmp(command, "--help") == 0 || strcmp(command, "-h") == 0)
        return run_command(argc, argv); /* the help text of `run` covers all commands */
    if (strcmp(command, "--version") == 0 || strcmp(command, "-V") == 0) {
        printf("starling-sim %s\n", sl_build_version);
        return 0;
    }
    if (argc > 1)
        errx(2, "unknown command '%s', expected run, plot or swarm; see `starling-sim --help`",
             command);
    fputs(usage, stderr);
    return 2;
}
