/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/report/plot.h"

#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/command_line.h"
#include "bench/sim/node/footprint.h"
#include "bench/sim/report/results.h"
#include "bench/sim/world/main_loop.h"
#include "lib/base/macros.h"

/* ---- gnuplot scripts and data files ---- */

#define SECOND 1e9

/* Colors that people with most kinds of color blindness can distinguish, also in print. */
static const char *const colors[] = {"#1f5f8b", "#c8553d", "#7d5ba6", "#588157"};

static FILE *create_file(const char *dir, const char *name)
{
    char path[PATH_MAX];
    int length = snprintf(path, sizeof(path), "%s/%s", dir, name);
    FILE *file = length > 0 && (size_t)length < sizeof(path) ? fopen(path, "w") : NULL;
    if (file == NULL)
        err(1, "%s/%s", dir, name);
    return file;
}

static void close_or_exit(FILE *file, const char *name)
{
    bool failed = ferror(file) != 0;
    if (fclose(file) != 0 || failed)
        err(1, "%s", name);
}

/*
 * Write a single-quoted gnuplot string. The only character to escape is the quote, which is
 * doubled.
 */
static void write_quoted(FILE *out, const char *text)
{
    fputc('\'', out);
    for (; *text != '\0'; text++) {
        fputc(*text, out);
        if (*text == '\'')
            fputc('\'', out);
    }
    fputc('\'', out);
}

static const char *base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? path : slash + 1;
}

static void write_title(const struct sim_world *world, const char *what, char *out,
                        size_t out_bytes)
{
    const struct sim_scenario *scenario = world->scenario;
    snprintf(out, out_bytes, "%s   (%.200s: %u nodes, seed %" PRIu64 ")", what,
             base_name(scenario->path), scenario->node_count, world->seed);
}

static FILE *open_script(const char *dir, const char *svg, const char *title)
{
    FILE *out = create_file(dir, SIM_PLOT_SCRIPT);
    fprintf(out, "set terminal svg noenhanced size 820,480 font 'Helvetica,14' "
                 "background '#ffffff'\nset output ");
    write_quoted(out, svg);
    fprintf(out, "\nset title ");
    write_quoted(out, title);
    fprintf(out, " textcolor '#222222' \n"
                 "set border 3 linecolor '#888888'\nset tics nomirror textcolor '#444444'\n"
                 "set grid xtics ytics linecolor '#e4e4e4' linetype 1\nset samples 2\n"
                 "set key above left horizontal noautotitle Left reverse samplen 2.5\n"
                 "set rmargin 4\n");
    return out;
}

/* ---- convergence plot ---- */

struct line {
    const struct sim_curve *curve;
    enum sim_curve_kind kind;
};

/*
 * Return when the curve reaches 99.9% of its maximum, so that outliers do not stretch the x axis.
 */
static double plot_range_s(const struct sim_curve *curve)
{
    uint64_t max = 0;
    uint32_t i = 0;
    for (uint32_t j = 0; j < curve->count; j++)
        max = SL_MAX(curve->points[j].millionths, max);
    while (i + 1 < curve->count && (uint64_t)curve->points[i].millionths * 1000 < max * 999)
        i++;
    return (double)curve->points[i].after_ns / SECOND;
}

static void write_curve(const struct sim_curve *curve, double until_s, FILE *data)
{
    double height = 0, at_s = 0;
    fprintf(data, "0 0\n");
    for (uint32_t i = 0; i < curve->count; i++) {
        at_s = (double)curve->points[i].after_ns / SECOND;
        if (i == 0 && at_s > 0)
            fprintf(data, "%.6f 0\n", at_s);
        height = curve->points[i].millionths / 10000.0;
        fprintf(data, "%.6f %.4f\n", at_s, height);
    }
    if (at_s < until_s)
        fprintf(data, "%.6f %.4f\n", until_s, height);
}

static void write_curves_script(const struct line *lines, uint32_t count, const char *title,
                                const char *dir, const char *svg)
{
    double until_s = 0;
    for (uint32_t i = 0; i < count; i++)
        until_s = fmax(until_s, plot_range_s(lines[i].curve));
    until_s = until_s * 1.15 + 0.01;
    FILE *out = open_script(dir, svg, title);
    fprintf(out,
            "set xlabel 'time since the event (s)'\n"
            "set ylabel 'share (%%)'\n"
            "set xrange [0:%.6f]\n"
            "set yrange [0:103]\n"
            "set ytics 20\n"
            "plot",
            until_s);
    for (uint32_t i = 0; i < count; i++) {
        char name[32];
        snprintf(name, sizeof(name), "curve-%u.data", i);
        FILE *data = create_file(dir, name);
        write_curve(lines[i].curve, until_s, data);
        close_or_exit(data, name);
        fprintf(out, " '%s/%s' with steps linewidth 2.5 linecolor '%s' title ", dir, name,
                colors[lines[i].kind]);
        write_quoted(out, sim_curve_name(lines[i].kind));
        fputc(',', out);
    }
    fprintf(out, "\n");
    close_or_exit(out, SIM_PLOT_SCRIPT);
}

