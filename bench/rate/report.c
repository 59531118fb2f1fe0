/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/report.h"

#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include <rte_cycles.h>
#include <rte_version.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "lib/base/version.h"
#include "ports/management/control/times.h"

/* ---- progress ---- */

#define WIPE  "\r\033[K"
#define LOG_S 10

void bench_progress(const char *format, ...)
{
    static time_t logged;
    const bool is_terminal = isatty(STDERR_FILENO);
    va_list list;
    if (logged == 0)
        logged = time(NULL);
    if (!is_terminal && time(NULL) - logged < LOG_S)
        return;
    logged = time(NULL);
    fputs(is_terminal ? WIPE : "starling-bench: ", stderr);
    va_start(list, format);
    vfprintf(stderr, format, list);
    va_end(list);
    fputs(is_terminal ? "" : "\n", stderr);
}

void bench_progress_end(void)
{
    if (isatty(STDERR_FILENO))
        fputs(WIPE, stderr);
}

/* ---- NDR/PDR search ---- */

#define PDR_LOSS       0.001
#define LOAD_STEPS     12 /* initial trials, at 10% to 120% of the closed-loop rate */
#define GROW_STEPS_MAX 32 /* maximum rate doublings while the loss stays within PDR_LOSS */
#define BISECTIONS_MAX 10
#define RESOLUTION     0.03 /* stop bisecting when the bounds differ by this fraction */
#define ATTEMPTS_MAX   3    /* trials per rate; the last one counts even if it was disturbed */

/* The latest trial at each rate of a search, sorted by scheduled rate. */
struct curve {
    bench_trial_fn trial;
    void *context;
    json_t *discarded;
    size_t count;
    struct point {
        double scheduled_pps;
        unsigned attempts;
        struct bench_trial_result result;
    } points[LOAD_STEPS + GROW_STEPS_MAX + 2 * BISECTIONS_MAX];
};

static double offered_pps(const struct point *p)
{
    return p->scheduled_pps * (1 - p->result.unsent);
}

/* Unsent frames are not lost, but a trial that has them does not prove its rate. */
static bool proves_rate(const struct point *p, double max_loss)
{
    return p->result.loss + p->result.unsent <= max_loss;
}

static json_t *point_to_json(const struct point *p)
{
    return json_pack("[f, f]", offered_pps(p), p->result.replied_pps);
}

/*
 * Return true if the generator did not keep its schedule, or if the trial failed a loss limit that
 * a higher rate met, which points to a pause of the host.
 */
static bool is_disturbed(const struct curve *curve, const struct point *p)
{
    if (proves_rate(p, 0))
        return false;
    if (p->result.unsent > 0 || p->result.was_late)
        return true;
    for (const struct point *higher = p + 1; higher < curve->points + curve->count; higher++) {
        if (proves_rate(higher, p->result.loss > PDR_LOSS ? PDR_LOSS : 0))
            return true;
    }
    return false;
}

static void measure_point(struct curve *curve, struct point *p)
{
    if (p->attempts++ > 0)
        json_array_append_new(curve->discarded, point_to_json(p));
    bench_progress("search, trial %zu: %.0f packets per second",
                   curve->count + json_array_size(curve->discarded), p->scheduled_pps);
    p->result = curve->trial(curve->context, p->scheduled_pps);
}

/* Measure a new rate, and repeat the trials that now turn out to be disturbed. */
static void add_point(struct curve *curve, double pps)
{
    size_t i = curve->count++;
    for (; i > 0 && curve->points[i - 1].scheduled_pps > pps; i--)
        curve->points[i] = curve->points[i - 1];
    curve->points[i] = (struct point){.scheduled_pps = pps};
    measure_point(curve, &curve->points[i]);
    do {
        while (curve->points[i].attempts < ATTEMPTS_MAX && is_disturbed(curve, &curve->points[i]))
            measure_point(curve, &curve->points[i]);
    } while (i-- > 0);
}

