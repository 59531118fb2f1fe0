/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs generated scenarios, and minimizes and reports those that fail. Minimization is a greedy
 * form of delta debugging (Zeller and Hildebrandt 2002).
 */
#include "bench/sim/swarm/swarm.h"

#include <err.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <jansson.h>

#include "bench/command_line.h"
#include "bench/sim/base/measurements.h"
#include "bench/sim/base/wall_clock.h"
#include "bench/sim/report/results.h"
#include "bench/sim/world/main_loop.h"
#include "lib/base/macros.h"

/* ---- running a scenario ---- */

/*
 * CPU seconds after which a scenario counts as hung; normal ones need only a few. A wall-clock
 * limit would depend on the host's load.
 */
#define HANG_TIMEOUT_S 300

/*
 * Name a failed expectation by its text without the deadline, which can change during minimization.
 * For example, "expect views equal at 100% within 65s" becomes "views equal at 100%".
 */
static void format_expectation_name(const struct sim_expect *expect, char *what, size_t what_bytes)
{
    const char *text = expect->text + strlen("expect ");
    const char *within = strstr(text, " within ");
    size_t length = within == NULL ? strlen(text) : (size_t)(within - text);
    snprintf(what, what_bytes, "%.*s", (int)length, text);
}

static void report_if_violated(const struct sim_world *world, enum sim_rule rule,
                               struct sim_verdict *verdict)
{
    if (world->invariants.broken[rule] == 0)
        return;
    snprintf(verdict->what, sizeof(verdict->what), "%s", sim_rule_text(rule));
    snprintf(verdict->detail, sizeof(verdict->detail), "%s", world->invariants.first[rule]);
}

/* Report the most serious failure: an invariant, an expectation, or lastly the bandwidth limit. */
static void evaluate_run(struct sim_world *world, struct sim_verdict *verdict)
{
    uint64_t measured;
    report_if_violated(world, SIM_RULE_BYTE_CAP, verdict);
    for (uint32_t i = world->scenario->expect_count; i-- > 0;) {
        const struct sim_expect *expect = &world->scenario->expects[i];
        bool held = sim_expect_evaluate(world, expect, &measured);
        if (expect->kind == SIM_EXPECT_EQUAL)
            verdict->settled_ns = measured;
        if (expect->kind == SIM_EXPECT_DEAD)
            verdict->detected_ns = measured;
        if (held)
            continue;
        format_expectation_name(expect, verdict->what, sizeof(verdict->what));
        snprintf(verdict->detail, sizeof(verdict->detail), "line %u: %s", expect->line,
                 expect->text);
    }
    for (int rule = SIM_RULE_COUNT; rule-- > 0;) {
        if (rule != SIM_RULE_BYTE_CAP)
            report_if_violated(world, (enum sim_rule)rule, verdict);
    }
}

static void run_scenario(const char *text, struct sim_verdict *verdict)
{
    static struct sim_scenario scenario;
    static struct sim_world world;
    char errbuf[SIM_ERRBUF_SIZE];
    if (sim_scenario_parse(&scenario, "drawn", text, errbuf, sizeof(errbuf)) != 0)
        errx(1, "%s", errbuf);
    for (uint32_t i = 0; i < scenario.action_count; i++)
        verdict->verbs |= 1ull << scenario.actions[i].verb;
    if (sim_world_create(&world, &scenario, scenario.seed) != 0)
        errx(1, "not enough memory for %u nodes", scenario.node_count);
    sim_world_run(&world, scenario.run_ns);
    sim_world_finish(&world);
    verdict->events = world.metrics.values[SIM_METRIC_events];
    verdict->gap_ns = world.metrics.values[SIM_METRIC_owner_gap_max];
    evaluate_run(&world, verdict);
}

