/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "bench/sim/base/metrics.h"
#include "bench/sim/language/scenario_lines.h"
#include "lib/base/macros.h"

#define KINDS                                                                                \
    "dead, removed, revoked, disseminated, unreachable, reachable, joined, revived, flaps, " \
    "changes, views, state, states, policies or a metric"

static bool parse_rounds(struct sim_parser *parser, struct sim_expect *expect)
{
    return sim_parse_number(parser, "a number of rounds", &expect->within_rounds) &&
           (sim_accept_keyword(parser, "round") || sim_require_keyword(parser, "rounds"));
}

/* Return whether the last word is "rounds", as in "6 rounds" instead of "6s". */
static bool is_deadline_in_rounds(const struct sim_parser *parser)
{
    const char *last = parser->words[parser->count - 1];
    return strcmp(last, "rounds") == 0 || strcmp(last, "round") == 0;
}

static bool parse_percentile_and_deadline(struct sim_parser *parser, struct sim_expect *expect)
{
    static const struct {
        const char *word;
        uint32_t percentile;
    } known[] = {{"p50", 50}, {"p90", 90}, {"p99", 99}, {"max", 100}};
    expect->percentile = 100;
    for (size_t i = 0; i < SL_COUNT_OF(known); i++) {
        if (sim_accept_keyword(parser, known[i].word)) {
            expect->percentile = known[i].percentile;
            break;
        }
    }
    if (!sim_require_keyword(parser, "within"))
        return false;
    if (expect->kind == SIM_EXPECT_DISSEMINATED && is_deadline_in_rounds(parser))
        return parse_rounds(parser, expect);
    return sim_parse_duration(parser, &expect->within_ns);
}

/*
 * Parse a node set, or the keyword passed in `all` (such as "crashed"), which selects every
 * affected node.
 */
static bool parse_observed_members(struct sim_parser *parser, const struct sim_scenario *scenario,
                                   const char *all, struct sim_expect *expect)
{
    expect->selector.kind = SIM_PICK_ALL;
    return sim_accept_keyword(parser, all) ||
           sim_parse_node_set(parser, scenario, &expect->selector);
}

static bool parse_dissemination(struct sim_parser *parser, const struct sim_scenario *scenario,
                                struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_DISSEMINATED;
    return parse_observed_members(parser, scenario, "updated", expect) &&
           sim_require_keyword(parser, "at") && sim_parse_percentage(parser, &expect->millionths) &&
           parse_percentile_and_deadline(parser, expect);
}

static bool parse_expect_state(struct sim_parser *parser, const struct sim_scenario *scenario,
                               struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_STATE;
    return parse_observed_members(parser, scenario, "written", expect) &&
           sim_require_keyword(parser, "at") && sim_parse_percentage(parser, &expect->millionths) &&
           parse_percentile_and_deadline(parser, expect);
}

static bool parse_expect_removed(struct sim_parser *parser, const struct sim_scenario *scenario,
                                 struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_REMOVED;
    return parse_observed_members(parser, scenario, "removed", expect) &&
           sim_require_keyword(parser, "at") && sim_parse_percentage(parser, &expect->millionths) &&
           parse_percentile_and_deadline(parser, expect);
}

static bool parse_expect_revoked(struct sim_parser *parser, const struct sim_scenario *scenario,
                                 struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_REVOKED;
    return parse_observed_members(parser, scenario, "revoked", expect) &&
           sim_require_keyword(parser, "at") && sim_parse_percentage(parser, &expect->millionths) &&
           parse_percentile_and_deadline(parser, expect);
}

static bool parse_expect_zone_reachability(struct sim_parser *parser,
                                           const struct sim_scenario *scenario,
                                           enum sim_expect_kind kind, struct sim_expect *expect)
{
    expect->kind = kind;
    uint32_t number;
    if (!sim_require_keyword(parser, "zone") || !sim_parse_zone(parser, scenario, &number))
        return false;
    expect->selector = sim_selector_from_range(number, number);
    return sim_require_keyword(parser, "at") && sim_parse_percentage(parser, &expect->millionths) &&
           parse_percentile_and_deadline(parser, expect);
}

static bool parse_expect_dead(struct sim_parser *parser, const struct sim_scenario *scenario,
                              struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_DEAD;
    if (!parse_observed_members(parser, scenario, "crashed", expect) ||
        !sim_require_keyword(parser, "at") || !sim_parse_percentage(parser, &expect->millionths))
        return false;
    expect->after_first = sim_accept_keyword(parser, "after");
    return (!expect->after_first || sim_require_keyword(parser, "first")) &&
           parse_percentile_and_deadline(parser, expect);
}

