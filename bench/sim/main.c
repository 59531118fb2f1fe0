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
#include "bench/sim/world/main_loop.h"
#include "lib/base/macros.h"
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

static void show_progress(const struct sim_world *world, uint64_t began_ms)
{
    uint64_t now_ms = sim_world_elapsed_ns(world) / SL_MILLISECOND_NS,
             all_ms = world->scenario->run_ns / SL_MILLISECOND_NS;
    uint64_t wall_ms = sim_wall_ms() - began_ms + 1;
    fprintf(stderr,
            "%" PRIu64 " of %" PRIu64 " s, %" PRIu64 ".%" PRIu64 " times real time, %" PRIu64
            " s left ",
            now_ms / 1000, all_ms / 1000, now_ms / wall_ms, now_ms * 10 / wall_ms % 10,
            now_ms == 0 ? 0 : (all_ms - now_ms) * wall_ms / now_ms / 1000);
}

static void run_with_progress(struct sim_world *world)
{
    bool terminal = isatty(STDERR_FILENO) != 0;
    uint64_t began_ms = sim_wall_ms(), due_ms = began_ms + (terminal ? SHOWN_EVERY_MS : QUIET_MS);
    for (uint64_t at_ns = 0; at_ns < world->scenario->run_ns; at_ns += STEP_NS) {
        sim_world_run(world, at_ns + STEP_NS);
        if (sim_wall_ms() < due_ms)
            continue;
        due_ms = sim_wall_ms() + (terminal ? SHOWN_EVERY_MS : LINES_MS);
        show_progress(world, began_ms);
        fputs(terminal ? "\r" : "\n", stderr);
    }
    if (terminal)
        fputs("\033[K", stderr);
}

static bool run_and_report(const struct sim_scenario *scenario, const struct request *request)
{
    static struct sim_world world;
    struct sim_capture capture;
    struct sim_cost cost;
    uint64_t began_ms = sim_wall_ms();
    sim_require_enough_memory(scenario);
    if (sim_world_create(&world, scenario,
                         request->seed.is_set ? request->seed.value : scenario->seed) != 0)
        errx(2, "%s: not enough memory for %u nodes", scenario->path, scenario->node_count);
    cost.build_ms = sim_wall_ms() - began_ms;
    if (request->capture != NULL)
        sim_capture_open(&capture, request->capture, &world, scenario->node_count - 1);
    run_with_progress(&world);
    if (request->capture != NULL)
        sim_capture_close(&capture, request->capture);
    sim_world_finish(&world);
    cost.wall_ms = sim_wall_ms() - began_ms;
    cost.resident_mb = resident_mb();
    bool ok = (request->json ? sim_report_json : sim_report_text)(&world, &cost, stdout);
    sim_world_destroy(&world);
    return ok;
}

static void parse_options(int argc, char **argv, struct request *request)
{
    const struct bench_option options[] = {
        {"seed", BENCH_OPTION_U64, &request->seed, .help = "override the scenario's seed"},
        {"json", BENCH_OPTION_FLAG, &request->json, .help = "print the result as JSON"},
        {"capture", BENCH_OPTION_TEXT, &request->capture,
         .help = "pcap file for the packets that the last node receives"},
        {.name = NULL},
    };
    *request = (struct request){.path = NULL};
    request->path = argv[bench_options_read(argc, argv, options, usage, 1)];
    if (request->path == NULL)
        errx(2, "no scenario file; see --help");
}

static int run_command(int argc, char **argv)
{
    static struct sim_scenario scenario;
    struct request request;
    char errbuf[SIM_ERRBUF_SIZE];
    parse_options(argc, argv, &request);
    if (sim_scenario_read(&scenario, request.path, errbuf, sizeof(errbuf)) != 0) {
        fprintf(stderr, "%s\n", errbuf);
        return 2;
    }
    return run_and_report(&scenario, &request) ? 0 : 1;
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
