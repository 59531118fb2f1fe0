/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/language/scenario.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/language/scenario_lines.h"
#include "bench/sim/language/settings.h"
#include "lib/api/macros.h"
#include "lib/api/profile.h"
#include "lib/wire/identity.h"

/* ---- names and planes ---- */

/*
 * Return true if the node already shares its name. A name is limited to two nodes, so that the
 * parties to a name conflict are unambiguous.
 */
static bool has_shared_name(const struct sim_scenario *s, uint32_t node)
{
    for (uint32_t i = 0; i < s->shared_count; i++) {
        if (s->shared[i].node == node || s->shared[i].first == node)
            return true;
    }
    return false;
}

static bool parse_name(struct sim_parser *w, struct sim_scenario *s)
{
    struct sim_shared_name shared = {.line = w->line};
    if (!sim_parse_node(w, s, "the node to rename", &shared.node) ||
        !sim_require_keyword(w, "as") ||
        !sim_parse_node(w, s, "the node whose name to use", &shared.first))
        return false;
    if (shared.node == shared.first)
        return sim_parse_error(w, "n%u cannot share a name with itself, expected another node",
                               shared.node + 1);
    if (has_shared_name(s, shared.node) || has_shared_name(s, shared.first))
        return sim_parse_error(w, "a node already shares a name, expected two other nodes");
    if (s->shared_count == SIM_SHARED_MAX)
        return sim_parse_error(w, "too many shared names, expected at most %d", SIM_SHARED_MAX);
    s->shared[s->shared_count++] = shared;
    s->changes_identities = true;
    return true;
}

static bool parse_planes(struct sim_parser *w, struct sim_scenario *s)
{
    if (!sim_parse_range(w, s, &s->planes))
        return false;
    if (s->planes.kind == SIM_PICK_ALL)
        s->planes = sim_pick_range(0, s->node_count - 1);
    /* If only some nodes have two planes, their views differ in layout and cannot share memory. */
    s->changes_identities |= !sim_pick_is_all(&s->planes, s->node_count);
    return true;
}

static bool parse_spare_ports(struct sim_parser *w, struct sim_scenario *s)
{
    s->has_ecmp_ports = true;
    return sim_accept_keyword(w, "ports") ||
           sim_parse_error(w, "'spare' must be followed by 'ports'");
}

/* ---- top-level statements ---- */

#define RTT_NS         1000000ull
#define JITTER_NS      200000ull
#define RUN_NS         60000000000ull
#define TEXT_BYTES_MAX (1u << 20)

/* A zone name must be valid on the wire, unique, and distinct from any node selector. */
static bool check_zone_name(struct sim_parser *w, const struct sim_scenario *s, const char *name)
{
    struct sl_identity identity = {
        .v4 = {.port = SL_UDP_PORT, .ip = {[10] = 0xff, 0xff, 10, 0, 0, 1}},
        .name = "n1",
        .zone = name,
        .name_bytes = 2,
        .zone_bytes = (uint8_t)strlen(name),
    };
    if (strlen(name) > SL_ZONE_BYTES_MAX)
        return sim_parse_error(w, "zone name '%s' is too long (maximum %d bytes)", name,
                               SL_ZONE_BYTES_MAX);
    if (!sl_identity_is_valid(&identity))
        return sim_parse_error(w, "invalid zone name, expected UTF-8 without control "
                                  "characters");
    for (uint32_t i = 0; i < s->zone_count; i++) {
        if (strcmp(s->zones[i].name, name) == 0)
            return sim_parse_error(w, "zone '%s' is repeated, expected each zone once", name);
    }
    return !sim_word_is_selector(name) ||
           sim_parse_error(w, "the zone name '%s' is reserved as a node selector; use another name",
                           name);
}