static bool parse_expect_joined(struct sim_parser *parser, const struct sim_scenario *scenario,
                                struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_JOINED;
    return sim_parse_node_set(parser, scenario, &expect->selector) &&
           parse_percentile_and_deadline(parser, expect);
}

/* Parse an optional "at TIME". Return false if it is absent or invalid. */
static bool parse_at_time(struct sim_parser *parser, struct sim_expect *expect)
{
    expect->has_sample_time = sim_accept_keyword(parser, "at");
    return expect->has_sample_time && sim_parse_duration(parser, &expect->at_ns);
}

/* Parse `SET [by SET]`: the members that are observed and, optionally, the observing nodes. */
static bool parse_members_and_observers(struct sim_parser *parser,
                                        const struct sim_scenario *scenario,
                                        struct sim_expect *expect)
{
    expect->viewers.kind = SIM_PICK_ALL;
    return sim_parse_node_set(parser, scenario, &expect->selector) &&
           (!sim_accept_keyword(parser, "by") ||
            sim_parse_node_set(parser, scenario, &expect->viewers));
}

static bool parse_expect_revived(struct sim_parser *parser, const struct sim_scenario *scenario,
                                 struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_REVIVED;
    return parse_members_and_observers(parser, scenario, expect) &&
           parse_percentile_and_deadline(parser, expect);
}

static bool parse_views_equal(struct sim_parser *parser, struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_EQUAL;
    if (!sim_require_keyword(parser, "equal") || !sim_require_keyword(parser, "at") ||
        !sim_parse_percentage(parser, &expect->millionths))
        return false;
    return parse_at_time(parser, expect) || (sim_require_keyword(parser, "within") &&
                                             sim_parse_duration(parser, &expect->within_ns));
}

static bool parse_states_equal(struct sim_parser *parser, struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_STATES;
    if (!sim_require_keyword(parser, "equal") || !sim_require_keyword(parser, "at") ||
        !sim_parse_percentage(parser, &expect->millionths))
        return false;
    if (expect->millionths <= SIM_MILLION / 2)
        return sim_parse_error(parser, "'states equal' must apply to more than half of the nodes");
    return sim_require_keyword(parser, "within") && sim_parse_duration(parser, &expect->within_ns);
}

static bool parse_policies_equal(struct sim_parser *parser, struct sim_expect *expect)
{
    expect->kind = SIM_EXPECT_POLICIES;
    return sim_require_keyword(parser, "equal") && sim_require_keyword(parser, "at") &&
           sim_parse_percentage(parser, &expect->millionths) &&
           sim_require_keyword(parser, "within") && sim_parse_duration(parser, &expect->within_ns);
}

/* Unlike a probability, a ratio can exceed 100%. */
static bool parse_percentage(struct sim_parser *parser, uint64_t *value)
{
    const char *rest;
    if (!sim_parser_at_line_end(parser) &&
        sim_parse_digits(parser->words[parser->next], value, &rest) && strcmp(rest, "%") == 0 &&
        *value <= UINT32_MAX) {
        *value *= SIM_MILLION / 100;
        parser->next++;
        return true;
    }
    uint32_t millionths = 0;
    bool ok = sim_parse_percentage(parser, &millionths);
    *value = millionths;
    return ok;
}

static bool parse_value(struct sim_parser *parser, struct sim_expect *expect)
{
    switch (sim_metric_unit((enum sim_metric)expect->metric)) {
    case SIM_UNIT_COUNT:
        return sim_parse_number(parser, "a whole number", &expect->value);
    case SIM_UNIT_BYTES:
        return sim_parse_size(parser, &expect->value);
    case SIM_UNIT_NS:
        return sim_parse_duration(parser, &expect->value);
    case SIM_UNIT_SHARE:
        return parse_percentage(parser, &expect->value);
    }
    return false;
}

static bool parse_comparison(struct sim_parser *parser, struct sim_expect *expect)
{
    /* Indexed by enum sim_compare. */
    static const char *const signs[] = {"<=", "<", "==", ">="};
    for (uint32_t i = 0; i < SL_COUNT_OF(signs); i++) {
        if (!sim_accept_keyword(parser, signs[i]))
            continue;
        expect->compare = (enum sim_compare)i;
        return parse_value(parser, expect);
    }
    const char *sign = sim_parse_next_word(parser, "'<=', '<', '==' or '>='");
    return sign != NULL &&
           sim_parse_error(parser, "unknown operator '%s'; expected '<=', '<', '==' or '>='", sign);
}

/* Parse a limit on the number of events that any one node reports about any one member. */
static bool parse_event_count_limit(struct sim_parser *parser, const struct sim_scenario *scenario,
                                    enum sim_expect_kind kind, struct sim_expect *expect)
{
    expect->kind = kind;
    /* Borrow a metric whose unit is a count, so that the limit is treated as a plain number. */
    expect->metric = SIM_METRIC_dead_seen;
    return sim_require_keyword(parser, "of") &&
           parse_members_and_observers(parser, scenario, expect) &&
           parse_comparison(parser, expect);
}