/* Write the gnuplot script and data to `dir`. Return false if there is nothing to plot. */
static bool plot_convergence(const struct sim_world *world, const char *dir, const char *svg)
{
    static struct sim_curve curves[SIM_CURVE_KINDS];
    struct line lines[SIM_CURVE_KINDS];
    uint32_t count = 0;
    char title[512];
    for (int i = 0; i < SIM_CURVE_KINDS; i++) {
        enum sim_curve_kind kind = (enum sim_curve_kind)i;
        if (sim_curve_make(world, kind, &curves[i]))
            lines[count++] = (struct line){&curves[i], kind};
    }
    if (count == 0)
        return false;
    write_title(world, "Convergence", title, sizeof(title));
    write_curves_script(lines, count, title, dir, svg);
    return true;
}

/* ---- failure detection plot ---- */

static void write_cdf_data(const uint64_t *values, uint32_t count, double until_s, FILE *data)
{
    fprintf(data, "0 0\n");
    for (uint32_t i = 0; i < count; i++)
        fprintf(data, "%.6f %.4f\n", (double)values[i] / SECOND, 100.0 * (i + 1) / count);
    fprintf(data, "%.6f 100\n", until_s);
}

static bool plot_detection(const struct sim_world *world, const char *dir, const char *svg)
{
    static const struct {
        uint32_t millionths;
        const char *title;
    } of[] = {{1, "known to the first node"}, {990000, "known to 99 % of the nodes"}};
    uint64_t *values[2];
    uint32_t counts[2];
    for (int i = 0; i < 2; i++)
        values[i] = sim_detection_latencies(world, of[i].millionths, &counts[i]);
    bool any = counts[0] != 0 && counts[1] != 0;
    if (any) {
        double from_s = (double)values[0][0] / SECOND;
        double until_s = (double)values[1][counts[1] - 1] / SECOND;
        double margin_s = (until_s - from_s) / 10 + 0.01;
        char title[512];
        write_title(world, "From a crash to DEAD", title, sizeof(title));
        FILE *out = open_script(dir, svg, title);
        fprintf(out,
                "set xlabel 'time since the crash (s)'\nset ylabel 'share of %u crashes (%%)'\n"
                "set xrange [%.6f:%.6f]\nset yrange [0:103]\nset ytics 20\nplot",
                counts[1], from_s > margin_s ? from_s - margin_s : 0, until_s + margin_s);
        for (int i = 0; i < 2; i++) {
            char name[32];
            snprintf(name, sizeof(name), "detection-%d.data", i);
            FILE *data = create_file(dir, name);
            write_cdf_data(values[i], counts[i], until_s + margin_s, data);
            close_or_exit(data, name);
            fprintf(out, " '%s/%s' with steps linewidth 2.5 linecolor '%s' title '%s',", dir, name,
                    colors[1 - i], of[i].title);
        }
        fprintf(out, "\n");
        close_or_exit(out, SIM_PLOT_SCRIPT);
    }
    free(values[0]);
    free(values[1]);
    return any;
}

/* ---- the command ---- */

static const char usage[] =
    "usage: starling-sim plot FILE... [--seed N] [--out DIR]\n"
    "\n  Runs each scenario and writes NAME-convergence.svg to DIR, and NAME-detection.svg if any\n"
    "  node crashed. Requires gnuplot. Does not check expectations. Exits with 0 on success,\n"
    "  1 if plotting failed, and 2 for an invalid scenario or command line.\n";

#define DIR_BYTES 1024

extern char **environ;

struct request {
    const char *out_dir;
    struct bench_u64 seed;
    char **files;
    int file_count;
};

static void parse_options(int argc, char **argv, struct request *request)
{
    const struct bench_option options[] = {
        {"seed", BENCH_OPTION_U64, &request->seed, .help = "override the scenario's seed"},
        {"out", BENCH_OPTION_TEXT, &request->out_dir,
         .help = "output directory (default: the current one)"},
        {.name = NULL},
    };
    *request = (struct request){.out_dir = "."};
    const int first = bench_options_read(argc, argv, options, usage, argc);
    request->files = argv + first;
    request->file_count = argc - first;
    if (request->file_count == 0)
        errx(2, "no scenario file; see --help");
}

