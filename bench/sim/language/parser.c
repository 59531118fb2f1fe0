/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/language/parser.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/api/macros.h"

void sim_tokenize_line(struct sim_parser *w, const char *line, size_t length)
{
    w->count = w->next = 0;
    if (length >= sizeof(w->text)) {
        sim_parse_error(w, "the line is %zu bytes long, expected at most %zu", length,
                        sizeof(w->text) - 1);
        return;
    }
    memcpy(w->text, line, length);
    w->text[length] = '\0';
    w->text[strcspn(w->text, "#\r")] = '\0';
    char *rest = NULL;
    for (char *word = strtok_r(w->text, " \t", &rest); word != NULL;
         word = strtok_r(NULL, " \t", &rest)) {
        if (w->count == SIM_WORDS_MAX) {
            sim_parse_error(w, "the line has more than %d words; write one statement per line",
                            SIM_WORDS_MAX);
            return;
        }
        w->words[w->count++] = word;
    }
}

bool sim_parse_error(struct sim_parser *w, const char *format, ...)
{
    if (w->has_error)
        return false;
    w->has_error = true;
    char line[16] = "";
    if (w->line != 0)
        snprintf(line, sizeof(line), ":%u", w->line);
    int at = snprintf(w->errbuf, w->errbuf_size, "%s%s: ", w->path, line);
    va_list arguments;
    va_start(arguments, format);
    if (at >= 0 && (size_t)at < w->errbuf_size)
        vsnprintf(w->errbuf + at, w->errbuf_size - (size_t)at, format, arguments);
    va_end(arguments);
    for (char *c = w->errbuf; *c != '\0'; c++) { /* keep escape sequences off the terminal */
        if (iscntrl((unsigned char)*c))
            *c = '?';
    }
    return false;
}

bool sim_at_line_end(const struct sim_parser *w)
{
    return w->next == w->count;
}

bool sim_accept_keyword(struct sim_parser *w, const char *word)
{
    if (sim_at_line_end(w) || strcmp(w->words[w->next], word) != 0)
        return false;
    w->next++;
    return true;
}

const char *sim_next_word(struct sim_parser *w, const char *expected)
{
    if (!sim_at_line_end(w))
        return w->words[w->next++];
    sim_parse_error(w, "unexpected end of line, expected %s", expected);
    return NULL;
}

bool sim_require_keyword(struct sim_parser *w, const char *word)
{
    if (sim_accept_keyword(w, word))
        return true;
    if (sim_at_line_end(w))
        return sim_parse_error(w, "unexpected end of line, expected '%s'", word);
    return sim_parse_error(w, "unexpected word '%s'; expected '%s'", w->words[w->next], word);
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

bool sim_parse_number(struct sim_parser *w, const char *expected, uint64_t *value)
{
    const char *rest, *word = sim_next_word(w, expected);
    if (word == NULL)
        return false;
    if (sim_parse_digits(word, value, &rest) && *rest == '\0')
        return true;
    return sim_parse_error(w, "invalid number '%s'; expected %s", word, expected);
}

bool sim_parse_u32(struct sim_parser *w, const char *expected, uint64_t max, uint32_t *value)
{
    uint64_t number;
    if (!sim_parse_number(w, expected, &number))
        return false;
    *value = (uint32_t)number;
    return number <= max || sim_parse_error(w, "%llu is too large, expected at most %llu",
                                            (unsigned long long)number, (unsigned long long)max);
}

static bool parse_with_unit(const char *word, const char *const *units, const uint64_t *factors,
                            uint64_t *value)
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
    return parse_with_unit(word, units, factors, ns) && *ns <= 1000 * factors[4];
}

static bool next_is_duration(const struct sim_parser *w)
{
    uint64_t ns;
    return !sim_at_line_end(w) && parse_duration(w->words[w->next], &ns);
}

bool sim_parse_duration(struct sim_parser *w, uint64_t *ns)
{
    const char *expected = "a whole number and its unit (us, ms, s, m, h), such as 200ms";
    const char *word = sim_next_word(w, expected);
    if (word == NULL)
        return false;
    if (parse_duration(word, ns))
        return true;
    return sim_parse_error(w, "invalid duration '%s'; expected %s", word, expected);
}

