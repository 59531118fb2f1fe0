/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/language/scenario.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench/sim/language/scenario_lines.h"
#include "bench/sim/language/settings.h"
#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "lib/host/profile.h"
#include "lib/text/lines.h"
#include "lib/wire/identity.h"
#include "ports/os/files/text_file.h"

/* ---- duplicate node names, dual planes and ECMP ports ---- */

/*
 * Return true if the node already shares its name. A name is limited to two nodes, so that the
 * parties to a name conflict are unambiguous.
 */
static bool has_shared_name(const struct sim_scenario *scenario, uint32_t node)
{
    for (uint32_t i = 0; i < scenario->shared_count; i++) {
        if (scenario->shared[i].node == node || scenario->shared[i].first == node)
            return true;
    }
    return false;
}

static bool parse_duplicate_name(struct sim_parser *parser, struct sim_scenario *scenario)
{
    struct sim_shared_name shared = {.line = parser->line};
    if (!sim_parse_node(parser, scenario, "the node to rename", &shared.node) ||
        !sim_require_keyword(parser, "as") ||
        !sim_parse_node(parser, scenario, "the node whose name to use", &shared.first))
        return false;
    if (shared.node == shared.first)
        return sim_parse_error(parser, "n%u cannot share a name with itself, expected another node",
                               shared.node + 1);
    if (has_shared_name(scenario, shared.node) || has_shared_name(scenario, shared.first))
        return sim_parse_error(parser, "a node already shares a name, expected two other nodes");
    if (scenario->shared_count == SIM_SHARED_MAX)
        return sim_parse_error(parser, "too many shared names, expected at most %d",
                               SIM_SHARED_MAX);
    scenario->shared[scenario->shared_count++] = shared;
    scenario->changes_identities = true;
    return true;
}

static bool parse_planes(struct sim_parser *parser, struct sim_scenario *scenario)
{
    if (!sim_parse_range(parser, scenario, &scenario->planes))
        return false;
    if (scenario->planes.kind == SIM_PICK_ALL)
        scenario->planes = sim_selector_from_range(0, scenario->node_count - 1);
    /*
     * If only some nodes have two network planes, their member tables differ in layout and cannot
     * share memory.
     */
    scenario->changes_identities |= !sim_selector_is_all(&scenario->planes, scenario->node_count);
    return true;
}

static bool parse_ecmp_ports(struct sim_parser *parser, struct sim_scenario *scenario)
{
    scenario->has_ecmp_ports = true;
    return sim_accept_keyword(parser, "ports") ||
           sim_parse_error(parser, "'ecmp' must be followed by 'ports'");
}

/* ---- top-level statements ---- */

#define RTT_NS         SL_MILLISECOND_NS
#define JITTER_NS      (200 * SL_MICROSECOND_NS)
#define RUN_NS         (60 * SL_SECOND_NS)
#define TEXT_BYTES_MAX (1u << 20)

/* A zone name must be valid on the wire, unique, and distinct from any node selector. */
static bool check_zone_name(struct sim_parser *parser, const struct sim_scenario *scenario,
                            const char *name)
{
    struct sl_identity identity = {
        .v4 = {.port = SL_UDP_PORT, .ip = {[10] = 0xff, 0xff, 10, 0, 0, 1}},
        .name = "n1",
        .zone = name,
        .name_bytes = 2,
        .zone_bytes = (uint8_t)strlen(name),
    };
    if (strlen(name) > SL_ZONE_BYTES_MAX)
        return sim_parse_error(parser, "zone name '%s' is too long (maximum %d bytes)", name,
                               SL_ZONE_BYTES_MAX);
    if (!sl_identity_is_valid(&identity))
        return sim_parse_error(parser, "invalid zone name, expected UTF-8 without control "
                                       "characters");
    for (uint32_t i = 0; i < scenario->zone_count; i++) {
        if (strcmp(scenario->zones[i].name, name) == 0)
            return sim_parse_error(parser, "zone '%s' is repeated, expected each zone once", name);
    }
    return !sim_word_is_selector(name) ||
           sim_parse_error(
               parser, "the zone name '%s' is reserved as a node selector; use another name", name);
}