/* Return the highest proven rate below all rates that lost more than `max_loss`, or NULL. */
static const struct point *find_best_point(const struct curve *curve, double max_loss)
{
    const struct point *best = NULL, *end = curve->points + curve->count;
    double lossy_pps = INFINITY;
    for (const struct point *p = curve->points; p < end; p++) {
        if (p->result.loss > max_loss)
            lossy_pps = fmin(lossy_pps, offered_pps(p));
    }
    for (const struct point *p = curve->points; p < end; p++) {
        if (proves_rate(p, max_loss) && offered_pps(p) < lossy_pps)
            best = p;
    }
    return best;
}

/* Bisect between the best rate so far and the next higher rate that was tried (RFC 2544, 26.1). */
static void bisect_rate(struct curve *curve, double max_loss)
{
    for (int step = 0; step < BISECTIONS_MAX; step++) {
        const struct point *best = find_best_point(curve, max_loss);
        const struct point *next = best != NULL ? best + 1 : curve->points;
        const double low = best != NULL ? best->scheduled_pps : 0;
        if (next == curve->points + curve->count || next->scheduled_pps <= low * (1 + RESOLUTION))
            return;
        add_point(curve, (low + next->scheduled_pps) / 2);
    }
}

/* Cap the result at the reply rate, because buffering lets a short trial pass above the link's
 * capacity. */
static double highest_rate(const struct curve *curve, double max_loss)
{
    const struct point *best = find_best_point(curve, max_loss);
    return best != NULL ? fmin(offered_pps(best), best->result.replied_pps) : 0;
}

json_t *bench_search_ndr_pdr(bench_trial_fn trial, void *context, double pps, uint32_t trial_ms)
{
    struct curve curve = {.trial = trial, .context = context, .discarded = json_array()};
    for (int step = 1; step <= LOAD_STEPS; step++)
        add_point(&curve, pps * step / 10);
    for (int i = 0; i < GROW_STEPS_MAX && proves_rate(&curve.points[curve.count - 1], PDR_LOSS);
         i++)
        add_point(&curve, curve.points[curve.count - 1].scheduled_pps * 2);
    bisect_rate(&curve, PDR_LOSS);
    bisect_rate(&curve, 0);
    json_t *load = json_array();
    for (const struct point *p = curve.points; p < curve.points + curve.count; p++)
        json_array_append_new(load, point_to_json(p));
    const double ndr_pps = highest_rate(&curve, 0);
    return json_pack("{s:f, s:f, s:o, s:o, s:i}", "ndr_pps", ndr_pps, "pdr_pps",
                     fmax(ndr_pps, highest_rate(&curve, PDR_LOSS)), "load", load, "discarded",
                     curve.discarded, "trial_ms", (int)trial_ms);
}

#define NINES          4 /* latency percentiles go up to four nines (99.99%) */
#define STEPS_PER_NINE 8

void bench_search_add_latency(json_t *search, const struct sl_histogram *latency_ns, double pps)
{
    json_t *latency = json_array();
    for (int step = 0; step <= NINES * STEPS_PER_NINE; step++) {
        const double percentile = 100 - 100 * pow(10, -(double)step / STEPS_PER_NINE);
        json_array_append_new(latency,
                              json_pack("[f, f]", percentile,
                                        (double)sl_histogram_percentile(latency_ns, percentile)));
    }
    json_object_update_new(search,
                           json_pack("{s:f, s:o}", "latency_at_pps", pps, "latency", latency));
}

static double get_mpps(const json_t *search, const char *key)
{
    return json_number_value(json_object_get(search, key)) / 1e6;
}

static int get_trial_ms(const json_t *search)
{
    return (int)json_integer_value(json_object_get(search, "trial_ms"));
}

void bench_search_print(const char *label, const json_t *search)
{
    printf("  %-10s without loss (NDR) %.3g Mpps, with 0.1 %% (PDR) %.3g; open loop, trials of %d "
           "ms, %zu repeated\n",
           label, get_mpps(search, "ndr_pps"), get_mpps(search, "pdr_pps"), get_trial_ms(search),
           json_array_size(json_object_get(search, "discarded")));
}

/* ---- gnuplot script ---- */

