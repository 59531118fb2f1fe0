/* SPDX-License-Identifier: BSD-3-Clause */
/* The answer of `starling-sim plan`: what to do first, then the figures. */
#include <inttypes.h>
#include <jansson.h>
#include <string.h>

#include "bench/sim/plan.h"
#include "bench/sim/report.h"

struct figure {
    char text[32];
};

static struct figure time_text(uint64_t ns)
{
    struct figure f;
    if (ns == SIM_NEVER)
        snprintf(f.text, sizeof(f.text), "never");
    else if (ns < 1000000000)
        snprintf(f.text, sizeof(f.text), "%" PRIu64 " ms", ns / 1000000);
    else
        snprintf(f.text, sizeof(f.text), "%.1f s", (double)ns / 1e9);
    return f;
}

static struct figure bytes_text(uint64_t bytes)
{
    struct figure f;
    snprintf(f.text, sizeof(f.text), "%.1f KB", (double)bytes / 1e3);
    return f;
}

/* Why the proposal does not meet the demand; the worst first. */
static void explain(const struct sim_proposal *p, char *out, size_t out_bytes)
{
    const struct sim_trial *t = &p->trial;
    if (p->unfit[0] != '\0')
        snprintf(out, out_bytes, "%s", p->unfit);
    else if ((p->failures & SIM_FAILS_HEALTHY) != 0)
        snprintf(out, out_bytes, "declares healthy members dead");
    else if (t->detect_p99_ns == SIM_NEVER)
        snprintf(out, out_bytes, "some deaths stay unknown");
    else if ((p->failures & SIM_FAILS_BUDGET) != 0)
        snprintf(out, out_bytes, "needs a larger budget");
    else if ((p->failures & SIM_FAILS_DETECT) != 0)
        snprintf(out, out_bytes, "detects too late");
    else
        snprintf(out, out_bytes, "meets it");
}

/* ---- text output ---- */

static void write_figures(const struct sim_proposal *p, FILE *out)
{
    fprintf(out, ": a death is known after %s (p99 %s), and no member needs more than %s/s\n",
            time_text(p->trial.detect_p50_ns).text, time_text(p->trial.detect_p99_ns).text,
            bytes_text(p->trial.busiest_bytes).text);
}

static void write_answer(const struct sim_plan *plan, FILE *out)
{
    char why[128];
    const struct sim_proposal *first = &plan->all[0];
    bool is_config = plan->demand.config != NULL;
    if (is_config && first->failures != 0) {
        explain(first, why, sizeof(why));
        fprintf(out, "%s does not meet this (%s); ", first->name, why);
    }
    if (plan->best != NULL)
        fprintf(out, "%s%s meets this", is_config && plan->best == first ? "" : "profile ",
                plan->best->name);
    else if (plan->obstacle != NULL)
        fprintf(out, "nothing meets this, because %s is in the way; %s, profile %s would do",
                plan->obstacle, plan->instead, plan->rest.name);
    else
        fprintf(out, "nothing meets this, and no single demand is in the way: ask for less\n");
    if (plan->best != NULL || plan->obstacle != NULL)
        write_figures(plan->best != NULL ? plan->best : &plan->rest, out);
}

/* Most of the time from a crash until others know is the pause that they must permit. */
static void write_hint(const struct sim_plan *plan, FILE *out)
{
    const struct sim_demand *d = &plan->demand;
    if (plan->obstacle != NULL && d->detect_ns != 0 &&
        plan->rest.trial.detect_p99_ns < d->detect_ns + d->pause_ns)
        fprintf(out,
                "If members never stand still for as long as %s, ask again with a shorter "
                "--pause.\n",
                time_text(d->pause_ns).text);
}

/* The lines for starlingd.conf. A node's own configuration has them already. */
static void write_settings(const struct sim_proposal *p, FILE *out)
{
    fprintf(out, "\n[cluster]\nprofile = %s\n", p->profile);
    if (p->knob_count != 0)
        fprintf(out, "[protocol]\n");
    for (uint32_t i = 0; i < p->knob_count; i++)
        fprintf(out, "%s = %s\n", p->knobs[i].key, p->knobs[i].value);
}

/* Returns the last part of a path; the answer's first line has the whole path. */
static const char *short_name(const struct sim_proposal *p)
{
    const char *slash = strrchr(p->name, '/');
    return slash == NULL ? p->name : slash + 1;
}