void sim_swarm_run_scenario(const char *text, struct sim_verdict *verdict)
{
    const struct sim_verdict none = {.settled_ns = SIM_NEVER, .detected_ns = SIM_NEVER};
    struct sim_verdict *shared =
        mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED)
        err(1, "cannot map shared memory for the result");
    *shared = none;
    fflush(NULL);
    pid_t child = fork();
    if (child < 0)
        err(1, "fork");
    if (child == 0) {
        signal(SIGINT, SIG_DFL);
        signal(SIGTERM, SIG_DFL);
        setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = HANG_TIMEOUT_S}, NULL);
        run_scenario(text, shared);
        _exit(0);
    }
    int status;
    while (waitpid(child, &status, 0) < 0) /* interrupted by a signal, so stop the child too */
        kill(child, SIGINT);
    *verdict = *shared;
    munmap(shared, sizeof(*shared));
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
        return;
    int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    verdict->interrupted = number == SIGINT || number == SIGTERM;
    if (number == SIGPROF)
        snprintf(verdict->what, sizeof(verdict->what), "the run ends within %d s of CPU time",
                 HANG_TIMEOUT_S);
    else if (number != 0)
        snprintf(verdict->what, sizeof(verdict->what), "the simulator does not crash: %s",
                 strsignal(number));
    else
        snprintf(verdict->what, sizeof(verdict->what), "the program runs to completion");
}

/* ---- minimization ---- */

/*
 * Editing a scenario changes the run's random sequence, so try each variant with this many seeds.
 */
#define SEEDS_PER_VARIANT 3

struct minimizer {
    struct sim_draft *best;
    struct sim_verdict *verdict;
    uint64_t end_ms;
    bool interrupted;
};

static bool should_stop(const struct minimizer *minimizer)
{
    return minimizer->interrupted || sim_wall_ms() >= minimizer->end_ms;
}

/* Run a smaller variant of the scenario, and keep it if it fails in the same way. */
static bool try_smaller_scenario(struct minimizer *minimizer, const struct sim_draft *smaller)
{
    char text[SIM_DRAFT_TEXT_BYTES];
    struct sim_draft draft = *smaller;
    for (uint32_t i = 0; i < SEEDS_PER_VARIANT && !should_stop(minimizer); i++, draft.run_seed++) {
        struct sim_verdict verdict;
        if (!sim_draft_format_scenario(&draft, text))
            return false;
        sim_swarm_run_scenario(text, &verdict);
        minimizer->interrupted |= verdict.interrupted;
        if (verdict.interrupted || strcmp(verdict.what, minimizer->verdict->what) != 0)
            continue;
        *minimizer->best = draft;
        *minimizer->verdict = verdict;
        return true;
    }
    return false;
}

/* ---- minimization steps; each returns true if it made the failing scenario smaller ---- */

static bool shrink_nodes(struct minimizer *minimizer, uint32_t numerator, uint32_t denominator)
{
    struct sim_draft draft = *minimizer->best;
    uint32_t before = sim_draft_node_count(&draft);
    for (uint32_t i = 0; i < draft.zone_count; i++) {
        uint32_t nodes = draft.zone_nodes[i] * numerator / denominator;
        draft.zone_nodes[i] = nodes == 0 ? 1 : nodes;
    }
    uint32_t nodes = sim_draft_node_count(&draft);
    if (draft.unused != 0 || nodes == before || nodes < SIM_DRAFT_NODES_MIN)
        return false;
    draft.joiners = draft.joiners * numerator / denominator;
    draft.joiners = SL_MIN(draft.joiners, nodes - SIM_DRAFT_NODES_MIN);
    return try_smaller_scenario(minimizer, &draft);
}

static void drop_events(struct sim_draft *draft, uint32_t first, uint32_t count)
{
    draft->event_count -= count;
    memmove(&draft->events[first], &draft->events[first + count],
            (draft->event_count - first) * sizeof(draft->events[0]));
}

static bool shrink_events(struct minimizer *minimizer)
{
    bool smaller = false;
    for (uint32_t size = minimizer->best->event_count; size > 0; size /= 2) {
        for (uint32_t first = 0; first + size <= minimizer->best->event_count;) {
            struct sim_draft draft = *minimizer->best;
            drop_events(&draft, first, size);
            if (try_smaller_scenario(minimizer, &draft))
                smaller = true;
            else
                first += size;
        }
    }
    return smaller;
}

static bool shrink_repetitions(struct minimizer *minimizer)
{
    bool smaller = false;
    for (uint32_t i = 0; i < minimizer->best->event_count; i++) {
        struct sim_draft draft = *minimizer->best;
        if (draft.events[i].every_ms == 0)
            continue;
        draft.events[i].every_ms = 0;
        smaller |= try_smaller_scenario(minimizer, &draft);
    }
    return smaller;
}