static bool add_zone(struct sim_parser *parser, struct sim_scenario *scenario, const char *name)
{
    uint64_t count;
    if (!sim_parse_number(parser, "a number of nodes", &count))
        return false;
    if (scenario->zone_count == SIM_ZONES_MAX)
        return sim_parse_error(parser, "too many zones, expected at most %d", SIM_ZONES_MAX);
    if (count == 0 || count > SIM_NODES_MAX - scenario->node_count)
        return sim_parse_error(parser, "invalid node count %llu; expected 1 to %d nodes in total",
                               (unsigned long long)count, SIM_NODES_MAX);
    if (!check_zone_name(parser, scenario, name))
        return false;
    struct sim_zone *zone = &scenario->zones[scenario->zone_count++];
    strcpy(zone->name, name);
    zone->first = scenario->node_count;
    zone->count = (uint32_t)count;
    scenario->node_count += zone->count;
    return true;
}

static bool parse_zone(struct sim_parser *parser, struct sim_scenario *scenario)
{
    const char *name = sim_parse_next_word(parser, "a zone's name");
    return name != NULL && add_zone(parser, scenario, name);
}

static bool parse_nodes(struct sim_parser *parser, struct sim_scenario *scenario)
{
    return add_zone(parser, scenario, "default");
}

static bool parse_profile(struct sim_parser *parser, struct sim_scenario *scenario)
{
    struct sl_config config;
    const char *expected = "'lan', 'wan', 'fast' or 'metered'";
    const char *name = sim_parse_next_word(parser, expected);
    if (name == NULL)
        return false;
    if (sl_profile_load(&config, name) != 0)
        return sim_parse_error(parser, "unknown profile '%s'; expected %s", name, expected);
    strcpy(scenario->profile, name);
    return true;
}

static uint32_t count_nodes(const struct sim_selector *selector)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < selector->count; i++)
        count += selector->ranges[i].last - selector->ranges[i].first + 1;
    return count;
}

static bool parse_seeds(struct sim_parser *parser, struct sim_scenario *scenario)
{
    if (!sim_parse_range(parser, scenario, &scenario->seeds))
        return false;
    if (count_nodes(&scenario->seeds) > SL_SEEDS_MAX)
        return sim_parse_error(parser, "too many seeds, expected at most %d", SL_SEEDS_MAX);
    return true;
}

static bool parse_initial_state(struct sim_parser *parser, struct sim_scenario *scenario)
{
    scenario->is_formed = sim_accept_keyword(parser, "formed");
    if (!scenario->is_formed)
        return sim_require_keyword(parser, "empty");
    scenario->formed = sim_selector_from_range(0, scenario->node_count - 1);
    return sim_parser_at_line_end(parser) || sim_parse_range(parser, scenario, &scenario->formed);
}

static bool parse_run_duration(struct sim_parser *parser, struct sim_scenario *scenario)
{
    return sim_parse_duration(parser, &scenario->run_ns);
}

static bool parse_seed(struct sim_parser *parser, struct sim_scenario *scenario)
{
    return sim_parse_number(parser, "a number", &scenario->seed);
}

static bool parse_encryption(struct sim_parser *parser, struct sim_scenario *scenario)
{
    (void)parser;
    scenario->is_sealed = true;
    return true;
}

static bool parse_tags(struct sim_parser *parser, struct sim_scenario *scenario)
{
    scenario->changes_identities = true;
    return sim_parse_u32(parser, "a number of tags", SL_TAGS_NAMED_MAX, &scenario->tag_count);
}

static bool parse_signing(struct sim_parser *parser, struct sim_scenario *scenario)
{
    scenario->signs_claims = scenario->changes_identities = true;
    if (!sim_require_keyword(parser, "signed"))
        return false;
    scenario->has_authority = sim_accept_keyword(parser, "certified");
    return true;
}

static bool parse_authority(struct sim_parser *parser, struct sim_scenario *scenario)
{
    (void)parser;
    scenario->has_policy_store = true;
    return true;
}

static bool parse_saved_state(struct sim_parser *parser, struct sim_scenario *scenario)
{
    scenario->has_saved_state = true;
    return sim_require_keyword(parser, "state");
}

static bool parse_announced_crashes(struct sim_parser *parser, struct sim_scenario *scenario)
{
    scenario->has_crash_notices = true;
    return sim_require_keyword(parser, "crashes");
}

static bool parse_private_records(struct sim_parser *parser, struct sim_scenario *scenario)
{
    scenario->has_private_records = scenario->changes_identities = true;
    return sim_require_keyword(parser, "records");
}

