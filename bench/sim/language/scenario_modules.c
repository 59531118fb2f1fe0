/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the scenario statements that configure fast probes, BFD and VIP failover. */
#include <stdio.h>
#include <string.h>

#include "bench/sim/language/scenario_lines.h"
#include "lib/base/plane_table.h"
#include "lib/host/tables.h"

/* ---- fastprobe ---- */

static bool parse_neighbors(struct sim_parser *parser, const struct sim_scenario *scenario,
                            struct sl_fastprobe_config *config)
{
    struct sim_selector members;
    if (!sim_parse_range(parser, scenario, &members))
        return false;
    for (uint32_t i = 0; i < scenario->node_count; i++) {
        if (!sim_selector_has_node(&members, i))
            continue;
        if (config->name_count == SL_FASTPROBE_MAX)
            return sim_parse_error(parser, "too many neighbors, expected at most %d",
                                   SL_FASTPROBE_MAX);
        snprintf(config->names[config->name_count++], sizeof(config->names[0]), "n%u", i + 1);
    }
    return true;
}

/* Parse a detection multiplier, such as x3. */
static bool parse_multiplier(struct sim_parser *parser, uint32_t max, uint32_t *multiplier)
{
    const char *expected = "x and a number of intervals, such as x3", *rest;
    const char *word = sim_parse_next_word(parser, expected);
    uint64_t value;
    if (word == NULL)
        return false;
    if (word[0] != 'x' || !sim_parse_digits(word + 1, &value, &rest) || *rest != '\0' ||
        value > max)
        return sim_parse_error(parser, "invalid multiplier '%s'; expected %s", word, expected);
    *multiplier = (uint32_t)value;
    return true;
}

bool sim_parse_fastprobe(struct sim_parser *parser, struct sim_scenario *scenario)
{
    if (scenario->fastprobe_count == SIM_FASTPROBE_MAX)
        return sim_parse_error(parser, "too many 'fastprobe' statements, expected at most %d",
                               SIM_FASTPROBE_MAX);
    struct sim_fastprobe *fastprobe = &scenario->fastprobe[scenario->fastprobe_count++];
    fastprobe->line = parser->line;
    return sim_parse_range(parser, scenario, &fastprobe->selector) &&
           parse_neighbors(parser, scenario, &fastprobe->config) &&
           sim_require_keyword(parser, "every") &&
           sim_parse_duration(parser, &fastprobe->config.interval_ns) &&
           parse_multiplier(parser, UINT32_MAX, &fastprobe->config.multiplier);
}

/* ---- bfd ---- */

#define INTERVAL_NS_MIN (3 * SL_MILLISECOND_NS)
#define INTERVAL_NS_MAX (60 * SL_SECOND_NS)

static uint32_t count_bfd_node_pairs(const struct sim_scenario *scenario, const struct sim_bfd *bfd)
{
    uint32_t node_count = 0, peer_count = 0, both = 0;
    for (uint32_t i = 0; i < scenario->node_count; i++) {
        bool a = sim_selector_has_node(&bfd->selector, i),
             b = sim_selector_has_node(&bfd->peers, i);
        node_count += a;
        peer_count += b;
        both += a && b;
    }
    return node_count * peer_count - both;
}

static bool parse_bfd_timers(struct sim_parser *parser, struct sim_bfd *bfd)
{
    if (!sim_require_keyword(parser, "every") || !sim_parse_duration(parser, &bfd->interval_ns) ||
        !parse_multiplier(parser, UINT8_MAX, &bfd->multiplier))
        return false;
    return (bfd->interval_ns >= INTERVAL_NS_MIN && bfd->interval_ns <= INTERVAL_NS_MAX) ||
           sim_parse_error(parser, "the interval of %llu us is out of range, expected 3ms to 60s",
                           (unsigned long long)bfd->interval_ns / 1000);
}

bool sim_parse_bfd(struct sim_parser *parser, struct sim_scenario *scenario)
{
    if (scenario->bfd_count == SIM_BFD_MAX)
        return sim_parse_error(parser, "too many 'bfd' statements, expected at most %d",
                               SIM_BFD_MAX);
    struct sim_bfd *bfd = &scenario->bfd[scenario->bfd_count++];
    if (!sim_parse_range(parser, scenario, &bfd->selector) ||
        !sim_parse_range(parser, scenario, &bfd->peers))
        return false;
    uint32_t pairs = count_bfd_node_pairs(scenario, bfd);
    if (pairs == 0 || pairs > SIM_SESSIONS_MAX)
        return sim_parse_error(parser, "'bfd' selects %u pairs of nodes, expected 1 to %d", pairs,
                               SIM_SESSIONS_MAX);
    return parse_bfd_timers(parser, bfd);
}

/* ---- VIP failover: the `voters` and `group` statements ---- */