static bool shrink_settings(struct minimizer *minimizer)
{
    bool smaller = false;
    for (uint32_t i = 0; i < minimizer->best->knob_count;) {
        struct sim_draft draft = *minimizer->best;
        draft.knob_count--;
        memmove(draft.knobs[i], draft.knobs[i + 1],
                (draft.knob_count - i) * sizeof(draft.knobs[0]));
        if (try_smaller_scenario(minimizer, &draft))
            smaller = true;
        else
            i++;
    }
    return smaller;
}

static bool shrink_statements(struct minimizer *minimizer)
{
    bool smaller = false;
    for (uint32_t i = 0; i < minimizer->best->line_count;) {
        struct sim_draft draft = *minimizer->best;
        draft.line_count--;
        memmove(draft.lines[i], draft.lines[i + 1],
                (draft.line_count - i) * sizeof(draft.lines[0]));
        if (try_smaller_scenario(minimizer, &draft))
            smaller = true;
        else
            i++;
    }
    return smaller;
}

static bool try_without_encryption(struct minimizer *minimizer)
{
    struct sim_draft draft = *minimizer->best;
    draft.is_sealed = false;
    return minimizer->best->is_sealed && try_smaller_scenario(minimizer, &draft);
}

static bool try_without_joiners(struct minimizer *minimizer)
{
    struct sim_draft draft = *minimizer->best;
    draft.joiners = 0;
    return minimizer->best->joiners != 0 && try_smaller_scenario(minimizer, &draft);
}

static bool shrink_zones(struct minimizer *minimizer)
{
    struct sim_draft draft = *minimizer->best;
    if (draft.zone_count == 1)
        return false;
    /*
     * Merge the last zone into the previous one. If an action names the removed zone, the scenario
     * no longer parses and is discarded.
     */
    draft.zone_count--;
    draft.zone_nodes[draft.zone_count - 1] += draft.zone_nodes[draft.zone_count];
    for (uint32_t i = 0; i < draft.zone_count; i++)
        draft.far_rtt_us[i][draft.zone_count] = 0;
    return try_smaller_scenario(minimizer, &draft);
}

/* Try to reproduce the failure with the fault phase shortened to `faults_ms`. */
static bool shrink_duration(struct minimizer *minimizer, uint64_t faults_ms)
{
    struct sim_draft draft = *minimizer->best;
    if (faults_ms < 1000 || (draft.joiners != 0 && draft.join_at_ms >= faults_ms))
        return false;
    draft.faults_ms = faults_ms;
    for (uint32_t i = draft.event_count; i-- > 0;) {
        if (draft.events[i].at_ms >= faults_ms)
            drop_events(&draft, i, 1);
        else if (draft.events[i].until_ms >= faults_ms)
            draft.events[i].until_ms = faults_ms;
    }
    return try_smaller_scenario(minimizer, &draft);
}

static bool try_without_healing(struct minimizer *minimizer)
{
    struct sim_draft draft = *minimizer->best;
    draft.settles = false;
    return minimizer->best->settles && try_smaller_scenario(minimizer, &draft);
}

/* Shift the timeline so that the first action runs after one second. */
static bool shrink_initial_delay(struct minimizer *minimizer)
{
    struct sim_draft draft = *minimizer->best;
    uint64_t first_ms = draft.joiners != 0 ? draft.join_at_ms : UINT64_MAX;
    for (uint32_t i = 0; i < draft.event_count; i++) {
        first_ms = SL_MIN(first_ms, draft.events[i].at_ms);
    }
    /* The time before the first fault is the reference for a recovery. */
    if (first_ms <= 1000 || first_ms >= draft.faults_ms || draft.recovery_ms != 0)
        return false;
    uint64_t by_ms = first_ms - 1000; /* keep one second of warm-up */
    for (uint32_t i = 0; i < draft.event_count; i++) {
        draft.events[i].at_ms -= by_ms;
        draft.events[i].until_ms -= draft.events[i].every_ms != 0 ? by_ms : 0;
    }
    draft.join_at_ms -= draft.joiners != 0 ? by_ms : 0;
    draft.faults_ms -= by_ms;
    return try_smaller_scenario(minimizer, &draft);
}

