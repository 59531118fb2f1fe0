/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "bench/sim/base/metrics.h"
#include "bench/sim/language/scenario_lines.h"
#include "lib/api/macros.h"

#define KINDS                                                                          \
    "dead, removed, revoked, spread, unreachable, reachable, joined, revived, flaps, " \
    "changes, views, state, states, facts or a metric"

static bool parse_rounds(struct sim_parser *w, struct sim_expect *x)
{
    return sim_parse_number(w, "a number of rounds", &x->within_rounds) &&
           (sim_accept_keyword(w, "round") || sim_require_keyword(w, "rounds"));
}

/* Return whether the last word is "rounds", as in "6 rounds" instead of "6s". */
static bool is_in_rounds(const struct sim_parser *w)
{
    const char *last = w->words[w->count - 1];
    return strcmp(last, "rounds") == 0 || strcmp(last, "round") == 0;
}

static bool parse_percentile(struct sim_parser *w, struct sim_expect *x)
{
    static const struct {
        const char *word;
        uint32_t percentile;
    } known[] = {{"p50", 50}, {"p90", 90}, {"p99", 99}, {"max", 100}};
    x->percentile = 100;
    for (size_t i = 0; i < SL_COUNT_OF(known); i++) {
        if (sim_accept_keyword(w, known[i].word)) {
            x->percentile = known[i].percentile;
            break;
        }
    }
    if (!sim_require_keyword(w, "within"))
        return false;
    if (x->kind == SIM_EXPECT_DISSEMINATED && is_in_rounds(w))
        return parse_rounds(w, x);
    return sim_parse_duration(w, &x->within_ns);
}

/*
 * Parse a node set, or the keyword passed in `all` (such as "crashed"), which selects every
 * affected node.
 */
static bool parse_subjects(struct sim_parser *w, const struct sim_scenario *s, const char *all,
                           struct sim_expect *x)
{
    x->selector.kind = SIM_PICK_ALL;
    return sim_accept_keyword(w, all) || sim_parse_node_set(w, s, &x->selector);
}

static bool parse_dissemination(struct sim_parser *w, const struct sim_scenario *s,
                                struct sim_expect *x)
{
    x->kind = SIM_EXPECT_DISSEMINATED;
    return parse_subjects(w, s, "updated", x) && sim_require_keyword(w, "at") &&
           sim_parse_percentage(w, &x->millionths) && parse_percentile(w, x);
}

static bool parse_state(struct sim_parser *w, const struct sim_scenario *s, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_STATE;
    return parse_subjects(w, s, "written", x) && sim_require_keyword(w, "at") &&
           sim_parse_percentage(w, &x->millionths) && parse_percentile(w, x);
}

static bool parse_removed(struct sim_parser *w, const struct sim_scenario *s, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_REMOVED;
    return parse_subjects(w, s, "removed", x) && sim_require_keyword(w, "at") &&
           sim_parse_percentage(w, &x->millionths) && parse_percentile(w, x);
}

static bool parse_revoked(struct sim_parser *w, const struct sim_scenario *s, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_REVOKED;
    return parse_subjects(w, s, "revoked", x) && sim_require_keyword(w, "at") &&
           sim_parse_percentage(w, &x->millionths) && parse_percentile(w, x);
}

static bool parse_zone(struct sim_parser *w, const struct sim_scenario *s,
                       enum sim_expect_kind kind, struct sim_expect *x)
{
    x->kind = kind;
    uint32_t number;
    if (!sim_require_keyword(w, "zone") || !sim_parse_zone(w, s, &number))
        return false;
    x->selector = sim_pick_range(number, number);
    return sim_require_keyword(w, "at") && sim_parse_percentage(w, &x->millionths) &&
           parse_percentile(w, x);
}

static bool parse_dead(struct sim_parser *w, const struct sim_scenario *s, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_DEAD;
    if (!parse_subjects(w, s, "crashed", x) || !sim_require_keyword(w, "at") ||
        !sim_parse_percentage(w, &x->millionths))
        return false;
    x->after_first = sim_accept_keyword(w, "after");
    return (!x->after_first || sim_require_keyword(w, "first")) && parse_percentile(w, x);
}