static bool parse_merge_deadline(struct sim_parser *parser, struct sim_scenario *scenario)
{
    return sim_require_keyword(parser, "within") &&
           sim_parse_duration(parser, &scenario->merge_timeout_ns);
}

static const struct statement {
    const char *word;
    bool (*parse)(struct sim_parser *parser, struct sim_scenario *scenario);
    bool needs_nodes, is_unique;
} statements[] = {
    {"nodes", parse_nodes, false, true},
    {"zone", parse_zone, false, false},
    {"profile", parse_profile, false, true},
    {"set", sim_parse_setting, false, false},
    {"seeds", parse_seeds, true, true},
    {"start", parse_initial_state, true, true},
    {"run", parse_run_duration, false, true},
    {"seed", parse_seed, false, true},
    {"name", parse_duplicate_name, true, false},
    {"sealed", parse_encryption, false, true},
    {"claims", parse_signing, false, true},
    {"authority", parse_authority, false, true},
    {"fastprobe", sim_parse_fastprobe, true, false},
    {"bfd", sim_parse_bfd, true, false},
    {"group", sim_parse_group, true, false},
    {"candidates", sim_parse_candidates, true, false},
    {"voters", sim_parse_voters, true, false},
    {"planes", parse_planes, true, true},
    {"ecmp", parse_ecmp_ports, false, true},
    {"tags", parse_tags, false, true},
    {"saved", parse_saved_state, false, true},
    {"announced", parse_announced_crashes, false, true},
    {"private", parse_private_records, false, true},
    {"merge", parse_merge_deadline, false, true},
};
#define STATEMENTS SL_COUNT_OF(statements)

/* `lines` holds the line on which each statement last appeared, or 0 if it has not. */
static bool parse_statement(struct sim_parser *parser, struct sim_scenario *scenario, size_t i,
                            uint32_t *lines)
{
    const struct statement *statement = &statements[i];
    if (statement->needs_nodes && scenario->node_count == 0)
        return sim_parse_error(parser, "'%s' must come after a 'nodes' or 'zone' statement",
                               statement->word);
    if (statement->is_unique && lines[i] != 0)
        return sim_parse_error(parser, "'%s' already appears on line %u and is allowed only once",
                               statement->word, lines[i]);
    lines[i] = parser->line;
    return statement->parse(parser, scenario) && sim_require_line_end(parser);
}

static bool parse_line(struct sim_parser *parser, struct sim_scenario *scenario, const char *line,
                       size_t length, uint32_t *lines)
{
    sim_tokenize_line(parser, line, length);
    if (parser->has_error || parser->count == 0)
        return !parser->has_error;
    for (size_t i = 0; i < STATEMENTS; i++) {
        if (sim_accept_keyword(parser, statements[i].word))
            return parse_statement(parser, scenario, i, lines);
    }
    if (scenario->node_count == 0)
        return sim_parse_error(parser,
                               "unexpected word '%s'; expected a 'nodes' or 'zone' statement first",
                               parser->words[0]);
    if (sim_accept_keyword(parser, "expect"))
        return sim_parse_expect(parser, scenario, line, length);
    return sim_parse_action(parser, scenario);
}

static void set_defaults(struct sim_scenario *scenario, const char *path)
{
    memset(scenario, 0, sizeof(*scenario));
    snprintf(scenario->path, sizeof(scenario->path), "%s", path);
    strcpy(scenario->profile, "lan");
    scenario->run_ns = RUN_NS;
    scenario->seed = 1;
    scenario->planes.kind = SIM_PICK_RANGES;
    scenario->paths[scenario->path_count++] = (struct sim_action){.verb = SIM_RTT,
                                                                  .a = {.kind = SIM_PICK_ALL},
                                                                  .b = {.kind = SIM_PICK_ALL},
                                                                  .duration_ns = RTT_NS / 2,
                                                                  .jitter_ns = JITTER_NS};
}

/*
 * Return true if the scenario starts a node. Without one, every expectation would hold trivially.
 */
static bool starts_any_node(const struct sim_scenario *scenario)
{
    bool starts = scenario->is_formed;
    for (uint32_t i = 0; i < scenario->action_count; i++) {
        const struct sim_action *action = &scenario->actions[i];
        starts |= action->verb == SIM_JOIN ||
                  (action->verb == SIM_RESTART && action->selector.kind <= SIM_PICK_RANGES);
    }
    return starts;
}