void sim_swarm_minimize_scenario(struct sim_draft *draft, struct sim_verdict *verdict,
                                 uint64_t limit_ms)
{
    struct minimizer minimizer = {
        .best = draft, .verdict = verdict, .end_ms = sim_wall_ms() + limit_ms};
    bool smaller = true;
    while (smaller && !should_stop(&minimizer)) {
        smaller = try_without_healing(&minimizer);
        while (shrink_nodes(&minimizer, 1, 2))
            smaller = true;
        smaller |= shrink_events(&minimizer);
        smaller |= shrink_duration(&minimizer, minimizer.best->faults_ms / 2);
        smaller |= shrink_duration(&minimizer, minimizer.best->faults_ms * 3 / 4);
        smaller |= shrink_initial_delay(&minimizer);
        smaller |= try_without_encryption(&minimizer);
        smaller |= try_without_joiners(&minimizer);
        smaller |= shrink_repetitions(&minimizer);
        smaller |= shrink_settings(&minimizer);
        smaller |= shrink_statements(&minimizer);
        smaller |= shrink_zones(&minimizer);
        smaller |= shrink_nodes(&minimizer, 3, 4);
    }
    verdict->interrupted = minimizer.interrupted;
}

/* ---- the report ---- */

static void print_action_counts(const struct sim_swarm *swarm, FILE *out)
{
    const char *name;
    fprintf(out, "  seeds with");
    for (uint32_t verb = 0; (name = sim_action_keyword(verb)) != NULL; verb++)
        fprintf(out, "%s %s %" PRIu64, verb == 0 ? "" : ",", name, swarm->verb_seeds[verb]);
    fprintf(out, "\n");
}

static void print_failures(const struct sim_swarm *swarm, FILE *out)
{
    for (uint32_t i = 0; i < swarm->kind_count; i++) {
        const struct sim_failure_kind *kind = &swarm->kinds[i];
        fprintf(out, "%" PRIu64 " failed: %s: %s\n  minimized: %s run %s\n", kind->failures,
                kind->verdict.what, kind->verdict.detail, swarm->program, kind->file);
    }
}

static void print_detection_times(struct sim_swarm *swarm, FILE *out)
{
    if (swarm->detected_count == 0)
        return;
    fprintf(out,
            "  a crash is known to all: p50 %" PRIu64 " ms, p99 %" PRIu64 " ms, max %" PRIu64
            " ms\n",
            sim_percentile(swarm->detected_ns, swarm->detected_count, 50) / 1000000,
            sim_percentile(swarm->detected_ns, swarm->detected_count, 99) / 1000000,
            sim_percentile(swarm->detected_ns, swarm->detected_count, 100) / 1000000);
}

/* Print the summary of all runs as text. This sorts swarm->settled_ns in place. */
static void report_text(struct sim_swarm *swarm, FILE *out)
{
    print_failures(swarm, out);
    fprintf(out,
            "swarm: %" PRIu64 " seeds from %" PRIu64 ", %" PRIu64 " failed, %" PRIu64
            " events, %" PRIu64 " s\n",
            swarm->seeds, swarm->first_seed, swarm->failures, swarm->events, swarm->wall_ms / 1000);
    print_action_counts(swarm, out);
    print_detection_times(swarm, out);
    if (swarm->gap_ns != 0)
        fprintf(out, "  longest time without an owner: %" PRIu64 " ms\n",
                swarm->gap_ns / SL_MILLISECOND_NS);
    if (swarm->settled_count == 0)
        return;
    uint64_t p50_ns = sim_percentile(swarm->settled_ns, swarm->settled_count, 50);
    uint64_t max_ns = sim_percentile(swarm->settled_ns, swarm->settled_count, 100);
    fprintf(out,
            "  views equal after the last fault: p50 %" PRIu64 ".%" PRIu64 " s, max %" PRIu64
            ".%" PRIu64 " s\n",
            p50_ns / SL_SECOND_NS, p50_ns / 100000000 % 10, max_ns / SL_SECOND_NS,
            max_ns / 100000000 % 10);
}

static json_t *failure_kinds_to_json(const struct sim_swarm *swarm)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < swarm->kind_count; i++) {
        const struct sim_failure_kind *kind = &swarm->kinds[i];
        json_array_append_new(list, json_pack("{s:s, s:s, s:I, s:I, s:s}", "what",
                                              kind->verdict.what, "detail", kind->verdict.detail,
                                              "failed", (json_int_t)kind->failures, "first_seed",
                                              (json_int_t)kind->seed, "scenario", kind->file));
    }
    return list;
}