static bool add_zone(struct sim_parser *w, struct sim_scenario *s, const char *name)
{
    uint64_t count;
    if (!sim_parse_number(w, "a number of nodes", &count))
        return false;
    if (s->zone_count == SIM_ZONES_MAX)
        return sim_parse_error(w, "too many zones, expected at most %d", SIM_ZONES_MAX);
    if (count == 0 || s->node_count + count > SIM_NODES_MAX)
        return sim_parse_error(w, "invalid node count %llu; expected 1 to %d nodes in total",
                               (unsigned long long)count, SIM_NODES_MAX);
    if (!check_zone_name(w, s, name))
        return false;
    struct sim_zone *zone = &s->zones[s->zone_count++];
    strcpy(zone->name, name);
    zone->first = s->node_count;
    zone->count = (uint32_t)count;
    s->node_count += zone->count;
    return true;
}

static bool parse_zone(struct sim_parser *w, struct sim_scenario *s)
{
    const char *name = sim_next_word(w, "a zone's name");
    return name != NULL && add_zone(w, s, name);
}

static bool parse_nodes(struct sim_parser *w, struct sim_scenario *s)
{
    return add_zone(w, s, "default");
}

static bool parse_profile(struct sim_parser *w, struct sim_scenario *s)
{
    struct sl_config config;
    const char *expected = "'lan', 'wan', 'fast' or 'metered'";
    const char *name = sim_next_word(w, expected);
    if (name == NULL)
        return false;
    if (sl_profile_load(&config, name) != 0)
        return sim_parse_error(w, "unknown profile '%s'; expected %s", name, expected);
    strcpy(s->profile, name);
    return true;
}

static uint32_t count_nodes(const struct sim_pick *selector)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < selector->count; i++)
        count += selector->ranges[i].last - selector->ranges[i].first + 1;
    return count;
}

static bool parse_seeds(struct sim_parser *w, struct sim_scenario *s)
{
    if (!sim_parse_range(w, s, &s->seeds))
        return false;
    if (count_nodes(&s->seeds) > SL_SEEDS_MAX)
        return sim_parse_error(w, "too many seeds, expected at most %d", SL_SEEDS_MAX);
    return true;
}

static bool parse_start(struct sim_parser *w, struct sim_scenario *s)
{
    s->is_formed = sim_accept_keyword(w, "formed");
    if (!s->is_formed)
        return sim_require_keyword(w, "empty");
    s->formed = sim_pick_range(0, s->node_count - 1);
    return sim_at_line_end(w) || sim_parse_range(w, s, &s->formed);
}

static bool parse_run(struct sim_parser *w, struct sim_scenario *s)
{
    return sim_parse_duration(w, &s->run_ns);
}

static bool parse_seed(struct sim_parser *w, struct sim_scenario *s)
{
    return sim_parse_number(w, "a number", &s->seed);
}

static bool parse_sealed(struct sim_parser *w, struct sim_scenario *s)
{
    (void)w;
    s->is_sealed = true;
    return true;
}

static bool parse_tags(struct sim_parser *w, struct sim_scenario *s)
{
    s->changes_identities = true;
    return sim_parse_u32(w, "a number of tags", SL_TAGS_NAMED_MAX, &s->tag_count);
}

static bool parse_claims(struct sim_parser *w, struct sim_scenario *s)
{
    s->signs_claims = s->changes_identities = true;
    if (!sim_require_keyword(w, "signed"))
        return false;
    s->has_authority = sim_accept_keyword(w, "certified");
    return true;
}

static bool parse_authority(struct sim_parser *w, struct sim_scenario *s)
{
    (void)w;
    s->decides_policies = true;
    return true;
}

static bool parse_saved_state(struct sim_parser *w, struct sim_scenario *s)
{
    s->has_saved_state = true;
    return sim_require_keyword(w, "state");
}

static bool parse_private_records(struct sim_parser *w, struct sim_scenario *s)
{
    s->has_private_records = s->changes_identities = true;
    return sim_require_keyword(w, "records");
}

static bool parse_merge(struct sim_parser *w, struct sim_scenario *s)
{
    return sim_require_keyword(w, "within") && sim_parse_duration(w, &s->merge_timeout_ns);
}