static bool parse_joined(struct sim_parser *w, const struct sim_scenario *s, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_JOINED;
    return sim_parse_node_set(w, s, &x->selector) && parse_percentile(w, x);
}

/* Parse an optional "at TIME". Return false if it is absent or invalid. */
static bool parse_at_time(struct sim_parser *w, struct sim_expect *x)
{
    x->has_moment = sim_accept_keyword(w, "at");
    return x->has_moment && sim_parse_duration(w, &x->at_ns);
}

/* Parses `of MEMBERS [by VIEWERS]`. */
static bool parse_members_and_viewers(struct sim_parser *w, const struct sim_scenario *s,
                                      struct sim_expect *x)
{
    x->viewers.kind = SIM_PICK_ALL;
    return sim_parse_node_set(w, s, &x->selector) &&
           (!sim_accept_keyword(w, "by") || sim_parse_node_set(w, s, &x->viewers));
}

static bool parse_revived(struct sim_parser *w, const struct sim_scenario *s, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_REVIVED;
    return parse_members_and_viewers(w, s, x) && parse_percentile(w, x);
}

static bool parse_views_equal(struct sim_parser *w, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_EQUAL;
    if (!sim_require_keyword(w, "equal") || !sim_require_keyword(w, "at") ||
        !sim_parse_percentage(w, &x->millionths))
        return false;
    return parse_at_time(w, x) ||
           (sim_require_keyword(w, "within") && sim_parse_duration(w, &x->within_ns));
}

static bool parse_states_equal(struct sim_parser *w, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_STATES;
    if (!sim_require_keyword(w, "equal") || !sim_require_keyword(w, "at") ||
        !sim_parse_percentage(w, &x->millionths))
        return false;
    if (x->millionths <= SIM_MILLION / 2)
        return sim_parse_error(w, "'states equal' must apply to more than half of the nodes");
    return sim_require_keyword(w, "within") && sim_parse_duration(w, &x->within_ns);
}

static bool parse_policies_equal(struct sim_parser *w, struct sim_expect *x)
{
    x->kind = SIM_EXPECT_POLICIES;
    return sim_require_keyword(w, "equal") && sim_require_keyword(w, "at") &&
           sim_parse_percentage(w, &x->millionths) && sim_require_keyword(w, "within") &&
           sim_parse_duration(w, &x->within_ns);
}

static bool parse_percentage(struct sim_parser *w, uint64_t *value)
{
    uint32_t millionths = 0;
    bool good = sim_parse_percentage(w, &millionths);
    *value = millionths;
    return good;
}

static bool parse_value(struct sim_parser *w, struct sim_expect *x)
{
    switch (sim_metric_unit((enum sim_metric)x->metric)) {
    case SIM_UNIT_COUNT:
        return sim_parse_number(w, "a whole number", &x->value);
    case SIM_UNIT_BYTES:
        return sim_parse_size(w, &x->value);
    case SIM_UNIT_NS:
        return sim_parse_duration(w, &x->value);
    case SIM_UNIT_SHARE:
        return parse_percentage(w, &x->value);
    }
    return false;
}

static bool parse_comparison(struct sim_parser *w, struct sim_expect *x)
{
    static const char *const signs[] = {"<=", "<", "==", ">="}; /* enum sim_compare */
    for (uint32_t i = 0; i < SL_COUNT_OF(signs); i++) {
        if (!sim_accept_keyword(w, signs[i]))
            continue;
        x->compare = (enum sim_compare)i;
        return parse_value(w, x);
    }
    const char *sign = sim_next_word(w, "'<=', '<', '==' or '>='");
    return sign != NULL &&
           sim_parse_error(w, "unknown operator '%s'; expected '<=', '<', '==' or '>='", sign);
}

/* Parse a limit on the number of events that any one node reports about any one member. */
static bool parse_pair_limit(struct sim_parser *w, const struct sim_scenario *s,
                             enum sim_expect_kind kind, struct sim_expect *x)
{
    x->kind = kind;
    /* Borrow a metric whose unit is a count, so that the limit is treated as a plain number. */
    x->metric = SIM_METRIC_dead_seen;
    return sim_require_keyword(w, "of") && parse_members_and_viewers(w, s, x) &&
           parse_comparison(w, x);
}