static json_t *action_counts_to_json(const struct sim_swarm *swarm)
{
    const char *name;
    json_t *verbs = json_object();
    for (uint32_t verb = 0; (name = sim_action_keyword(verb)) != NULL; verb++)
        json_object_set_new(verbs, name, json_integer((json_int_t)swarm->verb_seeds[verb]));
    return verbs;
}

static json_t *json_settle_time_percentile(struct sim_swarm *swarm, uint32_t percentile)
{
    uint64_t ns = sim_percentile(swarm->settled_ns, swarm->settled_count, percentile);
    return ns == SIM_NEVER ? json_null() : json_integer((json_int_t)ns);
}

static void report_json(struct sim_swarm *swarm, FILE *out)
{
    json_t *all =
        json_pack("{s:b, s:I, s:I, s:I, s:o, s:o, s:I, s:o, s:o, s:I}", "ok", swarm->failures == 0,
                  "first_seed", (json_int_t)swarm->first_seed, "seeds", (json_int_t)swarm->seeds,
                  "failed", (json_int_t)swarm->failures, "kinds", failure_kinds_to_json(swarm),
                  "verb_seeds", action_counts_to_json(swarm), "events", (json_int_t)swarm->events,
                  "settled_p50_ns", json_settle_time_percentile(swarm, 50), "settled_max_ns",
                  json_settle_time_percentile(swarm, 100), "wall_ms", (json_int_t)swarm->wall_ms);
    json_dumpf(all, out, JSON_COMPACT);
    fputc('\n', out);
    json_decref(all);
}

/* ---- the command ---- */

static const char usage[] =
    "usage: starling-sim swarm --duration TIME | --seeds N [--seed N]\n"
    "                          [--adversary KIND | --operations | --load | --tables |\n"
    "                           --handovers | --lists]\n"
    "                          [--out DIR] [--json]\n"
    "\n  Generates and runs a random scenario for each seed. After the faults end, all views must\n"
    "  converge. Failing scenarios are saved in DIR, and the first of each kind is minimized.\n"
    "  Exits with 0 if all passed, 1 if any failed, and 2 for a usage error. Ctrl-C stops the\n"
    "  search and prints the results.\n"
    "\n  With --adversary, one of 20 members sends arbitrary packets. signed: members sign,\n"
    "  with an authority; key: they have only the cluster key; silent: the scenarios of signed\n"
    "  without the forgeries, to compare times.\n"
    "\n  Each seed has a second scenario of operations: restarts, stalls and operator mistakes in "
    "a\n"
    "  small cluster, with a deadline for each recovery. Its third one has a steady load on\n"
    "  links of limited rate, and the delay of writes must return to normal after the faults.\n";

/* Time limit for minimizing one failure. */
#define SHRINK_MS 60000

struct request {
    uint32_t duration_ms, seeds;
    struct bench_u64 seed;
    const char *out_dir;
    enum sim_draft_adversary adversary;
    bool json;
    bool only_operations, only_load, only_tables, only_handovers, only_lists;
};

static volatile sig_atomic_t stopped;

static void handle_stop_signal(int signal)
{
    (void)signal;
    stopped = 1;
}

static void parse_options(int argc, char **argv, struct request *request)
{
    /* Indexed by enum sim_draft_adversary. */
    static const char *const adversaries[] = {"none", "signed", "key", "silent", NULL};
    uint32_t adversary = SIM_ADVERSARY_NONE;
    const struct bench_option options[] = {
        {"duration", BENCH_OPTION_DURATION, &request->duration_ms, 1000, 1000 * 3600000u,
         .help = "wall-clock time after which no more seeds are started"},
        {"seeds", BENCH_OPTION_NUMBER, &request->seeds, 1, UINT32_MAX, .help = "seeds to run"},
        {"seed", BENCH_OPTION_U64, &request->seed, .help = "the first seed (default: 1)"},
        {"adversary", BENCH_OPTION_WORD, &adversary, .words = adversaries,
         .help = "the kind of adversary"},
        {"operations", BENCH_OPTION_FLAG, &request->only_operations,
         .help = "run only the operations scenarios"},
        {"load", BENCH_OPTION_FLAG, &request->only_load, .help = "run only the load scenarios"},
        {"tables", BENCH_OPTION_FLAG, &request->only_tables,
         .help = "run scenarios of large tables under recurring faults instead"},
        {"handovers", BENCH_OPTION_FLAG, &request->only_handovers,
         .help = "run scenarios of planned changes without faults instead"},
        {"lists", BENCH_OPTION_FLAG, &request->only_lists,
         .help = "run scenarios in which the candidates of a group change instead"},
        {"out", BENCH_OPTION_TEXT, &request->out_dir, .help = "directory for failed scenarios"},
        {"json", BENCH_OPTION_FLAG, &request->json, .help = "print the result as JSON"},
        {.name = NULL},
    };
    *request = (struct request){.seed.value = 1, .out_dir = "."};
    bench_options_read(argc, argv, options, usage, 0);
    request->adversary = (enum sim_draft_adversary)adversary;
    if (request->only_operations + request->only_load + request->only_tables +
            request->only_handovers + request->only_lists + (adversary != SIM_ADVERSARY_NONE) >
        1)
        errx(2, "--operations, --load, --tables, --handovers, --lists and --adversary cannot be "
                "combined");
    if ((request->duration_ms == 0) == (request->seeds == 0))
        errx(2, "expected either --duration TIME or --seeds N");
}