static const struct statement {
    const char *word;
    bool (*parse)(struct sim_parser *w, struct sim_scenario *s);
    bool needs_nodes, comes_once;
} statements[] = {
    {"nodes", parse_nodes, false, true},
    {"zone", parse_zone, false, false},
    {"profile", parse_profile, false, true},
    {"set", sim_parse_set, false, false},
    {"seeds", parse_seeds, true, true},
    {"start", parse_start, true, true},
    {"run", parse_run, false, true},
    {"seed", parse_seed, false, true},
    {"name", parse_name, true, false},
    {"sealed", parse_sealed, false, true},
    {"claims", parse_claims, false, true},
    {"authority", parse_authority, false, true},
    {"fastprobe", sim_parse_fastprobe, true, false},
    {"bfd", sim_parse_bfd, true, false},
    {"group", sim_parse_group, true, false},
    {"voters", sim_parse_voters, true, false},
    {"planes", parse_planes, true, true},
    {"spare", parse_spare_ports, false, true},
    {"tags", parse_tags, false, true},
    {"saved", parse_saved_state, false, true},
    {"private", parse_private_records, false, true},
    {"merge", parse_merge, false, true},
};
#define STATEMENTS SL_COUNT_OF(statements)

/* `lines` holds the line on which each statement last appeared, or 0 if it has not. */
static bool parse_statement(struct sim_parser *w, struct sim_scenario *s, size_t i, uint32_t *lines)
{
    const struct statement *statement = &statements[i];
    if (statement->needs_nodes && s->node_count == 0)
        return sim_parse_error(w, "'%s' must come after a 'nodes' or 'zone' statement",
                               statement->word);
    if (statement->comes_once && lines[i] != 0)
        return sim_parse_error(w, "'%s' already appears on line %u and is allowed only once",
                               statement->word, lines[i]);
    lines[i] = w->line;
    return statement->parse(w, s) && sim_require_line_end(w);
}

static bool parse_line(struct sim_parser *w, struct sim_scenario *s, const char *line,
                       size_t length, uint32_t *lines)
{
    sim_tokenize_line(w, line, length);
    if (w->has_error || w->count == 0)
        return !w->has_error;
    for (size_t i = 0; i < STATEMENTS; i++) {
        if (sim_accept_keyword(w, statements[i].word))
            return parse_statement(w, s, i, lines);
    }
    if (s->node_count == 0)
        return sim_parse_error(
            w, "unexpected word '%s'; expected a 'nodes' or 'zone' statement first", w->words[0]);
    if (sim_accept_keyword(w, "expect"))
        return sim_parse_expect(w, s, line, length);
    return sim_parse_action(w, s);
}

static void set_defaults(struct sim_scenario *s, const char *path)
{
    memset(s, 0, sizeof(*s));
    snprintf(s->path, sizeof(s->path), "%s", path);
    strcpy(s->profile, "lan");
    s->run_ns = RUN_NS;
    s->seed = 1;
    s->planes.kind = SIM_PICK_RANGES;
    s->paths[s->path_count++] = (struct sim_action){.verb = SIM_RTT,
                                                    .a = {.kind = SIM_PICK_ALL},
                                                    .b = {.kind = SIM_PICK_ALL},
                                                    .duration_ns = RTT_NS / 2,
                                                    .jitter_ns = JITTER_NS};
}

/*
 * Return true if the scenario starts a node. Without one, every expectation would hold trivially.
 */
static bool starts_any_node(const struct sim_scenario *s)
{
    bool starts = s->is_formed;
    for (uint32_t i = 0; i < s->action_count; i++) {
        const struct sim_action *a = &s->actions[i];
        starts |=
            a->verb == SIM_JOIN || (a->verb == SIM_RESTART && a->selector.kind <= SIM_PICK_RANGES);
    }
    return starts;
}