bool sim_parse_size(struct sim_parser *w, uint64_t *bytes)
{
    static const char *const units[] = {"", "B", "KB", "MB", "KiB", "MiB", NULL};
    static const uint64_t factors[] = {1, 1, 1000, 1000000, 1 << 10, 1 << 20};
    const char *expected = "a size such as 50KB";
    const char *word = sim_next_word(w, expected);
    if (word == NULL)
        return false;
    if (parse_with_unit(word, units, factors, bytes))
        return true;
    return sim_parse_error(w, "invalid size '%s'; expected %s", word, expected);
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

bool sim_parse_percentage(struct sim_parser *w, uint32_t *millionths)
{
    const char *expected = "a percentage such as 1% or 0.5%";
    const char *word = sim_next_word(w, expected);
    if (word == NULL)
        return false;
    return parse_percentage(word, millionths) ||
           sim_parse_error(w, "invalid percentage '%s'; expected %s", word, expected);
}

bool sim_require_line_end(struct sim_parser *w)
{
    return sim_at_line_end(w) ||
           sim_parse_error(w, "unexpected word '%s'; expected the end of the line",
                           w->words[w->next]);
}

/* ---- node selectors ---- */

#define FIXED "n7, n3-n10, n1,n5-n9, zone NAME, all, all but n7"
#define NODES                                                                              \
    "nodes: n7, n3-n10, n1,n5-n9, zone NAME, 1%, 5 nodes, crashed, leavers, owners, all, " \
    "all but n7, or a pick's name"

static bool find_zone(const struct sim_scenario *s, const char *word, uint32_t *zone)
{
    for (*zone = 0; *zone < s->zone_count; ++*zone) {
        if (strcmp(s->zones[*zone].name, word) == 0)
            return true;
    }
    return false;
}

bool sim_parse_zone(struct sim_parser *w, const struct sim_scenario *s, uint32_t *zone)
{
    const char *word = sim_next_word(w, "a zone");
    if (word == NULL)
        return false;
    return find_zone(s, word, zone) ||
           sim_parse_error(w, "'%s' is not a zone, expected one of the zones declared above", word);
}

static struct sim_pick zone_nodes(const struct sim_scenario *s, uint32_t zone)
{
    return sim_pick_range(s->zones[zone].first, s->zones[zone].first + s->zones[zone].count - 1);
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

static bool parse_range_list(const char *word, struct sim_pick *selector)
{
    const char *rest = word;
    *selector = (struct sim_pick){.kind = SIM_PICK_RANGES};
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

static bool check_ranges(struct sim_parser *w, const struct sim_scenario *s,
                         const struct sim_pick *selector)
{
    for (uint32_t i = 0; i < selector->count; i++) {
        if (selector->ranges[i].last >= s->node_count)
            return sim_parse_error(w, "n%u does not exist, expected n1 to n%u",
                                   selector->ranges[i].last + 1, s->node_count);
        for (uint32_t j = 0; j < i; j++) {
            if (selector->ranges[i].first <= selector->ranges[j].last &&
                selector->ranges[j].first <= selector->ranges[i].last)
                return sim_parse_error(w, "n%u is listed twice, expected each node once",
                                       (selector->ranges[i].first > selector->ranges[j].first
                                            ? selector->ranges[i].first
                                            : selector->ranges[j].first) +
                                           1);
        }
    }
    return true;
}

/* Replace a list of ranges with its complement, for "all but". */
static bool invert_ranges(struct sim_parser *w, const struct sim_scenario *s,
                          struct sim_pick *selector)
{
    struct sim_pick all = {.kind = SIM_PICK_RANGES};
    for (uint32_t node = 0; node < s->node_count;) {
        uint32_t first = node;
        bool in = sim_pick_has_node(selector, first);
        while (node < s->node_count && sim_pick_has_node(selector, node) == in)
            node++;
        if (!in)
            all.ranges[all.count++] = (struct sim_range){first, node - 1};
    }
    *selector = all;
    return all.count > 0 ||
           sim_parse_error(w, "the selection is empty; expected fewer nodes after 'but'");
}

/*
 * Return true if the word starts a zone selector or a node list. In that case, *good reports
 * whether the selector is valid.
 */
static bool match_fixed_selector(struct sim_parser *w, const struct sim_scenario *s,
                                 const char *word, struct sim_pick *selector, bool *good)
{
    uint32_t zone;
    *good = true;
    if (strcmp(word, "zone") == 0) {
        *good = sim_parse_zone(w, s, &zone);
        if (*good)
            *selector = zone_nodes(s, zone);
        return true;
    }
    if (!parse_range_list(word, selector))
        return false;
    *good = check_ranges(w, s, selector);
    return true;
}

static bool match_named_selector(const struct sim_scenario *s, const char *word,
                                 struct sim_pick *selector)
{
    *selector = (struct sim_pick){.kind = SIM_PICK_NAMED};
    for (; selector->number < s->name_count; selector->number++) {
        if (strcmp(s->names[selector->number].text, word) == 0)
            return true;
    }
    return false;
}

static bool match_state_selector(const char *word, struct sim_pick *selector)
{
    bool crashed = strcmp(word, "crashed") == 0;
    *selector = (struct sim_pick){.kind = crashed ? SIM_PICK_CRASHED : SIM_PICK_LEAVERS};
    if (strcmp(word, "owners") == 0)
        selector->kind = SIM_PICK_OWNERS;
    return selector->kind != SIM_PICK_LEAVERS || strcmp(word, "leavers") == 0;
}

static bool match_random_selector(struct sim_parser *w, const char *word, struct sim_pick *selector,
                                  bool *good)
{
    uint64_t count;
    const char *rest;
    *good = true;
    *selector = (struct sim_pick){.kind = SIM_PICK_SHARE};
    if (parse_percentage(word, &selector->number))
        return true;
    if (!sim_parse_digits(word, &count, &rest) || *rest != '\0' || count == 0 ||
        count > SIM_NODES_MAX)
        return false;
    *selector = (struct sim_pick){.kind = SIM_PICK_COUNT, .number = (uint32_t)count};
    *good = sim_accept_keyword(w, "node") || sim_require_keyword(w, "nodes");
    return true;
}

enum allowed { ALLOW_FIXED = 0, ALLOW_NAMED = 1, ALLOW_STATE = 2, ALLOW_RANDOM = 4 };

static bool parse_selector(struct sim_parser *w, const struct sim_scenario *s, uint32_t allowed,
                           const char *expected, struct sim_pick *selector)
{
    bool good;
    const char *word = sim_next_word(w, expected);
    if (word == NULL)
        return false;
    bool all = strcmp(word, "all") == 0, but = all && sim_accept_keyword(w, "but");
    if (all && !but) {
        *selector = sim_pick_range(0, s->node_count - 1);
        return true;
    }
    if (but && (word = sim_next_word(w, "the nodes to exclude")) == NULL)
        return false;
    if (match_fixed_selector(w, s, word, selector, &good))
        return good && (!but || invert_ranges(w, s, selector));
    if (((allowed & ALLOW_NAMED) != 0 && match_named_selector(s, word, selector)) ||
        ((allowed & ALLOW_STATE) != 0 && match_state_selector(word, selector))) {
        selector->is_inverted = but;
        return true;
    }
    if ((allowed & ALLOW_RANDOM) != 0 && !but && match_random_selector(w, word, selector, &good))
        return good;
    return sim_parse_error(w, "invalid node selector '%s'; expected %s", word, expected);
}

bool sim_parse_range(struct sim_parser *w, const struct sim_scenario *s, struct sim_pick *selector)
{
    return parse_selector(w, s, ALLOW_FIXED, FIXED, selector);
}

bool sim_parse_node(struct sim_parser *w, const struct sim_scenario *s, const char *expected,
                    uint32_t *node)
{
    struct sim_pick selector;
    if (!sim_parse_range(w, s, &selector))
        return false;
    *node = selector.ranges[0].first;
    return (selector.count == 1 && selector.ranges[0].last == *node) ||
           sim_parse_error(w, "the selector can match several nodes, expected %s", expected);
}

bool sim_parse_node_set(struct sim_parser *w, const struct sim_scenario *s,
                        struct sim_pick *selector)
{
    return parse_selector(w, s, ALLOW_NAMED, FIXED " or a pick's name", selector);
}

bool sim_parse_selector(struct sim_parser *w, const struct sim_scenario *s,
                        struct sim_pick *selector)
{
    return parse_selector(w, s, ALLOW_NAMED | ALLOW_STATE | ALLOW_RANDOM, NODES, selector);
}

bool sim_word_is_selector(const char *word)
{
    static const char *const words[] = {"all", "but", "crashed", "leavers", "owners", "zone", "->"};
    struct sim_pick selector;
    uint32_t share;
    for (size_t i = 0; i < SL_COUNT_OF(words); i++) {
        if (strcmp(word, words[i]) == 0)
            return true;
    }
    return parse_range_list(word, &selector) || parse_percentage(word, &share) ||
           strspn(word, "0123456789") == strlen(word);
}

static bool parse_side(struct sim_parser *w, const struct sim_scenario *s,
                       struct sim_pick *selector)
{
    uint32_t zone;
    if (sim_at_line_end(w) || !find_zone(s, w->words[w->next], &zone))
        return sim_parse_selector(w, s, selector);
    w->next++;
    *selector = zone_nodes(s, zone);
    return true;
}

bool sim_parse_sides(struct sim_parser *w, const struct sim_scenario *s, struct sim_action *a)
{
    a->a = a->b = (struct sim_pick){.kind = SIM_PICK_ALL};
    if (sim_at_line_end(w) || next_is_duration(w))
        return true;
    if (!parse_side(w, s, &a->a))
        return false;
    a->one_way = sim_accept_keyword(w, "->");
    if (!a->one_way && (sim_at_line_end(w) || next_is_duration(w)))
        return true;
    return parse_side(w, s, &a->b);
}