static void save_failed_scenario(const struct sim_draft *draft, const struct sim_verdict *verdict,
                                 const char *file)
{
    char text[SIM_DRAFT_TEXT_BYTES];
    FILE *out = sim_draft_format_scenario(draft, text) ? fopen(file, "w") : NULL;
    if (out == NULL)
        err(1, "%s", file);
    fprintf(out, "# Did not hold: %s\n%s", verdict->what, text);
    if (fclose(out) != 0)
        err(1, "%s", file);
}

/*
 * Find or create the entry for this kind of failure. If the table is full, return a dummy entry
 * that is neither minimized nor summarized.
 */
static struct sim_failure_kind *get_failure_kind(struct sim_swarm *swarm, const char *what)
{
    static struct sim_failure_kind overflow = {.failures = 1};
    for (uint32_t i = 0; i < swarm->kind_count; i++) {
        if (strcmp(swarm->kinds[i].verdict.what, what) == 0)
            return &swarm->kinds[i];
    }
    return swarm->kind_count == SIM_KINDS_MAX ? &overflow : &swarm->kinds[swarm->kind_count++];
}

static void make_scenario_path(const struct request *request, uint64_t seed, const char *suffix,
                               char *file)
{
    int length =
        snprintf(file, PATH_MAX, "%s/swarm-%" PRIu64 "%s.scenario", request->out_dir, seed, suffix);
    if (length < 0 || length >= PATH_MAX)
        errx(2, "--out: path is too long");
}

/*
 * Save a failed scenario and print the command that reproduces it. Minimize the scenario if it is
 * the first failure of its kind.
 */
static void report_failure(struct sim_swarm *swarm, const struct request *request,
                           struct sim_draft *draft, const struct sim_verdict *verdict)
{
    FILE *out = request->json ? stderr : stdout;
    char file[PATH_MAX];
    make_scenario_path(request, draft->seed, "", file);
    save_failed_scenario(draft, verdict, file);
    fprintf(out, "FAILED seed %" PRIu64 ": %s: %s\n  %s run %s\n", draft->seed, verdict->what,
            verdict->detail, swarm->program, file);
    fflush(out);
    struct sim_failure_kind *kind = get_failure_kind(swarm, verdict->what);
    swarm->failures++;
    if (kind->failures++ != 0)
        return;
    kind->verdict = *verdict;
    kind->seed = draft->seed;
    sim_swarm_minimize_scenario(draft, &kind->verdict, SHRINK_MS);
    make_scenario_path(request, draft->seed, "-small", kind->file);
    save_failed_scenario(draft, &kind->verdict, kind->file);
}

static void append_time(uint64_t **times_ns, uint32_t *count, uint64_t time_ns)
{
    if (time_ns == UINT64_MAX)
        return;
    *times_ns = realloc(*times_ns, (*count + 1) * sizeof(**times_ns));
    if (*times_ns == NULL)
        err(1, "cannot allocate memory for statistics");
    (*times_ns)[(*count)++] = time_ns;
}

static void record_result(struct sim_swarm *swarm, const struct sim_verdict *verdict)
{
    swarm->seeds++;
    swarm->events += verdict->events;
    for (uint32_t verb = 0; verb < 64; verb++)
        swarm->verb_seeds[verb] += verdict->verbs >> verb & 1;
    append_time(&swarm->settled_ns, &swarm->settled_count, verdict->settled_ns);
    append_time(&swarm->detected_ns, &swarm->detected_count, verdict->detected_ns);
}