static bool check_action_time(struct sim_parser *w, const struct sim_scenario *s,
                              const struct sim_action *a)
{
    uint64_t last_ns = a->at_ns + (sim_verb_is_staggered(a->verb) ? a->duration_ns : 0);
    if (last_ns <= s->run_ns)
        return true;
    w->line = a->line;
    return sim_parse_error(w,
                           "'%s' at %llu ms, but the run ends at %llu ms; expected a longer 'run'",
                           sim_verb_name(a->verb), (unsigned long long)last_ns / 1000000,
                           (unsigned long long)s->run_ns / 1000000);
}

static bool check_duplicate_names(struct sim_parser *w, const struct sim_scenario *s)
{
    for (uint32_t i = 0; i < s->shared_count && s->is_formed; i++) {
        const struct sim_shared_name *shared = &s->shared[i];
        w->line = shared->line;
        if (sim_pick_has_node(&s->formed, shared->node) &&
            sim_pick_has_node(&s->formed, shared->first))
            return sim_parse_error(w, "n%u and n%u run from the start, expected one to join later",
                                   shared->node + 1, shared->first + 1);
    }
    return true;
}

/* Checks that need the whole file. */
static bool validate_scenario(struct sim_parser *w, struct sim_scenario *s)
{
    w->line = 0;
    if (s->node_count == 0)
        return sim_parse_error(w, "no nodes are declared, expected 'nodes' or 'zone' somewhere");
    if (!starts_any_node(s))
        return sim_parse_error(
            w, "no node is ever started, expected 'start formed', or 'join' somewhere");
    if (s->seeds.count == 0)
        s->seeds = sim_pick_range(0, s->node_count < 3 ? s->node_count - 1 : 2);
    for (uint32_t i = 0; i < s->action_count; i++) {
        if (!check_action_time(w, s, &s->actions[i]))
            return false;
    }
    if (!check_duplicate_names(w, s) || !sim_settings_finish(w, s))
        return false;
    for (uint32_t i = 0; i < s->expect_count; i++) {
        struct sim_expect *x = &s->expects[i];
        if (x->within_rounds != 0)
            x->within_ns = x->within_rounds * s->options.config.gossip_interval_ns;
        w->line = x->line;
        if (x->has_moment && x->at_ns > s->run_ns)
            return sim_parse_error(w,
                                   "'expect' is scheduled at %llu ms, but the run ends at %llu ms; "
                                   "expected a longer 'run'",
                                   (unsigned long long)x->at_ns / 1000000,
                                   (unsigned long long)s->run_ns / 1000000);
    }
    return true;
}

int sim_scenario_parse(struct sim_scenario *s, const char *path, const char *text, char *errbuf,
                       size_t errbuf_size)
{
    struct sim_parser w = {.path = path, .errbuf = errbuf, .errbuf_size = errbuf_size};
    uint32_t lines[STATEMENTS] = {0};
    set_defaults(s, path);
    for (;;) {
        size_t length = strcspn(text, "\n");
        w.line++;
        if (!parse_line(&w, s, text, length, lines))
            return -EINVAL;
        if (text[length] == '\0')
            break;
        text += length + 1;
    }
    return validate_scenario(&w, s) ? 0 : -EINVAL;
}

int sim_scenario_read(struct sim_scenario *s, const char *path, char *errbuf, size_t errbuf_size)
{
    FILE *file = fopen(path, "r");
    char *text = calloc(1, TEXT_BYTES_MAX + 1);
    int error = file == NULL || text == NULL ? -errno : 0;
    size_t length = error == 0 ? fread(text, 1, TEXT_BYTES_MAX, file) : 0;
    if (error == 0 && ferror(file))
        error = -errno;
    if (error == 0 && getc(file) != EOF)
        error = -EFBIG;
    if (error == 0 && strlen(text) != length) {
        snprintf(errbuf, errbuf_size, "%s: file contains a NUL byte, expected a scenario file",
                 path);
        error = -EINVAL;
    } else if (error != 0) {
        snprintf(errbuf, errbuf_size, "%s: %s; expected a scenario file", path, strerror(-error));
    } else {
        error = sim_scenario_parse(s, path, text, errbuf, errbuf_size);
    }
    if (file != NULL)
        fclose(file);
    free(text);
    return error;
}