/* Parse a node list, preserving its order. Return the count, or 0 on error. */
static uint32_t parse_node_list(struct sim_parser *parser, const struct sim_scenario *scenario,
                                uint32_t max, uint32_t *nodes)
{
    struct sim_selector selector;
    uint32_t count = 0;
    if (!sim_parse_range(parser, scenario, &selector))
        return 0;
    if (selector.kind == SIM_PICK_ALL)
        selector = sim_selector_from_range(0, scenario->node_count - 1);
    for (const struct sim_range *r = selector.ranges; r < selector.ranges + selector.count; r++) {
        for (uint32_t node = r->first; node <= r->last; node++) {
            if (count == max)
                return sim_parse_error(parser, "too many nodes, expected at most %u", max);
            nodes[count++] = node;
        }
    }
    return count;
}

struct sl_failover_config sim_scenario_ownership_config(const struct sim_scenario *scenario,
                                                        uint32_t list)
{
    const struct sim_owners *owners = &scenario->owners;
    return (struct sl_failover_config){.lease_duration_ns = owners->lease_duration_ns,
                                       .voters = owners->lists[list],
                                       .groups = owners->groups,
                                       .group_count = owners->group_count};
}

static bool check_failover_config(struct sim_parser *parser, const struct sim_scenario *scenario)
{
    char errbuf[SIM_ERRBUF_SIZE];
    const struct sl_failover_config c =
        sim_scenario_ownership_config(scenario, scenario->owners.list_count - 1);
    return sl_ownership_check(&c, SL_FRAME_BYTES, errbuf, sizeof(errbuf)) == 0 ||
           sim_parse_error(parser, "%s", errbuf);
}

bool sim_parse_voters(struct sim_parser *parser, struct sim_scenario *scenario)
{
    struct sim_owners *owners = &scenario->owners;
    if (owners->list_count == SIM_LISTS_MAX)
        return sim_parse_error(parser, "too many voter lists, expected at most %d", SIM_LISTS_MAX);
    struct sl_failover_voters *list = &owners->lists[owners->list_count];
    uint32_t *nodes = owners->voters[owners->list_count];
    list->version = ++owners->list_count;
    list->count = parse_node_list(parser, scenario, SL_FAILOVER_VOTERS_MAX, nodes);
    for (uint32_t i = 0; i < list->count; i++)
        snprintf(list->names[i], sizeof(list->names[i]), "n%u", nodes[i] + 1);
    return list->count > 0 &&
           (!sim_accept_keyword(parser, "lease_duration") ||
            sim_parse_duration(parser, &owners->lease_duration_ns)) &&
           check_failover_config(parser, scenario);
}

/* Add one failover group, or several for a pattern: `vip*3` adds vip0, vip1 and vip2. */
static bool add_groups(struct sim_parser *parser, struct sim_owners *owners, const char *name,
                       const struct sl_group_config *group, const uint32_t *nodes)
{
    const int length = (int)strcspn(name, "*");
    const char *rest = "";
    uint64_t count = 1;
    if (length > SIM_NAME_BYTES ||
        (name[length] != '\0' && !sim_parse_digits(name + length + 1, &count, &rest)) ||
        *rest != '\0' || count == 0)
        return sim_parse_error(parser,
                               "invalid group name '%s', expected a short name such as 'vip', or "
                               "'vip*90' for 90 groups",
                               name);
    if (count > SL_GROUPS_MAX - owners->group_count)
        return sim_parse_error(parser, "too many groups, expected at most %d", SL_GROUPS_MAX);
    for (uint32_t i = 0; i < count; i++, owners->group_count++) {
        struct sl_group_config *added = &owners->groups[owners->group_count];
        *added = *group;
        snprintf(added->name, sizeof(added->name), name[length] != '\0' ? "%.*s%u" : "%.*s", length,
                 name, i);
        if (group->table_max_keys != 0)
            strcpy(added->table, added->name);
        memcpy(owners->candidates[owners->group_count], nodes, sizeof(owners->candidates[0]));
    }
    return true;
}

/* Parse `every TIME after TIME [joined]`. */
static bool parse_reader(struct sim_parser *parser, struct sim_workload *workload)
{
    if (!sim_require_keyword(parser, "every") ||
        !sim_parse_duration(parser, &workload->read_interval_ns) ||
        !sim_require_keyword(parser, "after") || !sim_parse_duration(parser, &workload->load_ns))
        return false;
    workload->joins_handovers = sim_accept_keyword(parser, "joined");
    return true;
}