/* Sanitize the text: it may contain a remote node's name, which must not escape the quotes. */
static void put_label(FILE *out, const char *text, double y, const char *font)
{
    fputs("set label '", out);
    for (; *text != '\0' && *text != '\n'; text++)
        fputc(isprint((unsigned char)*text) && *text != '\'' && *text != '`' ? *text : '?', out);
    fprintf(out, "' at screen 0.5, %g center font ',%s'\n", y, font);
}

const char *bench_host_description(void)
{
    static char out[512];
    char line[256], cpu[128] = "an unknown CPU";
    struct utsname system;
    FILE *info = fopen("/proc/cpuinfo", "re");
    bool is_virtual = false;
    while (info != NULL && fgets(line, sizeof(line), info) != NULL) {
        (void)sscanf(line, "model name : %127[^\n]", cpu);
        is_virtual |= strstr(line, " hypervisor") != NULL;
    }
    if (info != NULL)
        fclose(info);
    uname(&system);
    snprintf(out, sizeof(out), "starling-bench %s ran on %s, %ld CPUs%s; Linux %s, %s",
             sl_build_version, cpu, sysconf(_SC_NPROCESSORS_ONLN), is_virtual ? ", virtual" : "",
             system.release, rte_version());
    return out;
}

static void put_gnuplot_data(FILE *out, const json_t *search, const char *key, int side)
{
    const json_t *pairs = json_object_get(search, key);
    fprintf(out, "$%s%d << END\n", key, side);
    for (size_t i = 0; i < json_array_size(pairs); i++)
        fprintf(out, "%f %f\n", json_number_value(json_array_get(json_array_get(pairs, i), 0)),
                json_number_value(json_array_get(json_array_get(pairs, i), 1)));
    fputs("END\n", out);
}

static void put_gnuplot_script(FILE *out, const struct bench_report *report, int picture_fd)
{
    static const char *const names[] = {"Starling", "baseline"};
    const json_t *const searches[] = {report->search, report->baseline_search};
    const int sides = report->baseline_search != NULL ? 2 : 1;
    fprintf(out,
            "set terminal svg size 1100,480 noenhanced font 'sans-serif,12' background 'white'\n"
            "set output '/dev/fd/%d'\nset linetype 1 lc '#0b62a4' lw 2 pt 7 ps 0.5\n"
            "set linetype 2 lc '#8a8a8a' lw 2 pt 7 ps 0.5\n",
            picture_fd);
    for (int i = 0; i < sides; i++) {
        put_gnuplot_data(out, searches[i], "load", i);
        put_gnuplot_data(out, searches[i], "latency", i);
    }
    put_label(out, report->title, 0.96, "14");
    put_label(out, bench_host_description(), 0.03, "11");
    fprintf(out, "set title 'Throughput: open loop, trials of %d ms'\n",
            get_trial_ms(report->search));
    fputs("set multiplot layout 1,2 margins 0.09, 0.97, 0.17, 0.83 spacing 0.09\n"
          "set grid lc '#d0d0d0'\nset key top left reverse Left\n"
          "set xlabel 'offered, Mpps'\nset ylabel 'answered, Mpps'\nset xrange [0:*]\n"
          "set yrange [0:*]\nset offsets 0, 0, graph 0.2, 0\nplot",
          out);
    for (int i = 0; i < sides; i++) {
        const double ndr = get_mpps(searches[i], "ndr_pps"), pdr = get_mpps(searches[i], "pdr_pps");
        fprintf(out,
                " $load%d using ($1/1e6):($2/1e6) with linespoints lt %d title '%s: NDR %.3f "
                "(square), PDR %.3f (circle)',"
                " '+' using (%f):(%f) every ::0::0 lt %d pt 4 ps 1.3 notitle,"
                " '+' using (%f):(%f) every ::0::0 lt %d pt 6 ps 1.8 notitle,",
                i, i + 1, names[i], ndr, pdr, ndr, ndr, i + 1, pdr, pdr, i + 1);
    }
    fputs("\nunset label\nunset offsets\nset title 'Latency by percentile (HDR histogram)'\n"
          "set key bottom right\nset xlabel 'percentile'\n"
          "set ylabel 'microseconds'\nset xrange [1:1e4]\nset yrange [*:*]\nset logscale xy\n"
          "set xtics ('0' 1, '50' 2, '90' 10, '99' 100, '99.9' 1e3, '99.99' 1e4)\nplot",
          out);
    for (int i = 0; i < sides; i++)
        fprintf(
            out,
            " $latency%d using (100/(100-$1)):($2/1e3) with lines lt %d title '%s at %.3f Mpps',",
            i, i + 1, names[i], get_mpps(searches[i], "latency_at_pps"));
    fputs("\nunset multiplot\n", out);
}