static bool parse_metric(struct sim_parser *w, const struct sim_scenario *s, struct sim_expect *x)
{
    const char *name = sim_next_word(w, KINDS);
    if (name == NULL)
        return false;
    x->kind = SIM_EXPECT_METRIC;
    while (x->metric < SIM_METRIC_COUNT &&
           strcmp(sim_metric_name((enum sim_metric)x->metric), name) != 0)
        x->metric++;
    if (x->metric == SIM_METRIC_COUNT)
        return sim_parse_error(
            w, "unknown expectation '%s'; expected " KINDS " (see bench/sim/README.md)", name);
    if (sim_accept_keyword(w, "of")) {
        x->kind = SIM_EXPECT_COUNT;
        if (!sim_metric_counts_deaths((enum sim_metric)x->metric))
            return sim_parse_error(w,
                                   "'%s' cannot be restricted to a subset of members; only death "
                                   "counts such as 'false_dead' can",
                                   name);
        return parse_members_and_viewers(w, s, x) && parse_comparison(w, x);
    }
    if (!parse_comparison(w, x))
        return false;
    if (sim_at_line_end(w) || parse_at_time(w, x))
        return !x->has_moment || sim_metric_is_live((enum sim_metric)x->metric) ||
               sim_parse_error(w, "'%s' is only known at the end of the run, not at a given time",
                               name);
    return !x->has_moment && sim_require_line_end(w);
}

/* Save the expectation's line for reports, without its comment and surrounding blanks. */
static void save_source_text(struct sim_expect *x, const char *line, size_t length)
{
    const char *comment = memchr(line, '#', length);
    if (comment != NULL)
        length = (size_t)(comment - line);
    while (length > 0 && strchr(" \t\r", line[length - 1]) != NULL)
        length--;
    while (length > 0 && strchr(" \t", *line) != NULL) {
        line++;
        length--;
    }
    memcpy(x->text, line, length);
    x->text[length] = '\0';
}

bool sim_parse_expect(struct sim_parser *w, struct sim_scenario *s, const char *line, size_t length)
{
    struct sim_expect x = {.line = w->line};
    bool good;
    if (s->expect_count == SIM_EXPECTS_MAX)
        return sim_parse_error(w, "too many 'expect' statements, expected at most %d",
                               SIM_EXPECTS_MAX);
    if (sim_accept_keyword(w, "dead"))
        good = parse_dead(w, s, &x);
    else if (sim_accept_keyword(w, "removed"))
        good = parse_removed(w, s, &x);
    else if (sim_accept_keyword(w, "revoked"))
        good = parse_revoked(w, s, &x);
    else if (sim_accept_keyword(w, "facts"))
        good = parse_policies_equal(w, &x);
    else if (sim_accept_keyword(w, "spread"))
        good = parse_dissemination(w, s, &x);
    else if (sim_accept_keyword(w, "unreachable"))
        good = parse_zone(w, s, SIM_EXPECT_UNREACHABLE, &x);
    else if (sim_accept_keyword(w, "reachable"))
        good = parse_zone(w, s, SIM_EXPECT_REACHABLE, &x);
    else if (sim_accept_keyword(w, "joined"))
        good = parse_joined(w, s, &x);
    else if (sim_accept_keyword(w, "views"))
        good = parse_views_equal(w, &x);
    else if (sim_accept_keyword(w, "state"))
        good = parse_state(w, s, &x);
    else if (sim_accept_keyword(w, "states"))
        good = parse_states_equal(w, &x);
    else if (sim_accept_keyword(w, "revived"))
        good = parse_revived(w, s, &x);
    else if (sim_accept_keyword(w, "flaps"))
        good = parse_pair_limit(w, s, SIM_EXPECT_FLAPS, &x);
    else if (sim_accept_keyword(w, "changes"))
        good = parse_pair_limit(w, s, SIM_EXPECT_CHANGES, &x);
    else
        good = parse_metric(w, s, &x);
    if (!good || !sim_require_line_end(w))
        return false;
    save_source_text(&x, line, length);
    s->expects[s->expect_count++] = x;
    return true;
}