static bool check_action_time(struct sim_parser *parser, const struct sim_scenario *scenario,
                              const struct sim_action *action)
{
    uint64_t last_ns =
        action->at_ns + (sim_action_can_be_staggered(action->verb) ? action->duration_ns : 0);
    if (last_ns <= scenario->run_ns)
        return true;
    parser->line = action->line;
    return sim_parse_error(
        parser, "'%s' at %llu ms, but the run ends at %llu ms; expected a longer 'run'",
        sim_action_keyword(action->verb), (unsigned long long)last_ns / SL_MILLISECOND_NS,
        (unsigned long long)scenario->run_ns / SL_MILLISECOND_NS);
}

static bool check_duplicate_names(struct sim_parser *parser, const struct sim_scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->shared_count && scenario->is_formed; i++) {
        const struct sim_shared_name *shared = &scenario->shared[i];
        parser->line = shared->line;
        if (sim_selector_has_node(&scenario->formed, shared->node) &&
            sim_selector_has_node(&scenario->formed, shared->first))
            return sim_parse_error(parser,
                                   "n%u and n%u run from the start, expected one to join later",
                                   shared->node + 1, shared->first + 1);
    }
    return true;
}

/* Apply defaults, and run the checks that are possible only after the whole file is parsed. */
static bool validate_scenario(struct sim_parser *parser, struct sim_scenario *scenario)
{
    parser->line = 0;
    if (scenario->node_count == 0)
        return sim_parse_error(parser,
                               "no nodes are declared, expected 'nodes' or 'zone' somewhere");
    if (!starts_any_node(scenario))
        return sim_parse_error(
            parser, "no node is ever started, expected 'start formed', or 'join' somewhere");
    if (scenario->seeds.count == 0)
        scenario->seeds =
            sim_selector_from_range(0, scenario->node_count < 3 ? scenario->node_count - 1 : 2);
    for (uint32_t i = 0; i < scenario->action_count; i++) {
        if (!check_action_time(parser, scenario, &scenario->actions[i]))
            return false;
    }
    if (!check_duplicate_names(parser, scenario) || !sim_settings_finish(parser, scenario))
        return false;
    for (uint32_t i = 0; i < scenario->expect_count; i++) {
        struct sim_expect *expect = &scenario->expects[i];
        if (expect->within_rounds != 0)
            expect->within_ns = expect->within_rounds * scenario->options.config.gossip_interval_ns;
        parser->line = expect->line;
        if (expect->has_sample_time && expect->at_ns > scenario->run_ns)
            return sim_parse_error(parser,
                                   "'expect' is scheduled at %llu ms, but the run ends at %llu ms; "
                                   "expected a longer 'run'",
                                   (unsigned long long)expect->at_ns / SL_MILLISECOND_NS,
                                   (unsigned long long)scenario->run_ns / SL_MILLISECOND_NS);
    }
    return true;
}

int sim_scenario_parse(struct sim_scenario *scenario, const char *path, const char *text,
                       char *errbuf, size_t errbuf_size)
{
    struct sim_parser parser = {.path = path, .errbuf = errbuf, .errbuf_size = errbuf_size};
    uint32_t lines[STATEMENTS] = {0};
    set_defaults(scenario, path);
    for (struct sl_lines line = {.next = text, .end = strchr(text, '\0')}; sl_lines_next(&line);) {
        parser.line = line.number;
        if (!parse_line(&parser, scenario, line.text, line.bytes, lines))
            return -EINVAL;
    }
    return validate_scenario(&parser, scenario) ? 0 : -EINVAL;
}

int sim_scenario_read(struct sim_scenario *scenario, const char *path, char *errbuf,
                      size_t errbuf_size)
{
    char reason[SL_TEXT_FILE_ERRBUF_SIZE], *text = calloc(1, TEXT_BYTES_MAX + 1);
    struct sl_lines lines;
    const int fd = text != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    const ssize_t bytes =
        sl_text_file_read(fd < 0 ? -errno : fd, text, TEXT_BYTES_MAX, reason, sizeof(reason));
    int error =
        bytes < 0 ? (int)bytes : sl_lines_open(&lines, text, (size_t)bytes, reason, sizeof(reason));
    error = error == 0 ? sim_scenario_parse(scenario, path, text, errbuf, errbuf_size)
                       : sl_errorf(-error, errbuf, errbuf_size, "%s: %s; expected a scenario file",
                                   path, reason);
    if (fd >= 0)
        close(fd);
    free(text);
    return error;
}