/* Run gnuplot on the script in `dir`. Return false if it fails. */
static bool run_gnuplot(const char *dir)
{
    char script[PATH_MAX];
    int status;
    pid_t child;
    snprintf(script, sizeof(script), "%s/%s", dir, SIM_PLOT_SCRIPT);
    char *arguments[] = {(char *)"gnuplot", script, NULL};
    int error = posix_spawnp(&child, arguments[0], NULL, NULL, arguments, environ);
    if (error == ENOENT)
        warnx("gnuplot is not installed; scripts/install-deps --pictures installs it");
    else if (error != 0)
        warnx("gnuplot: %s", strerror(error));
    if (error != 0)
        return false;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static void make_dir(char dir[DIR_BYTES])
{
    const char *tmpdir = getenv("TMPDIR");
    int length = snprintf(dir, DIR_BYTES, "%s/starling-sim-XXXXXX", tmpdir ? tmpdir : "/tmp");
    if (length >= DIR_BYTES || mkdtemp(dir) == NULL)
        err(1, "%s", dir);
}

static void remove_dir(const char *dir)
{
    static const char *const names[] = {SIM_PLOT_SCRIPT,   "curve-0.data", "curve-1.data",
                                        "curve-2.data",    "curve-3.data", "detection-0.data",
                                        "detection-1.data"};
    char path[PATH_MAX];
    for (size_t i = 0; i < SL_COUNT_OF(names); i++) {
        snprintf(path, sizeof(path), "%s/%s", dir, names[i]);
        unlink(path);
    }
    rmdir(dir);
}

/* Build the output path, OUT_DIR/SCENARIO-WHAT.svg. */
static void make_svg_path(const struct request *request, const struct sim_world *world,
                          const char *what, char *svg)
{
    const char *slash = strrchr(world->scenario->path, '/');
    const char *base = slash == NULL ? world->scenario->path : slash + 1;
    size_t length = strcspn(base, ".");
    int all = snprintf(svg, PATH_MAX, "%s/%.*s-%s.svg", request->out_dir, (int)length, base, what);
    if (all < 0 || all >= PATH_MAX)
        errx(2, "--out: path is too long");
}

/* Print the absolute path of the output file. */
static void print_path(const char *svg)
{
    char *whole = realpath(svg, NULL);
    printf("wrote %s\n", whole != NULL ? whole : svg);
    free(whole);
}

static bool draw_all_plots(const struct request *request, const struct sim_world *world)
{
    static const struct {
        const char *what;
        bool (*write)(const struct sim_world *world, const char *dir, const char *svg);
    } plots[] = {{"convergence", plot_convergence}, {"detection", plot_detection}};
    char dir[DIR_BYTES], svg[PATH_MAX];
    bool drawn = true;
    uint32_t count = 0;
    make_dir(dir);
    for (size_t i = 0; drawn && i < SL_COUNT_OF(plots); i++) {
        make_svg_path(request, world, plots[i].what, svg);
        if (!plots[i].write(world, dir, svg))
            continue;
        drawn = run_gnuplot(dir);
        if (drawn)
            print_path(svg);
        count++;
    }
    if (count == 0)
        warnx("%s: nothing to plot: no node crashed, joined or was updated", world->scenario->path);
    remove_dir(dir);
    return drawn;
}

static bool plot_scenario(const struct request *request, const char *path)
{
    static struct sim_scenario scenario;
    static struct sim_world world;
    char errbuf[SIM_ERRBUF_SIZE];
    if (sim_scenario_read(&scenario, path, errbuf, sizeof(errbuf)) != 0)
        errx(2, "%s", errbuf);
    sim_require_enough_memory(&scenario);
    if (sim_world_create(&world, &scenario,
                         request->seed.is_set ? request->seed.value : scenario.seed) != 0)
        errx(2, "%s: not enough memory for %u nodes", path, scenario.node_count);
    world.samples_equality = true;
    sim_world_run(&world, scenario.run_ns);
    sim_world_finish(&world);
    bool drawn = draw_all_plots(request, &world);
    sim_world_destroy(&world);
    return drawn;
}

int sim_plot_main(int argc, char **argv)
{
    struct request request;
    bool drawn = true;
    parse_options(argc, argv, &request);
    if (access(request.out_dir, W_OK) != 0)
        err(2, "--out %s", request.out_dir);
    for (int i = 0; i < request.file_count; i++)
        drawn &= plot_scenario(&request, request.files[i]);
    return drawn ? 0 : 1;
}
