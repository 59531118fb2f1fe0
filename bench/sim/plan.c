/* SPDX-License-Identifier: BSD-3-Clause */
/* Tries proposals, and finds out what is in the way if none meets the demand. */
#include "bench/sim/plan.h"

#include <unistd.h>

#include "bench/sim/plot.h"

#define PLOT_NAME "starling-plan.svg"

static uint32_t find_failures(const struct sim_demand *d, const struct sim_trial *t)
{
    bool late = d->detect_ns != 0 && t->detect_p99_ns > d->detect_ns;
    uint32_t failures = 0;
    failures |= t->busiest_bytes > d->budget_bytes ? SIM_FAILS_BUDGET : 0;
    failures |= t->false_deaths != 0 ? SIM_FAILS_HEALTHY : 0;
    failures |= late || t->detect_p99_ns == SIM_NEVER ? SIM_FAILS_DETECT : 0;
    return failures;
}

static void try_out(const struct sim_demand *d, struct sim_proposal *p)
{
    if (p->unfit[0] != '\0')
        return;
    sim_trial_run(d, p);
    p->failures = find_failures(d, &p->trial);
}

static bool is_better(const struct sim_proposal *a, const struct sim_proposal *b, bool by_cost)
{
    if (b == NULL)
        return true;
    return by_cost ? a->trial.quiet_bytes < b->trial.quiet_bytes
                   : a->trial.detect_p99_ns < b->trial.detect_p99_ns;
}

/* Chooses among the proposals whose only failures are `forgiven`: the cheapest if a detection time
 * is demanded and met, else the quickest. */
static const struct sim_proposal *find_best(const struct sim_plan *plan, uint32_t forgiven)
{
    const struct sim_proposal *best = NULL;
    bool by_cost = plan->demand.detect_ns != 0 && forgiven == 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct sim_proposal *p = &plan->all[i];
        if ((p->failures & ~forgiven) == 0 && p->trial.detect_p99_ns != SIM_NEVER &&
            is_better(p, best, by_cost))
            best = p;
    }
    return best;
}

/* ---- if nothing meets the demand ---- */

/* Finds the cheapest proposal that meets the changed demand `d`. */
static bool would_do(const struct sim_demand *d, struct sim_proposal *rest)
{
    struct sim_proposal all[SIM_PROPOSALS_MAX];
    for (uint32_t i = sim_proposals_make(d, all); i-- > 0;) {
        try_out(d, &all[i]);
        *rest = all[i];
        if (all[i].failures == 0)
            return true;
    }
    return false;
}

static bool is_detection(struct sim_plan *plan)
{
    const struct sim_proposal *rest = find_best(plan, SIM_FAILS_DETECT);
    if (rest == NULL)
        return false;
    plan->rest = *rest;
    plan->obstacle = "--detect";
    plan->instead = "without it";
    return true;
}

/* The conditions that the profiles are designed for. */
#define USUAL_BUDGET_BYTES    100000
#define USUAL_LOSS_MILLIONTHS (SIM_MILLION / 100)

static bool is_budget(struct sim_plan *plan)
{
    struct sim_demand d = plan->demand;
    if (d.budget_bytes >= USUAL_BUDGET_BYTES)
        return false;
    d.budget_bytes = USUAL_BUDGET_BYTES;
    plan->obstacle = "--budget";
    plan->instead = "with 100KB/s";
    return would_do(&d, &plan->rest);
}

static bool is_loss(struct sim_plan *plan)
{
    struct sim_demand d = plan->demand;
    if (d.loss_millionths <= USUAL_LOSS_MILLIONTHS)
        return false;
    d.loss_millionths = USUAL_LOSS_MILLIONTHS;
    plan->obstacle = "--loss";
    plan->instead = "with 1%";
    return would_do(&d, &plan->rest);
}

static void find_obstacle(struct sim_plan *plan)
{
    if (!is_detection(plan) && !is_budget(plan) && !is_loss(plan))
        plan->obstacle = NULL;
}

/* ---- the command ---- */

/* Returns whether the picture is there. */
static bool draw(const struct sim_plan *plan, const char *svg)
{
    struct sim_plot_line lines[SIM_PROPOSALS_MAX];
    char folder[SIM_PLOT_FOLDER_BYTES], title[128];
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct sim_proposal *p = &plan->all[i];
        if (p->trial.curve.count != 0)
            lines[count++] = (struct sim_plot_line){&p->trial.curve, p->name, i};
    }
    if (count == 0)
        return false;
    snprintf(title, sizeof(title), "Who knows of a death, and how soon   (%u simulated members)",
             plan->all[lines[0].colour].trial.members);
    sim_plot_begin(folder);
    sim_plot_lines(lines, count, title, folder, svg);
    bool drawn = sim_plot_draw(folder);
    sim_plot_end(folder);
    return drawn;
}

static void answer(const struct sim_plan *plan)
{
    char svg[PATH_MAX];
    const char *folder = plan->demand.folder;
    bool fits = folder != NULL && snprintf(svg, sizeof(svg), "%s/" PLOT_NAME, folder) < PATH_MAX;
    if (isatty(STDERR_FILENO))
        fputs("\r\033[K", stderr);
    if (plan->demand.json) {
        sim_plan_json(plan, fits && draw(plan, svg) ? svg : NULL, stdout);
        return;
    }
    sim_plan_text(plan, stdout);
    fflush(stdout);
    if (fits && draw(plan, svg))
        sim_plot_say(svg);
}

/* A node's own configuration is compared with others only if it fails the demand. */
static void try_config(struct sim_plan *plan, const struct sl_options *config)
{
    sim_proposal_of_config(&plan->demand, config, &plan->all[0]);
    try_out(&plan->demand, &plan->all[0]);
    plan->count = 1;
}

int sim_plan_main(int argc, char **argv)
{
    static struct sim_plan plan;
    static struct sl_options config;
    sim_demand_read(&plan.demand, argc, argv, &config);
    if (plan.demand.config != NULL)
        try_config(&plan, &config);
    if (plan.count == 0 || plan.all[0].failures != 0) {
        uint32_t first = plan.count;
        plan.count += sim_proposals_make(&plan.demand, &plan.all[first]);
        for (uint32_t i = first; i < plan.count; i++)
            try_out(&plan.demand, &plan.all[i]);
    }
    plan.best = find_best(&plan, 0);
    if (plan.best == NULL)
        find_obstacle(&plan);
    answer(&plan);
    return sim_plan_holds(&plan) ? 0 : 1;
}
