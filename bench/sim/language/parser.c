/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/language/parser.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"

void sim_tokenize_line(struct sim_parser *parser, const char *line, size_t length)
{
    parser->count = parser->next = 0;
    if (length >= sizeof(parser->text)) {
        sim_parse_error(parser, "the line is %zu bytes long, expected at most %zu", length,
                        sizeof(parser->text) - 1);
        return;
    }
    memcpy(parser->text, line, length);
    parser->text[length] = '\0';
    parser->text[strcspn(parser->text, "#")] = '\0';
    char *rest = NULL;
    for (char *word = strtok_r(parser->text, " \t", &rest); word != NULL;
         word = strtok_r(NULL, " \t", &rest)) {
        if (parser->count == SIM_WORDS_MAX) {
            sim_parse_error(parser, "the line has more than %d words; write one statement per line",
                            SIM_WORDS_MAX);
            return;
        }
        parser->words[parser->count++] = word;
    }
}

bool sim_parse_error(struct sim_parser *parser, const char *format, ...)
{
    if (parser->has_error)
        return false;
    parser->has_error = true;
    char line[16] = "";
    if (parser->line != 0)
        snprintf(line, sizeof(line), ":%u", parser->line);
    int at = snprintf(parser->errbuf, parser->errbuf_size, "%s%s: ", parser->path, line);
    va_list arguments;
    va_start(arguments, format);
    if (at >= 0 && (size_t)at < parser->errbuf_size)
        vsnprintf(parser->errbuf + at, parser->errbuf_size - (size_t)at, format, arguments);
    va_end(arguments);
    /* Replace control characters, so that the message cannot contain terminal escapes. */
    for (char *c = parser->errbuf; *c != '\0'; c++) {
        if (iscntrl((unsigned char)*c))
            *c = '?';
    }
    return false;
}

bool sim_parser_at_line_end(const struct sim_parser *parser)
{
    return parser->next == parser->count;
}

bool sim_accept_keyword(struct sim_parser *parser, const char *word)
{
    if (sim_parser_at_line_end(parser) || strcmp(parser->words[parser->next], word) != 0)
        return false;
    parser->next++;
    return true;
}

const char *sim_parse_next_word(struct sim_parser *parser, const char *expected)
{
    if (!sim_parser_at_line_end(parser))
        return parser->words[parser->next++];
    sim_parse_error(parser, "unexpected end of line, expected %s", expected);
    return NULL;
}

bool sim_require_keyword(struct sim_parser *parser, const char *word)
{
    if (sim_accept_keyword(parser, word))
        return true;
    if (sim_parser_at_line_end(parser))
        return sim_parse_error(parser, "unexpected end of line, expected '%s'", word);
    return sim_parse_error(parser, "unexpected word '%s'; expected '%s'",
                           parser->words[parser->next], word);
}

/* Require a digit as the first character, because strtoull() also accepts signs and blanks. */
bool sim_parse_digits(const char *word, uint64_t *value, const char **rest)
{
    char *end;
    if (!isdigit((unsigned char)*word))
        return false;
    errno = 0;
    *value = strtoull(word, &end, 10);
    *rest = end;
    return errno == 0;
}

bool sim_parse_number(struct sim_parser *parser, const char *expected, uint64_t *value)
{
    const char *rest, *word = sim_parse_next_word(parser, expected);
    if (word == NULL)
        return false;
    if (sim_parse_digits(word, value, &rest) && *rest == '\0')
        return true;
    return sim_parse_error(parser, "invalid number '%s'; expected %s", word, expected);
}

bool sim_parse_u32(struct sim_parser *parser, const char *expected, uint64_t max, uint32_t *value)
{
    uint64_t number;
    if (!sim_parse_number(parser, expected, &number))
        return false;
    *value = (uint32_t)number;
    return number <= max || sim_parse_error(parser, "%llu is too large, expected at most %llu",
                                            (unsigned long long)number, (unsigned long long)max);
}

static bool parse_number_with_unit(const char *word, const char *const *units,
                                   const uint64_t *factors, uint64_t *value)
{
    const char *rest;
    if (!sim_parse_digits(word, value, &rest))
        return false;
    for (uint32_t i = 0; units[i] != NULL; i++) {
        if (strcmp(rest, units[i]) == 0)
            return !__builtin_mul_overflow(*value, factors[i], value);
    }
    return false;
}