/* ---- files ---- */

static int option_error(const char *option, const char *path, const char *reason)
{
    warnx("--%s %s: %s", option, path, reason);
    return -1;
}

/* Check that the path is writable without truncating an existing file. */
static int check_path(const char *option, const char *path)
{
    const bool is_new = access(path, F_OK) != 0;
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    if (fd < 0)
        return option_error(option, path, strerror(errno));
    close(fd);
    return is_new ? unlink(path) : 0;
}

int bench_report_files_check(const struct bench_files *files)
{
    if (files->hdr != NULL && !sl_hdr_path_is_valid(files->hdr))
        return option_error("hdr", files->hdr, "expected a name that ends in " SL_HDR_EXTENSIONS);
    if (files->svg != NULL && system("gnuplot --version >/dev/null 2>&1") != 0)
        return option_error("svg", files->svg,
                            "gnuplot is required; install it with: apt-get install gnuplot-nox");
    if (files->hdr != NULL && check_path("hdr", files->hdr) != 0)
        return -1;
    return files->svg != NULL ? check_path("svg", files->svg) : 0;
}

static int write_svg(const char *path, const struct bench_report *report)
{
    /* Omit O_CLOEXEC, because gnuplot must inherit the descriptor. */
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0666);
    if (fd < 0)
        return option_error("svg", path, strerror(errno));
    FILE *gnuplot = popen("gnuplot", "we");
    if (gnuplot != NULL)
        put_gnuplot_script(gnuplot, report, fd);
    const bool is_drawn = gnuplot != NULL && pclose(gnuplot) == 0;
    close(fd);
    return is_drawn ? 0 : option_error("svg", path, "gnuplot failed; see its output above");
}

int bench_report_files_write(const struct bench_files *files, const struct bench_report *report)
{
    const int error = files->hdr == NULL ? 0
                                         : sl_hdr_save(files->hdr, report->latencies,
                                                       report->latency_count, report->latency_s);
    if (error != 0)
        return option_error("hdr", files->hdr, strerror(-error));
    return files->svg != NULL ? write_svg(files->svg, report) : 0;
}

/* ---- statistics ---- */

static int compare_doubles(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

double bench_median(double *values, size_t count)
{
    qsort(values, count, sizeof(*values), compare_doubles);
    return count == 0 ? 0 : values[count / 2];
}

struct bench_summary bench_summarize_trials(const double *values, uint32_t count)
{
    double sorted[BENCH_TRIALS_MAX];
    if (count == 0)
        return (struct bench_summary){0, 0, 0};
    memcpy(sorted, values, count * sizeof(*sorted));
    qsort(sorted, count, sizeof(*sorted), compare_doubles);
    double median = (sorted[(count - 1) / 2] + sorted[count / 2]) / 2;
    return (struct bench_summary){median, sorted[0], sorted[count - 1]};
}

uint64_t bench_rdtsc_overhead(void)
{
    uint64_t min = UINT64_MAX;
    for (int i = 0; i < 1000; i++) {
        uint64_t start = rte_rdtsc_precise(), end = rte_rdtsc_precise();
        min = SL_MIN(min, end - start);
    }
    return min;
}

struct sl_histogram *bench_histogram_create(void)
{
    struct sl_histogram *h = sl_latency_histogram_alloc();
    SL_ASSERT(h != NULL);
    return h;
}