/* Parse `N keys N writes [of N bytes] [for TIME] [read ...]`. */
static bool parse_table(struct sim_parser *parser, struct sl_group_config *group,
                        struct sim_workload *workload)
{
    workload->value_bytes = sizeof(uint64_t);
    if (!sim_parse_u32(parser, "a number of keys", SL_TABLE_KEYS_MAX, &group->table_max_keys) ||
        !sim_require_keyword(parser, "keys") ||
        !sim_parse_u32(parser, "the writes per second", 10 * SIM_MILLION, &workload->rate) ||
        !sim_require_keyword(parser, "writes"))
        return false;
    if (sim_accept_keyword(parser, "of") &&
        !(sim_parse_u32(parser, "a number of bytes", SL_VALUE_BYTES_MAX, &workload->value_bytes) &&
          sim_require_keyword(parser, "bytes")))
        return false;
    if (group->table_max_keys == 0 || workload->value_bytes < sizeof(uint64_t))
        return sim_parse_error(parser, "a table needs at least 1 key, and values of 8 bytes");
    if (sim_accept_keyword(parser, "for") && !sim_parse_duration(parser, &workload->ttl_ns))
        return false;
    return !sim_accept_keyword(parser, "read") || parse_reader(parser, workload);
}

bool sim_parse_group(struct sim_parser *parser, struct sim_scenario *scenario)
{
    struct sl_group_config group = {.quorum = SL_QUORUM_REQUIRED};
    uint32_t nodes[SL_GROUP_CANDIDATES_MAX] = {0};
    if (scenario->owners.list_count == 0)
        return sim_parse_error(parser,
                               "the group has no voters, expected an earlier 'voters' line");
    const char *name = sim_parse_next_word(parser, "a group's name");
    if (name == NULL)
        return false;
    group.candidate_count = parse_node_list(parser, scenario, SL_GROUP_CANDIDATES_MAX, nodes);
    for (uint32_t i = 0; i < group.candidate_count; i++) {
        snprintf(group.candidates[i].name, sizeof(group.candidates[i].name), "n%u", nodes[i] + 1);
        group.candidates[i].priority = SL_GROUP_CANDIDATES_MAX - i;
    }
    if (sim_accept_keyword(parser, "any"))
        group.quorum = SL_QUORUM_OPTIONAL;
    const bool is_changing = sim_accept_keyword(parser, "changing");
    uint32_t planes = sim_accept_keyword(parser, "plane_a") ? SL_PLANE_SET_A : 0;
    planes |= sim_accept_keyword(parser, "plane_b") ? SL_PLANE_SET_B : 0;
    struct sim_workload workload = {0};
    if (group.candidate_count == 0 ||
        (sim_accept_keyword(parser, "preempt_delay") &&
         !sim_parse_duration(parser, &group.preempt_delay_ns)) ||
        (sim_accept_keyword(parser, "table") && !parse_table(parser, &group, &workload)))
        return false;
    for (uint32_t i = scenario->owners.group_count; i < SL_GROUPS_MAX; i++) {
        scenario->owners.is_changing[i] = is_changing;
        scenario->owners.planes[i] = planes;
        scenario->owners.workloads[i] = workload;
    }
    return add_groups(parser, &scenario->owners, name, &group, nodes) &&
           check_failover_config(parser, scenario);
}

static bool parse_members(struct sim_parser *parser, const struct sim_scenario *scenario,
                          uint32_t group, struct sim_candidate_list *list)
{
    const struct sim_owners *owners = &scenario->owners;
    uint32_t nodes[SL_GROUP_CANDIDATES_MAX] = {};
    const uint32_t count = parse_node_list(parser, scenario, SL_GROUP_CANDIDATES_MAX, nodes);
    for (uint32_t rank = 0; rank < count; rank++) {
        uint32_t i = 0;
        while (owners->candidates[group][i] != nodes[rank]) {
            if (++i == owners->groups[group].candidate_count)
                return sim_parse_error(parser, "invalid candidate n%u, expected one of the group",
                                       nodes[rank] + 1);
        }
        list->members |= (uint8_t)(1u << i);
        list->priorities[i] = (uint8_t)(SL_GROUP_CANDIDATES_MAX - rank);
    }
    return count > 0;
}

bool sim_parse_candidates(struct sim_parser *parser, struct sim_scenario *scenario)
{
    struct sim_owners *owners = &scenario->owners;
    const uint32_t group = owners->group_count - 1;
    if (owners->group_count == 0 || owners->is_changing[group] ||
        owners->workloads[group].read_interval_ns != 0)
        return sim_parse_error(parser, "expected an earlier 'group' without 'changing' or 'read'");
    struct sim_group_files *files = &owners->files[group];
    if (files->count == SIM_FILES_MAX)
        return sim_parse_error(parser, "too many lists, expected at most %d", SIM_FILES_MAX);
    struct sim_candidate_list *list = &files->lists[files->count++];
    const struct sim_candidate_list *before = files->count > 1 ? list - 1 : list;
    owners->file_count = SL_MAX(owners->file_count, files->count);
    if (!parse_members(parser, scenario, group, list))
        return false;
    files->is_sparse |= sim_accept_keyword(parser, "sparse");
    list->renames = (uint8_t)(before->renames + sim_accept_keyword(parser, "renamed"));
    list->doublings = (uint8_t)(before->doublings + sim_accept_keyword(parser, "doubled"));
    return true;
}