static void write_row(const struct sim_proposal *p, int wide, FILE *out)
{
    const struct sim_trial *t = &p->trial;
    char verdict[128];
    explain(p, verdict, sizeof(verdict));
    fprintf(out, "%-*s", wide, short_name(p));
    if (p->unfit[0] == '\0')
        fprintf(out, "%8s %8s %8s %7" PRIu64 " %9s %9s", time_text(t->detect_p50_ns).text,
                time_text(t->detect_p99_ns).text, time_text(t->all_know_ns).text, t->false_deaths,
                bytes_text(t->quiet_bytes).text, bytes_text(t->busiest_bytes).text);
    fprintf(out, "  %s\n", verdict);
}

static void write_table(const struct sim_plan *plan, FILE *out)
{
    int wide = 8;
    for (uint32_t i = 0; i < plan->count; i++) {
        int length = (int)strlen(short_name(&plan->all[i]));
        wide = length > wide ? length : wide;
    }
    fprintf(out, "\n%-*s%17s %8s %7s %19s\n%-*s%8s %8s %8s %7s %9s %9s\n", wide, "", "death known",
            "by all", "false", "a member's bytes/s", wide, "", "median", "p99", "at most", "deaths",
            "quiet", "busiest");
    for (uint32_t i = 0; i < plan->count; i++)
        write_row(&plan->all[i], wide, out);
}

void sim_plan_text(const struct sim_plan *plan, FILE *out)
{
    const struct sim_proposal *p = plan->best != NULL ? plan->best : &plan->rest;
    bool is_own = plan->demand.config != NULL && plan->best == &plan->all[0];
    write_answer(plan, out);
    write_hint(plan, out);
    if (!is_own && (plan->best != NULL || plan->obstacle != NULL))
        write_settings(p, out);
    write_table(plan, out);
    if (p->trial.members != 0 && p->trial.members < plan->demand.members)
        fprintf(out,
                "%" PRIu32 " members were simulated, with the pauses and crashes of %" PRIu32
                "; the times have a gossip round more for each doubling.\n",
                p->trial.members, p->trial.events_of);
}

/* ---- JSON output ---- */

static json_t *json_settings(const struct sim_proposal *p)
{
    json_t *all = json_object();
    for (uint32_t i = 0; i < p->knob_count; i++)
        json_object_set_new(all, p->knobs[i].key, json_string(p->knobs[i].value));
    return all;
}

static json_t *json_proposal(const struct sim_proposal *p)
{
    char verdict[128];
    const struct sim_trial *t = &p->trial;
    explain(p, verdict, sizeof(verdict));
    json_t *one =
        json_pack("{s:s, s:s, s:o, s:b, s:s}", "name", p->name, "profile", p->profile, "protocol",
                  json_settings(p), "ok", p->failures == 0, "verdict", verdict);
    if (p->unfit[0] != '\0')
        return one;
    json_t *figures = json_pack(
        "{s:i, s:i, s:o, s:o, s:o, s:I, s:I, s:I}", "members", (int)t->members, "deaths",
        (int)t->deaths, "detect_p50_ns", sim_report_json_value(SIM_UNIT_NS, t->detect_p50_ns),
        "detect_p99_ns", sim_report_json_value(SIM_UNIT_NS, t->detect_p99_ns), "all_know_ns",
        sim_report_json_value(SIM_UNIT_NS, t->all_know_ns), "false_deaths",
        (json_int_t)t->false_deaths, "quiet_bytes", (json_int_t)t->quiet_bytes, "busiest_bytes",
        (json_int_t)t->busiest_bytes);
    json_object_set_new(one, "simulated", figures);
    return one;
}

bool sim_plan_holds(const struct sim_plan *plan)
{
    return plan->demand.config != NULL ? plan->all[0].failures == 0 : plan->best != NULL;
}

void sim_plan_json(const struct sim_plan *plan, const char *plot, FILE *out)
{
    json_t *tried = json_array();
    for (uint32_t i = 0; i < plan->count; i++)
        json_array_append_new(tried, json_proposal(&plan->all[i]));
    json_t *all = json_pack("{s:b, s:i, s:o, s:s?, s:o, s:s?}", "ok", sim_plan_holds(plan),
                            "members", (int)plan->demand.members, "best",
                            plan->best != NULL ? json_proposal(plan->best) : json_null(),
                            "obstacle", plan->obstacle, "tried", tried, "plot", plot);
    if (plan->obstacle != NULL)
        json_object_set_new(all, "otherwise", json_proposal(&plan->rest));
    json_dumpf(all, out, JSON_COMPACT);
    fputc('\n', out);
    json_decref(all);
}