static bool parse_duration(const char *word, uint64_t *ns)
{
    static const char *const units[] = {"us", "ms", "s", "m", "h", NULL};
    static const uint64_t factors[] = {1000, 1000000, 1000000000, 60000000000, 3600000000000};
    return parse_number_with_unit(word, units, factors, ns) && *ns <= 1000 * factors[4];
}

static bool next_is_duration(const struct sim_parser *parser)
{
    uint64_t ns;
    return !sim_parser_at_line_end(parser) && parse_duration(parser->words[parser->next], &ns);
}

bool sim_parse_duration(struct sim_parser *parser, uint64_t *ns)
{
    const char *expected = "a whole number and its unit (us, ms, s, m, h), such as 200ms";
    const char *word = sim_parse_next_word(parser, expected);
    if (word == NULL)
        return false;
    if (parse_duration(word, ns))
        return true;
    return sim_parse_error(parser, "invalid duration '%s'; expected %s", word, expected);
}

bool sim_parse_size(struct sim_parser *parser, uint64_t *bytes)
{
    static const char *const units[] = {"", "B", "KB", "MB", "KiB", "MiB", NULL};
    static const uint64_t factors[] = {1, 1, 1000, 1000000, 1 << 10, 1 << 20};
    const char *expected = "a size such as 50KB";
    const char *word = sim_parse_next_word(parser, expected);
    if (word == NULL)
        return false;
    if (parse_number_with_unit(word, units, factors, bytes))
        return true;
    return sim_parse_error(parser, "invalid size '%s'; expected %s", word, expected);
}

/* Parse a percentage with up to four decimal places, such as "0.5%". */
static bool parse_percentage(const char *word, uint32_t *millionths)
{
    uint64_t value;
    const char *rest;
    if (!sim_parse_digits(word, &value, &rest) || value > 100)
        return false;
    uint32_t scale = 10000;
    *millionths = (uint32_t)value * scale;
    if (*rest == '.') {
        for (rest++; isdigit((unsigned char)*rest) && scale > 1; rest++) {
            scale /= 10;
            *millionths += (uint32_t)(*rest - '0') * scale;
        }
    }
    return strcmp(rest, "%") == 0 && *millionths <= SIM_MILLION;
}

bool sim_parse_percentage(struct sim_parser *parser, uint32_t *millionths)
{
    const char *expected = "a percentage such as 1% or 0.5%";
    const char *word = sim_parse_next_word(parser, expected);
    if (word == NULL)
        return false;
    return parse_percentage(word, millionths) ||
           sim_parse_error(parser, "invalid percentage '%s'; expected %s", word, expected);
}

bool sim_require_line_end(struct sim_parser *parser)
{
    return sim_parser_at_line_end(parser) ||
           sim_parse_error(parser, "unexpected word '%s'; expected the end of the line",
                           parser->words[parser->next]);
}

/* ---- node selectors ---- */

#define FIXED_SELECTOR_HELP "n7, n3-n10, n1,n5-n9, zone NAME, all, all but n7"
#define SELECTOR_HELP                                                                      \
    "nodes: n7, n3-n10, n1,n5-n9, zone NAME, 1%, 5 nodes, crashed, leavers, owners, all, " \
    "all but n7, or a pick's name"

static bool find_zone(const struct sim_scenario *scenario, const char *word, uint32_t *zone)
{
    for (*zone = 0; *zone < scenario->zone_count; ++*zone) {
        if (strcmp(scenario->zones[*zone].name, word) == 0)
            return true;
    }
    return false;
}

bool sim_parse_zone(struct sim_parser *parser, const struct sim_scenario *scenario, uint32_t *zone)
{
    const char *word = sim_parse_next_word(parser, "a zone");
    if (word == NULL)
        return false;
    return find_zone(scenario, word, zone) ||
           sim_parse_error(parser, "'%s' is not a zone, expected one of the zones declared above",
                           word);
}

static struct sim_selector make_zone_selector(const struct sim_scenario *scenario, uint32_t zone)
{
    return sim_selector_from_range(scenario->zones[zone].first,
                                   scenario->zones[zone].first + scenario->zones[zone].count - 1);
}

static bool parse_node_number(const char *word, const char **rest, uint32_t *node)
{
    uint64_t number;
    if (*word != 'n' || !sim_parse_digits(word + 1, &number, rest) || number == 0 ||
        number > SIM_NODES_MAX)
        return false;
    *node = (uint32_t)number - 1;
    return true;
}