static bool parse_metric(struct sim_parser *parser, const struct sim_scenario *scenario,
                         struct sim_expect *expect)
{
    const char *name = sim_parse_next_word(parser, KINDS);
    if (name == NULL)
        return false;
    expect->kind = SIM_EXPECT_METRIC;
    while (expect->metric < SIM_METRIC_COUNT &&
           strcmp(sim_metric_name((enum sim_metric)expect->metric), name) != 0)
        expect->metric++;
    if (expect->metric == SIM_METRIC_COUNT)
        return sim_parse_error(
            parser, "unknown expectation '%s'; expected " KINDS " (see bench/sim/README.md)", name);
    if (sim_accept_keyword(parser, "of")) {
        expect->kind = SIM_EXPECT_COUNT;
        if (!sim_metric_counts_deaths((enum sim_metric)expect->metric))
            return sim_parse_error(parser,
                                   "'%s' cannot be restricted to a subset of members; only death "
                                   "counts such as 'false_dead' can",
                                   name);
        return parse_members_and_observers(parser, scenario, expect) &&
               parse_comparison(parser, expect);
    }
    if (!parse_comparison(parser, expect))
        return false;
    if (sim_parser_at_line_end(parser) || parse_at_time(parser, expect))
        return !expect->has_sample_time ||
               sim_metric_is_readable_mid_run((enum sim_metric)expect->metric) ||
               sim_parse_error(
                   parser, "'%s' is only known at the end of the run, not at a given time", name);
    return !expect->has_sample_time && sim_require_line_end(parser);
}

/* Save the expectation's line for reports, without its comment and surrounding blanks. */
static void save_source_text(struct sim_expect *expect, const char *line, size_t length)
{
    const char *comment = memchr(line, '#', length);
    if (comment != NULL)
        length = (size_t)(comment - line);
    while (length > 0 && strchr(" \t", line[length - 1]) != NULL)
        length--;
    while (length > 0 && strchr(" \t", *line) != NULL) {
        line++;
        length--;
    }
    memcpy(expect->text, line, length);
    expect->text[length] = '\0';
}

bool sim_parse_expect(struct sim_parser *parser, struct sim_scenario *scenario, const char *line,
                      size_t length)
{
    struct sim_expect expect = {.line = parser->line};
    bool ok;
    if (scenario->expect_count == SIM_EXPECTS_MAX)
        return sim_parse_error(parser, "too many 'expect' statements, expected at most %d",
                               SIM_EXPECTS_MAX);
    if (sim_accept_keyword(parser, "dead"))
        ok = parse_expect_dead(parser, scenario, &expect);
    else if (sim_accept_keyword(parser, "removed"))
        ok = parse_expect_removed(parser, scenario, &expect);
    else if (sim_accept_keyword(parser, "revoked"))
        ok = parse_expect_revoked(parser, scenario, &expect);
    else if (sim_accept_keyword(parser, "policies"))
        ok = parse_policies_equal(parser, &expect);
    else if (sim_accept_keyword(parser, "disseminated"))
        ok = parse_dissemination(parser, scenario, &expect);
    else if (sim_accept_keyword(parser, "unreachable"))
        ok = parse_expect_zone_reachability(parser, scenario, SIM_EXPECT_UNREACHABLE, &expect);
    else if (sim_accept_keyword(parser, "reachable"))
        ok = parse_expect_zone_reachability(parser, scenario, SIM_EXPECT_REACHABLE, &expect);
    else if (sim_accept_keyword(parser, "joined"))
        ok = parse_expect_joined(parser, scenario, &expect);
    else if (sim_accept_keyword(parser, "views"))
        ok = parse_views_equal(parser, &expect);
    else if (sim_accept_keyword(parser, "state"))
        ok = parse_expect_state(parser, scenario, &expect);
    else if (sim_accept_keyword(parser, "states"))
        ok = parse_states_equal(parser, &expect);
    else if (sim_accept_keyword(parser, "revived"))
        ok = parse_expect_revived(parser, scenario, &expect);
    else if (sim_accept_keyword(parser, "flaps"))
        ok = parse_event_count_limit(parser, scenario, SIM_EXPECT_FLAPS, &expect);
    else if (sim_accept_keyword(parser, "changes"))
        ok = parse_event_count_limit(parser, scenario, SIM_EXPECT_CHANGES, &expect);
    else
        ok = parse_metric(parser, scenario, &expect);
    if (!ok || !sim_require_line_end(parser))
        return false;
    save_source_text(&expect, line, length);
    scenario->expects[scenario->expect_count++] = expect;
    return true;
}
