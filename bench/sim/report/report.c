/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/report/report.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>

#include "bench/sim/report/curve.h"
#include "lib/base/macros.h"

static enum sim_unit expectation_unit(const struct sim_expect *expect)
{
    if (expect->kind == SIM_EXPECT_EQUAL && expect->has_sample_time)
        return SIM_UNIT_SHARE;
    if (expect->kind == SIM_EXPECT_COUNT || expect->kind == SIM_EXPECT_FLAPS ||
        expect->kind == SIM_EXPECT_CHANGES)
        return SIM_UNIT_COUNT;
    return expect->kind == SIM_EXPECT_METRIC ? sim_metric_unit((enum sim_metric)expect->metric)
                                             : SIM_UNIT_NS;
}

static void format_value(enum sim_unit unit, uint64_t value, char *out, size_t out_bytes)
{
    if (unit == SIM_UNIT_NS && value == SIM_NEVER)
        snprintf(out, out_bytes, "never");
    else if (unit == SIM_UNIT_NS && value > 0 && value < SL_MILLISECOND_NS)
        snprintf(out, out_bytes, "0.%06" PRIu64 " s", value / 1000);
    else if (unit == SIM_UNIT_NS)
        snprintf(out, out_bytes, "%" PRIu64 ".%03" PRIu64 " s", value / SL_SECOND_NS,
                 value / 1000000 % 1000);
    else if (unit == SIM_UNIT_SHARE)
        snprintf(out, out_bytes, "%" PRIu64 ".%02" PRIu64 "%%", value / 10000, value / 100 % 100);
    else if (unit == SIM_UNIT_BYTES)
        snprintf(out, out_bytes, "%" PRIu64 ".%03" PRIu64 " KB", value / 1000, value % 1000);
    else
        snprintf(out, out_bytes, "%" PRIu64, value);
}

static bool print_violations(const struct sim_world *world, FILE *out)
{
    bool ok = true;
    for (int rule = 0; rule < SIM_RULE_COUNT; rule++) {
        uint64_t broken = world->invariants.broken[rule];
        if (broken == 0)
            continue;
        ok = false;
        fprintf(out, "BROKEN %s: %" PRIu64 " times, first %s\n", sim_rule_text((enum sim_rule)rule),
                broken, world->invariants.first[rule]);
    }
    return ok;
}

/* Omit the metrics that are 0, most of which belong to features that the scenario does not use. */
static void print_metrics(const struct sim_world *world, FILE *out)
{
    char value[48];
    for (int m = 0; m < SIM_METRIC_COUNT; m++) {
        enum sim_metric metric = (enum sim_metric)m;
        if (world->metrics.values[m] == 0)
            continue;
        format_value(sim_metric_unit(metric), world->metrics.values[m], value, sizeof(value));
        fprintf(out, "  %-22s %14s  %s\n", sim_metric_name(metric), value, sim_metric_text(metric));
    }
    fputs("  All other metrics are 0 or were not measured; --json lists them.\n", out);
}

bool sim_report_text(struct sim_world *world, const struct sim_cost *cost, FILE *out)
{
    const struct sim_scenario *scenario = world->scenario;
    char value[48];
    bool ok = true;
    fprintf(out, "%s: %u nodes, %" PRIu64 " s, seed %" PRIu64 ", trace %016" PRIx64 "\n",
            scenario->path, scenario->node_count, scenario->run_ns / SL_SECOND_NS, world->seed,
            world->trace);
    print_metrics(world, out);
    sim_curve_print(world, out);
    for (uint32_t i = 0; i < scenario->expect_count; i++) {
        uint64_t measured;
        bool held = sim_expect_evaluate(world, &scenario->expects[i], &measured);
        ok &= held;
        format_value(expectation_unit(&scenario->expects[i]), measured, value, sizeof(value));
        fprintf(out, "%s line %u: %s: %s\n", held ? "ok    " : "FAILED", scenario->expects[i].line,
                scenario->expects[i].text, value);
    }
    ok &= print_violations(world, out);
    uint64_t run_ms = cost->wall_ms - cost->build_ms + 1;
    fprintf(out,
            "%s: %" PRIu64 " ms (%" PRIu64 " to build), %" PRIu64 " events/s, %" PRIu64 " MB\n",
            ok ? "held" : "did not hold", cost->wall_ms, cost->build_ms,
            world->metrics.values[SIM_METRIC_events] * 1000 / run_ms, cost->resident_mb);
    return ok;
}