/* Parse one element of a node list, such as "n3-n10". */
static bool parse_range(const char *word, const char **rest, struct sim_range *r)
{
    if (!parse_node_number(word, rest, &r->first))
        return false;
    r->last = r->first;
    if (**rest == '-' && !parse_node_number(*rest + 1, rest, &r->last))
        return false;
    return r->last >= r->first;
}

static bool parse_range_list(const char *word, struct sim_selector *selector)
{
    const char *rest = word;
    *selector = (struct sim_selector){.kind = SIM_PICK_RANGES};
    for (;;) {
        if (selector->count == SIM_RANGES_MAX ||
            !parse_range(rest, &rest, &selector->ranges[selector->count]))
            return false;
        selector->count++;
        if (*rest == '\0')
            return true;
        if (*rest++ != ',')
            return false;
    }
}

static bool check_ranges(struct sim_parser *parser, const struct sim_scenario *scenario,
                         const struct sim_selector *selector)
{
    for (uint32_t i = 0; i < selector->count; i++) {
        if (selector->ranges[i].last >= scenario->node_count)
            return sim_parse_error(parser, "n%u does not exist, expected n1 to n%u",
                                   selector->ranges[i].last + 1, scenario->node_count);
        for (uint32_t j = 0; j < i; j++) {
            if (selector->ranges[i].first <= selector->ranges[j].last &&
                selector->ranges[j].first <= selector->ranges[i].last)
                return sim_parse_error(
                    parser, "n%u is listed twice, expected each node once",
                    SL_MAX(selector->ranges[i].first, selector->ranges[j].first) + 1);
        }
    }
    return true;
}

/* Replace a list of ranges with its complement, for "all but". */
static bool invert_ranges(struct sim_parser *parser, const struct sim_scenario *scenario,
                          struct sim_selector *selector)
{
    struct sim_selector all = {.kind = SIM_PICK_RANGES};
    for (uint32_t node = 0; node < scenario->node_count;) {
        uint32_t first = node;
        bool in = sim_selector_has_node(selector, first);
        while (node < scenario->node_count && sim_selector_has_node(selector, node) == in)
            node++;
        if (!in)
            all.ranges[all.count++] = (struct sim_range){first, node - 1};
    }
    *selector = all;
    return all.count > 0 ||
           sim_parse_error(parser, "the selection is empty; expected fewer nodes after 'but'");
}

/*
 * Return true if the word starts a zone selector or a node list. In that case, *ok reports whether
 * the selector is valid.
 */
static bool match_fixed_selector(struct sim_parser *parser, const struct sim_scenario *scenario,
                                 const char *word, struct sim_selector *selector, bool *ok)
{
    uint32_t zone;
    *ok = true;
    if (strcmp(word, "zone") == 0) {
        *ok = sim_parse_zone(parser, scenario, &zone);
        if (*ok)
            *selector = make_zone_selector(scenario, zone);
        return true;
    }
    if (!parse_range_list(word, selector))
        return false;
    *ok = check_ranges(parser, scenario, selector);
    return true;
}

static bool match_named_selector(const struct sim_scenario *scenario, const char *word,
                                 struct sim_selector *selector)
{
    *selector = (struct sim_selector){.kind = SIM_PICK_NAMED};
    for (; selector->number < scenario->name_count; selector->number++) {
        if (strcmp(scenario->names[selector->number].text, word) == 0)
            return true;
    }
    return false;
}

static bool match_state_selector(const char *word, struct sim_selector *selector)
{
    bool crashed = strcmp(word, "crashed") == 0;
    *selector = (struct sim_selector){.kind = crashed ? SIM_PICK_CRASHED : SIM_PICK_LEAVERS};
    if (strcmp(word, "owners") == 0)
        selector->kind = SIM_PICK_OWNERS;
    return selector->kind != SIM_PICK_LEAVERS || strcmp(word, "leavers") == 0;
}

static bool match_random_selector(struct sim_parser *parser, const char *word,
                                  struct sim_selector *selector, bool *ok)
{
    uint64_t count;
    const char *rest;
    *ok = true;
    *selector = (struct sim_selector){.kind = SIM_PICK_SHARE};
    if (parse_percentage(word, &selector->number))
        return true;
    if (!sim_parse_digits(word, &count, &rest) || *rest != '\0' || count == 0 ||
        count > SIM_NODES_MAX)
        return false;
    *selector = (struct sim_selector){.kind = SIM_PICK_COUNT, .number = (uint32_t)count};
    *ok = sim_accept_keyword(parser, "node") || sim_require_keyword(parser, "nodes");
    return true;
}

