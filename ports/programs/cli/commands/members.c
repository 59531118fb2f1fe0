/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling members` and `starling rtt`: list, filter, and sort members. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/member.h"
#include "ports/programs/cli/table.h"
#include "ports/programs/cli/text.h"

/* qsort_r() context for sorting an array of member indices. */
struct sort_context {
    const struct sl_member_info *all;
    sl_member_order order;
};

static int compare_member_indices(const void *a, const void *b, void *context)
{
    const struct sort_context *s = context;
    return s->order(&s->all[*(const size_t *)a], &s->all[*(const size_t *)b]);
}

/* Print the daemon's JSON lines verbatim, which is cheaper than serializing them again. */
static int print_json(const struct sl_cli *cli, const struct sl_member_list *members,
                      sl_member_order order)
{
    size_t *indices = calloc(members->count + 1, sizeof(*indices));
    if (indices == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory while listing %zu members",
                           members->count);
    for (size_t i = 0; i < members->count; i++)
        indices[i] = i;
    qsort_r(indices, members->count, sizeof(*indices), compare_member_indices,
            &(struct sort_context){members->all, order});
    printf("{\"schema\": %d, \"instance_id\": %" PRIu32 ", \"sequence\": %" PRIu64
           ", \"members\": [",
           SL_CLI_SCHEMA, cli->client.instance_id, members->sequence);
    for (size_t i = 0; i < members->count; i++) {
        fputs(i > 0 ? ",\n  " : "\n  ", stdout);
        sl_text_json_write_serialized(json_string_value(json_array_get(members->lines, indices[i])),
                                      stdout);
    }
    puts(members->count > 0 ? "\n]}" : "]}");
    free(indices);
    return SL_CLI_OK;
}

/* Print names verbatim for scripts, omitting any that would need escaping on a terminal. */
static int print_names(const struct sl_member_list *members)
{
    for (size_t i = 0; i < members->count; i++) {
        char safe[SL_TEXT_CLEAN_BYTES];
        sl_text_sanitize(safe, sizeof(safe), members->all[i].name);
        if (strcmp(safe, members->all[i].name) == 0)
            puts(safe);
    }
    return SL_CLI_OK;
}

#define JOINED_BYTES (SL_TAGS_BYTES_MAX + 5)

/* Format a member's tags as a comma-separated list. */
static void join_tags(char out[JOINED_BYTES], const struct sl_member_info *m)
{
    snprintf(out, JOINED_BYTES, "%s%s", m->tags, m->tags_truncated ? "\n..." : "");
    for (char *end = out; (end = strchr(end, '\n')) != NULL;)
        *end = ',';
}

struct extra_columns {
    bool incarnations, tags, paths, rtt;       /* set by command-line options */
    bool versions, accusers, refusals, checks; /* set if a listed member needs them */
};

static struct sl_text format_rtt(uint64_t rtt_ns)
{
    struct sl_text rtt = {"unknown"};
    if (rtt_ns != 0)
        sl_text_format_duration(rtt.text, sizeof(rtt.text), rtt_ns);
    return rtt;
}

static void add_path_cell(struct sl_cli_table *table, const struct sl_endpoint *at, uint8_t state)
{
    char endpoint[SL_ENDPOINT_TEXT_BYTES];
    const char *color = state == SL_PATH_DOWN ? sl_text_ansi_color(SL_TEXT_RED) : NULL;
    sl_text_format_endpoint(endpoint, at);
    if (state == SL_PATH_NONE)
        sl_cli_table_add(table, NULL, "%s", endpoint[0] != '\0' ? endpoint : "-");
    else
        sl_cli_table_add(table, color, "%s %s", endpoint, sl_path_state_name(state));
}

static void add_row(struct sl_cli_table *table, const struct sl_member_info *m,
                    const struct extra_columns *extra_columns)
{
    char endpoint[SL_ENDPOINT_TEXT_BYTES], incarnation[SL_INCARNATION_TEXT_BYTES];
    char joined[JOINED_BYTES];
    sl_text_format_endpoint(endpoint, sl_member_endpoint(m));
    sl_text_format_incarnation(incarnation, m->word);
    sl_cli_table_add(table, NULL, "%s%s", m->name, m->self ? " *" : "");
    sl_cli_table_add(table, sl_text_ansi_color(sl_member_color(m)), "%s", sl_member_status(m));
    if (extra_columns->incarnations)
        sl_cli_table_add(table, NULL, "%s", incarnation);
    if (extra_columns->paths) {
        add_path_cell(table, sl_member_plane_endpoint(m, 0), m->paths[0]);
        add_path_cell(table, &m->second, m->paths[1]);
    } else {
        sl_cli_table_add(table, NULL, "%s", endpoint);
    }
    sl_cli_table_add(table, NULL, "%s", m->zone);
    if (extra_columns->rtt)
        sl_cli_table_add(table, NULL, "%s", format_rtt(m->rtt_ns).text);
    if (extra_columns->versions)
        sl_cli_table_add(table, NULL, "%s", m->version);
    if (extra_columns->accusers && m->accuser_id != 0 && m->accuser[0] == '\0')
        sl_cli_table_add(table, NULL, "%016" PRIx64, m->accuser_id);
    else if (extra_columns->accusers)
        sl_cli_table_add(table, NULL, "%s", m->accuser);
    if (extra_columns->refusals)
        sl_cli_table_add(table, NULL, "%" PRIu32, m->refused);
    if (extra_columns->checks)
        sl_cli_table_add(table, NULL, "%s", m->failed_checks);
    join_tags(joined, m);
    if (extra_columns->tags)
        sl_cli_table_add(table, NULL, "%s", joined);
}

static int print_table(const struct sl_cli *cli, const struct sl_member_list *members,
                       struct extra_columns extra_columns)
{
    const char *headings[SL_CLI_TABLE_COLUMNS_MAX + 1] = {"NAME", "STATUS"};
    int columns = 2;
    if (extra_columns.incarnations)
        headings[columns++] = "INCARNATION";
    headings[columns++] = extra_columns.paths ? "PLANE A" : "ADDRESS";
    if (extra_columns.paths)
        headings[columns++] = "PLANE B";
    headings[columns++] = "ZONE";
    if (extra_columns.rtt)
        headings[columns++] = "RTT";
    for (size_t i = 0; i < members->count; i++) {
        extra_columns.versions |= strcmp(members->all[i].version, members->all[0].version) != 0;
        extra_columns.accusers |= members->all[i].accuser_id != 0;
        extra_columns.refusals |= members->all[i].refused > 0;
        extra_columns.checks |= members->all[i].failed_checks[0] != '\0';
    }
    if (extra_columns.versions)
        headings[columns++] = "VERSION";
    if (extra_columns.accusers)
        headings[columns++] = "ACCUSED BY";
    if (extra_columns.refusals)
        headings[columns++] = "REFUSED";
    if (extra_columns.checks)
        headings[columns++] = "FAILED CHECKS";
    if (extra_columns.tags)
        headings[columns] = "TAGS";
    struct sl_cli_table *table = sl_cli_table_create(headings, 0);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    for (size_t i = 0; i < members->count; i++)
        add_row(table, &members->all[i], &extra_columns);
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

struct list_options {
    json_t *filter;
    sl_member_order order;
    struct extra_columns columns;
    bool names, fallback;
};

static void parse_option(struct sl_cli *cli, int opt, struct list_options *list_options)
{
    json_t *filter = list_options->filter;
    if (sl_member_parse_filter_option(cli, opt, filter))
        return;
    switch (opt) {
    case 'L':
        json_object_set_new(filter, "unresponsive", json_true());
        break;
    case 'F':
        json_object_set_new(filter, "or_unhealthy", json_true());
        list_options->fallback = true;
        break;
    case 'o':
        list_options->order = sl_member_find_comparator(optarg);
        list_options->columns.rtt = strcmp(optarg, "rtt") == 0;
        if (list_options->order == NULL)
            sl_cli_usage(cli,
                         "invalid --sort '%s': expected 'name', 'status', 'zone', 'address', "
                         "'incarnation', or 'rtt'",
                         optarg);
        break;
    case 'v':
        list_options->columns.incarnations = true;
        break;
    case 'P':
        list_options->columns.paths = true;
        break;
    case 'N':
        list_options->names = true;
        break;
    default:
        list_options->columns.tags = true;
    }
}

static const struct option options[] = {{"up", no_argument, NULL, 'u'},
                                        {"fallback", no_argument, NULL, 'F'},
                                        {"status", required_argument, NULL, 'S'},
                                        {"zone", required_argument, NULL, 'z'},
                                        {"name", required_argument, NULL, 'n'},
                                        {"tag", required_argument, NULL, 'T'},
                                        {"sort", required_argument, NULL, 'o'},
                                        {"tags", no_argument, NULL, 'a'},
                                        {"paths", no_argument, NULL, 'P'},
                                        {"names", no_argument, NULL, 'N'},
                                        {"unresponsive", no_argument, NULL, 'L'},
                                        {"verbose", no_argument, NULL, 'v'},
                                        SL_CLI_OPTIONS};

static struct list_options parse_options(struct sl_cli *cli, int argc, char **argv)
{
    struct list_options list_options = {.filter = json_pack("{s:[]}", "tags"),
                                        .order = sl_member_find_comparator("name")};
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1)
        parse_option(cli, opt, &list_options);
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    if (list_options.fallback && !sl_json_get_bool(list_options.filter, "up"))
        sl_cli_usage(cli, "--fallback requires --up");
    return list_options;
}

/*
 * Implement --fallback. Up and unhealthy members are fetched in one request, because a member that
 * recovers between two requests could be missing from both.
 */
static void drop_unhealthy_if_any_up(struct sl_member_list *members)
{
    size_t count = 0;
    for (size_t i = 0; i < members->count; i++) {
        if (!members->all[i].up)
            continue;
        json_array_set(members->lines, count, json_array_get(members->lines, i));
        members->all[count++] = members->all[i];
    }
    if (count > 0)
        members->count = count;
}

/* Without this warning, a node that cannot join looks like a healthy cluster of one. */
static void warn_if_not_joined(struct sl_cli *cli)
{
    json_auto_t *info = NULL;
    if (sl_control_transact(&cli->client, "info", NULL, NULL, &info) != 0)
        return;
    if (sl_json_field_equals(info, "phase", sl_phase_name(SL_PHASE_STANDALONE)) ||
        sl_json_field_equals(info, "phase", sl_phase_name(SL_PHASE_JOINING)))
        fputs("starling members: this node has not joined a cluster yet, so the list may be "
              "incomplete; run `starling info` for the reason\n",
              stderr);
}

static int run_members(struct sl_cli *cli, int argc, char **argv)
{
    const struct list_options list_options = parse_options(cli, argc, argv);
    struct sl_member_list members = {.lines = cli->json ? json_array() : NULL};
    if (list_options.names && !cli->json && !list_options.fallback &&
        list_options.order == sl_member_find_comparator("name"))
        json_object_set_new(list_options.filter, "form", json_string("name"));
    int code = sl_member_list_fetch(cli, list_options.filter, &members);
    if (list_options.fallback)
        drop_unhealthy_if_any_up(&members);
    if (code == SL_CLI_OK && !cli->json && members.count > 0)
        qsort(members.all, members.count, sizeof(*members.all), list_options.order);
    if (code == SL_CLI_OK)
        code = cli->json            ? print_json(cli, &members, list_options.order)
               : list_options.names ? print_names(&members)
                                    : print_table(cli, &members, list_options.columns);
    if (code == SL_CLI_OK && !cli->json && !list_options.names)
        warn_if_not_joined(cli);
    free(members.all);
    json_decref(members.lines);
    return code;
}

const struct sl_cli_command sl_cli_members = {
    .name = "members",
    .group = SL_CLI_GROUP_CLUSTER,
    .arguments = "",
    .summary = "List the members of the cluster",
    .help = "An asterisk marks this node.\n\n"
            "Options:\n"
            "  --up                 List only members that can receive traffic (alive or\n"
            "                       suspect). The command fails until this node has joined.\n"
            "  --fallback           With --up, list the unhealthy members if no matching\n"
            "                       member is up.\n"
            "  --unresponsive       List only suspect, unreachable, and dead members.\n"
            "  --status STATUS      Filter by status: alive, suspect, dead, left, removed,\n"
            "                       revoked, unreachable, pending, maintenance, draining,\n"
            "                       expired, or unhealthy. Removed members are listed only\n"
            "                       with --status removed.\n"
            "  --zone ZONE          Filter by zone.\n"
            "  --name GLOB          Filter by name.\n"
            "  --tag KEY[=GLOB]     Filter by tag. If repeated, all tags must match.\n"
            "  --sort FIELD         Sort by name (default), status, zone, address, incarnation,\n"
            "                       or rtt (round-trip time, nearest first).\n"
            "  --tags               Show tags. JSON output always includes them.\n"
            "  --paths              Show each member's address and path state in both planes.\n"
            "  --verbose            Show incarnations. JSON output always includes them.\n"
            "  --names              Print only names, one per line.\n",
    .examples = "  starling members --up --tag role=cache\n"
                "  starling members --name 'edge-*' --sort zone\n",
    .options = options,
    .run = run_members,
};

static int run_rtt(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *members = NULL;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind == argc)
        sl_cli_usage(cli, "missing member name");
    const char *name = argv[optind++];
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    /* The filter is a pattern, which a name with special characters would not match. */
    json_t *filter =
        strpbrk(name, "[\\") == NULL ? json_pack("{s:o}", "name", sl_json_from_text(name)) : NULL;
    const int code = sl_cli_request_list(cli, "members", filter, &members);
    if (code != SL_CLI_OK)
        return code;
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        if (!sl_json_field_equals(member, "name", name))
            continue;
        if (cli->json)
            return sl_cli_print_json(
                cli,
                json_pack("{s:s, s:O?}", "name", name, "rtt_ns", json_object_get(member, "rtt_ns")),
                0);
        puts(format_rtt(sl_json_get_u64(member, "rtt_ns")).text);
        return SL_CLI_OK;
    }
    return sl_cli_fail(cli, SL_CLI_REFUSED, "unknown member '%.80s'; see `starling members`", name);
}

const struct sl_cli_command sl_cli_rtt = {
    .name = "rtt",
    .group = SL_CLI_GROUP_CLUSTER,
    .arguments = "NAME",
    .summary = "Show the round-trip time to a member",
    .help = "The time is a moving average over this node's probes. It is 'unknown' until the\n"
            "member has replied to one. To compare members, use `starling members --sort rtt`.\n",
    .examples = "  starling rtt node2\n",
    .members = "any",
    .run = run_rtt,
};