static struct sim_verdict run_generated_scenario(const struct sim_draft *draft)
{
    struct sim_verdict verdict;
    char text[SIM_DRAFT_TEXT_BYTES];
    if (!sim_draft_format_scenario(draft, text))
        errx(1, "seed %" PRIu64 " generates an invalid scenario; please report this bug",
             draft->seed);
    sim_swarm_run_scenario(text, &verdict);
    return verdict;
}

/* Run another scenario of a seed and add its result to *verdict, unless one has failed. */
static void run_next_scenario(void (*generate)(struct sim_draft *, uint64_t), uint64_t seed,
                              struct sim_draft *draft, struct sim_verdict *verdict)
{
    const struct sim_verdict earlier = *verdict;
    if (earlier.what[0] != '\0')
        return;
    generate(draft, seed);
    *verdict = run_generated_scenario(draft);
    verdict->events += earlier.events;
    verdict->verbs |= earlier.verbs;
    verdict->settled_ns = earlier.settled_ns;
}

/* Generate and run the scenarios for one random seed, stopping at the first failure. */
static void run_seed_scenarios(struct sim_swarm *swarm, const struct request *request,
                               uint64_t seed)
{
    static struct sim_draft draft;
    struct sim_verdict verdict = {.settled_ns = SIM_NEVER};
    if (request->adversary != SIM_ADVERSARY_NONE)
        sim_draft_generate_adversary(&draft, seed, request->adversary);
    else if (request->only_tables)
        sim_draft_generate_tables(&draft, seed);
    else if (request->only_handovers)
        sim_draft_generate_handovers(&draft, seed);
    else if (request->only_lists)
        sim_draft_generate_lists(&draft, seed);
    else
        sim_draft_generate(&draft, seed);
    if (!request->only_operations && !request->only_load)
        verdict = run_generated_scenario(&draft);
    const bool has_more = request->adversary == SIM_ADVERSARY_NONE && !request->only_handovers &&
                          !request->only_lists;
    if (has_more && !request->only_load && !request->only_tables)
        run_next_scenario(sim_draft_generate_operations, seed, &draft, &verdict);
    if (has_more && !request->only_operations)
        run_next_scenario(sim_draft_generate_load, seed, &draft, &verdict);
    if (draft.gap_ms != 0)
        swarm->gap_ns = SL_MAX(swarm->gap_ns, verdict.gap_ns);
    if (verdict.interrupted)
        return;
    record_result(swarm, &verdict);
    if (verdict.what[0] != '\0')
        report_failure(swarm, request, &draft, &verdict);
}

int sim_swarm_main(int argc, char **argv, const char *program)
{
    static struct sim_swarm swarm;
    struct request request;
    parse_options(argc, argv, &request);
    if (access(request.out_dir, W_OK) != 0)
        err(2, "--out %s", request.out_dir);
    /* Omit SA_RESTART, so that the signal interrupts waitpid(). */
    const struct sigaction on_stop = {.sa_handler = handle_stop_signal};
    sigaction(SIGINT, &on_stop, NULL);
    sigaction(SIGTERM, &on_stop, NULL);
    swarm.program = program;
    swarm.first_seed = request.seed.value;
    fprintf(stderr, "swarm: from seed %" PRIu64 "; Ctrl-C stops and prints the results\n",
            request.seed.value);
    bool is_terminal = isatty(STDERR_FILENO) != 0;
    uint64_t began_ms = sim_wall_ms();
    while (!stopped && !ferror(stdout) && (request.seeds == 0 || swarm.seeds < request.seeds) &&
           (request.duration_ms == 0 || sim_wall_ms() - began_ms < request.duration_ms)) {
        run_seed_scenarios(&swarm, &request, request.seed.value + swarm.seeds);
        if (is_terminal)
            fprintf(stderr, "\r%" PRIu64 " seeds, %" PRIu64 " failed \r", swarm.seeds,
                    swarm.failures);
    }
    swarm.wall_ms = sim_wall_ms() - began_ms;
    (request.json ? report_json : report_text)(&swarm, stdout);
    free(swarm.settled_ns);
    free(swarm.detected_ns);
    return swarm.failures == 0 ? 0 : 1;
}