enum allowed { ALLOW_FIXED = 0, ALLOW_NAMED = 1, ALLOW_STATE = 2, ALLOW_RANDOM = 4 };

static bool parse_selector(struct sim_parser *parser, const struct sim_scenario *scenario,
                           uint32_t allowed, const char *expected, struct sim_selector *selector)
{
    bool ok;
    const char *word = sim_parse_next_word(parser, expected);
    if (word == NULL)
        return false;
    bool all = strcmp(word, "all") == 0, but = all && sim_accept_keyword(parser, "but");
    if (all && !but) {
        *selector = sim_selector_from_range(0, scenario->node_count - 1);
        return true;
    }
    if (but && (word = sim_parse_next_word(parser, "the nodes to exclude")) == NULL)
        return false;
    if (match_fixed_selector(parser, scenario, word, selector, &ok))
        return ok && (!but || invert_ranges(parser, scenario, selector));
    if (((allowed & ALLOW_NAMED) != 0 && match_named_selector(scenario, word, selector)) ||
        ((allowed & ALLOW_STATE) != 0 && match_state_selector(word, selector))) {
        selector->is_inverted = but;
        return true;
    }
    if ((allowed & ALLOW_RANDOM) != 0 && !but && match_random_selector(parser, word, selector, &ok))
        return ok;
    return sim_parse_error(parser, "invalid node selector '%s'; expected %s", word, expected);
}

bool sim_parse_range(struct sim_parser *parser, const struct sim_scenario *scenario,
                     struct sim_selector *selector)
{
    return parse_selector(parser, scenario, ALLOW_FIXED, FIXED_SELECTOR_HELP, selector);
}

bool sim_parse_node(struct sim_parser *parser, const struct sim_scenario *scenario,
                    const char *expected, uint32_t *node)
{
    struct sim_selector selector;
    if (!sim_parse_range(parser, scenario, &selector))
        return false;
    *node = selector.ranges[0].first;
    return (selector.count == 1 && selector.ranges[0].last == *node) ||
           sim_parse_error(parser, "the selector can match several nodes, expected %s", expected);
}

bool sim_parse_node_set(struct sim_parser *parser, const struct sim_scenario *scenario,
                        struct sim_selector *selector)
{
    return parse_selector(parser, scenario, ALLOW_NAMED, FIXED_SELECTOR_HELP " or a pick's name",
                          selector);
}

bool sim_parse_selector(struct sim_parser *parser, const struct sim_scenario *scenario,
                        struct sim_selector *selector)
{
    return parse_selector(parser, scenario, ALLOW_NAMED | ALLOW_STATE | ALLOW_RANDOM, SELECTOR_HELP,
                          selector);
}

bool sim_word_is_selector(const char *word)
{
    static const char *const words[] = {"all", "but", "crashed", "leavers", "owners", "zone", "->"};
    struct sim_selector selector;
    uint32_t share;
    for (size_t i = 0; i < SL_COUNT_OF(words); i++) {
        if (strcmp(word, words[i]) == 0)
            return true;
    }
    return parse_range_list(word, &selector) || parse_percentage(word, &share) ||
           strspn(word, "0123456789") == strlen(word);
}

static bool parse_fault_side(struct sim_parser *parser, const struct sim_scenario *scenario,
                             struct sim_selector *selector)
{
    uint32_t zone;
    if (sim_parser_at_line_end(parser) || !find_zone(scenario, parser->words[parser->next], &zone))
        return sim_parse_selector(parser, scenario, selector);
    parser->next++;
    *selector = make_zone_selector(scenario, zone);
    return true;
}

bool sim_parse_fault_sides(struct sim_parser *parser, const struct sim_scenario *scenario,
                           struct sim_action *action)
{
    action->a = action->b = (struct sim_selector){.kind = SIM_PICK_ALL};
    if (sim_parser_at_line_end(parser) || next_is_duration(parser))
        return true;
    if (!parse_fault_side(parser, scenario, &action->a))
        return false;
    action->one_way = sim_accept_keyword(parser, "->");
    if (!action->one_way && (sim_parser_at_line_end(parser) || next_is_duration(parser)))
        return true;
    return parse_fault_side(parser, scenario, &action->b);
}