/* Convert a value to JSON. A duration of SIM_NEVER becomes null. */
static json_t *json_value(enum sim_unit unit, uint64_t value)
{
    if (unit == SIM_UNIT_NS && value == SIM_NEVER)
        return json_null();
    return json_integer((json_int_t)value);
}

static json_t *json_metrics(const struct sim_metrics *metrics)
{
    json_t *all = json_object();
    for (int m = 0; m < SIM_METRIC_COUNT; m++) {
        enum sim_metric metric = (enum sim_metric)m;
        json_object_set_new(all, sim_metric_name(metric),
                            json_value(sim_metric_unit(metric), metrics->values[m]));
    }
    return all;
}

/* Include the raw latencies so that percentiles can be computed across runs. */
static void json_add_latencies(const struct sim_world *world, const struct sim_expect *expect,
                               json_t *one)
{
    uint32_t count;
    uint64_t *values = sim_expect_collect_latencies(world, expect, &count);
    if (values == NULL)
        return;
    json_t *list = json_array();
    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(list, json_value(SIM_UNIT_NS, values[i]));
    free(values);
    json_object_set_new(one, "percentile", json_integer((json_int_t)expect->percentile));
    json_object_set_new(one, "within_ns", json_integer((json_int_t)expect->within_ns));
    json_object_set_new(one, "latencies_ns", list);
}

static void json_add_metric(const struct sim_expect *expect, json_t *one)
{
    json_object_set_new(one, "compare", json_string(sim_comparison_symbol(expect->compare)));
    json_object_set_new(one, "value", json_integer((json_int_t)expect->value));
    json_object_set_new(one, "added", json_boolean(sim_expect_is_summed(expect)));
}

/* Add the flags that control how several runs are combined. */
static void json_add_merge_flags(const struct sim_expect *expect, json_t *one)
{
    json_object_set_new(one, "none_holds", json_boolean(expect->kind == SIM_EXPECT_REVIVED));
    json_object_set_new(one, "wants_much", json_boolean(sim_expect_is_lower_bound(expect)));
}

static json_t *expectations_to_json(struct sim_world *world, bool *ok)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < world->scenario->expect_count; i++) {
        const struct sim_expect *expect = &world->scenario->expects[i];
        uint64_t measured;
        bool held = sim_expect_evaluate(world, expect, &measured);
        *ok &= held;
        json_t *one =
            json_pack("{s:s, s:i, s:b, s:o}", "text", expect->text, "line", (int)expect->line, "ok",
                      held, "measured", json_value(expectation_unit(expect), measured));
        json_add_latencies(world, expect, one);
        if (sim_expect_is_comparison(expect))
            json_add_metric(expect, one);
        json_add_merge_flags(expect, one);
        json_array_append_new(list, one);
    }
    return list;
}

static json_t *json_invariants(const struct sim_world *world, bool *ok)
{
    json_t *list = json_array();
    for (int rule = 0; rule < SIM_RULE_COUNT; rule++) {
        if (world->invariants.broken[rule] == 0)
            continue;
        *ok = false;
        json_array_append_new(list, json_pack("{s:s, s:I, s:s}", "rule",
                                              sim_rule_text((enum sim_rule)rule), "times",
                                              (json_int_t)world->invariants.broken[rule], "first",
                                              world->invariants.first[rule]));
    }
    return list;
}

bool sim_report_json(struct sim_world *world, const struct sim_cost *cost, FILE *out)
{
    char trace[17];
    bool ok = true;
    json_t *expects = expectations_to_json(world, &ok);
    json_t *broken = json_invariants(world, &ok);
    snprintf(trace, sizeof(trace), "%016" PRIx64, world->trace);
    json_t *all = json_pack("{s:b, s:s, s:I, s:s, s:o, s:o, s:o, s:I, s:I}", "ok", ok, "scenario",
                            world->scenario->path, "seed", (json_int_t)world->seed, "trace_hash",
                            trace, "expectations", expects, "broken", broken, "metrics",
                            json_metrics(&world->metrics), "wall_ms", (json_int_t)cost->wall_ms,
                            "resident_mb", (json_int_t)cost->resident_mb);
    json_dumpf(all, out, JSON_COMPACT);
    fputc('\n', out);
    json_decref(all);
    return ok;
}
