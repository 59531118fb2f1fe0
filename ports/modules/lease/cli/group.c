/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling group` command. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "lib/failover/lease/node_owners.h"
#include "ports/modules/lease/fence/fence.h"
#include "ports/os/clocks.h"
#include "ports/packet_io/device/address_lock.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/table.h"
#include "ports/programs/cli/text.h"

#define POLL_INTERVAL_MS  10
/* A node does not repeat its invitation to a group that it has no configuration for. */
#define POLLS_PER_REQUEST 50

static const char *describe_error(int error)
{
    switch (error) {
    case EOPNOTSUPP:
        return "no failover groups are configured; add a [group NAME] section to the configuration "
               "file";
    case ESRCH:
        return "no such group; run `starling group` to list groups";
    case ENOENT:
        return "that member is not a candidate for the group; run `starling group` to list "
               "candidates";
    case EHOSTUNREACH:
        return "no live member has that name; `starling members` lists all members";
    default:
        return NULL;
    }
}

/* ---- Listing groups ---- */

static int request_groups(struct sl_cli *cli, json_t **groups)
{
    return sl_cli_request_list(cli, "group", json_pack("{s:b}", "all", true), groups);
}

static void add_list(struct sl_cli_table *table, const json_t *names)
{
    char text[SL_NODE_ADDRESSES_BYTES] = "-";
    for (size_t i = 0, at = 0; at < sizeof(text) && json_is_string(json_array_get(names, i)); i++)
        at += (size_t)snprintf(text + at, sizeof(text) - at, "%s%s", i > 0 ? " " : "",
                               json_string_value(json_array_get(names, i)));
    sl_cli_table_add(table, NULL, "%s", text);
}

static void add_candidates(struct sl_cli_table *table, const json_t *group)
{
    static const char *const fields[] = {"candidates", "retiring", "retired"};
    json_auto_t *all = json_array();
    for (size_t f = 0; f < SL_COUNT_OF(fields); f++) {
        const json_t *names = json_object_get(group, fields[f]);
        if (f > 0 && json_array_size(names) > 0)
            json_array_append_new(all, json_sprintf("%s:", fields[f]));
        json_array_extend(all, (json_t *)names);
    }
    add_list(table, all);
}

/* Return true if the node has no configuration for the group. */
static bool is_foreign(const json_t *group)
{
    return json_is_null(json_object_get(group, "require_quorum"));
}

static void add_row(struct sl_cli_table *table, const json_t *group)
{
    const bool has_owner = sl_json_has_field(group, "owner");
    char age[32], left[32] = "-", other[32] = "";
    if (sl_json_has_field(group, "other_mac"))
        snprintf(other, sizeof(other), " (%s answers)", sl_json_get_text(group, "other_mac"));
    sl_text_format_duration(age, sizeof(age), sl_json_get_u64(group, "uptime_ns"));
    if (sl_json_get_u64(group, "lease_remaining_ns") != 0)
        sl_text_format_duration(left, sizeof(left), sl_json_get_u64(group, "lease_remaining_ns"));
    sl_cli_table_add_field(table, group, "group");
    add_list(table, json_object_get(group, "addresses"));
    sl_cli_table_add(table, sl_text_ansi_color(has_owner ? SL_TEXT_GREEN : SL_TEXT_RED), "%s",
                     has_owner ? sl_json_get_text(group, "owner") : "-");
    sl_cli_table_add(table, NULL, "%s", is_foreign(group) ? "-" : age);
    sl_cli_table_add(table, NULL, "%s", left);
    if (sl_json_field_equals(group, "reason", "not-candidate")) /* it knows only its own vote */
        sl_cli_table_add(table, NULL, "-");
    else
        sl_cli_table_add(table, NULL, "%" PRIu64 "/%" PRIu64, sl_json_get_u64(group, "votes"),
                         sl_json_get_u64(group, "voters"));
    sl_cli_table_add(table, NULL, "%s%s%s", sl_json_get_bool(group, "active") ? "active: " : "",
                     sl_json_get_text(group, "reason"), other);
    add_candidates(table, group);
}

static void add_table_row(struct sl_cli_table *out, const json_t *table)
{
    char text[SL_NODE_CANDIDATES_BYTES * 2];
    const bool are_verified = sl_text_format_standbys(text, sizeof(text), table);
    sl_cli_table_add_field(out, table, "table");
    sl_cli_table_add_field(out, table, "group");
    sl_cli_table_add(out, NULL, "%" PRIu64 "/%" PRIu64, sl_json_get_u64(table, "keys"),
                     sl_json_get_u64(table, "max_keys"));
    sl_cli_table_add(out, sl_text_ansi_color(are_verified ? SL_TEXT_GREEN : SL_TEXT_RED), "%s",
                     text);
}

static void print_retirements(const json_t *groups)
{
    const char *separator = "\n";
    for (size_t i = 0; i < json_array_size(groups); i++) {
        const json_t *group = json_array_get(groups, i);
        const struct sl_text name = sl_text_sanitized(sl_json_get_text(group, "group"));
        const bool is_anyone_retiring = json_array_size(json_object_get(group, "retiring")) > 0;
        if (sl_json_has_field(group, "waits_for"))
            printf("%sThis node is retiring from '%s': %s.\n", separator, name.text,
                   sl_text_sanitized(sl_json_get_text(group, "waits_for")).text);
        else if (is_anyone_retiring)
            printf("%sIn '%s', keep `retiring`. Run `starling group` on a retiring node to see "
                   "what it "
                   "waits for.\n",
                   separator, name.text);
        else if (json_array_size(json_object_get(group, "retired")) > 0)
            printf("%sNobody is retiring from '%s' any longer, so you can delete its `retiring` "
                   "line.\n",
                   separator, name.text);
        else
            continue;
        separator = "";
    }
}

static int show_groups(struct sl_cli *cli)
{
    static const char *const headings[] = {"GROUP", "ADDRESS",   "OWNER",      "UPTIME", "LEASE",
                                           "VOTES", "THIS NODE", "CANDIDATES", NULL};
    static const char *const table_headings[] = {"TABLE", "GROUP", "KEYS", "STANDBYS", NULL};
    json_auto_t *groups = NULL, *tables = NULL;
    int code = request_groups(cli, &groups);
    if (code == SL_CLI_OK)
        code = sl_cli_request_list(cli, "tables", NULL, &tables);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:O, s:O}", "groups", groups, "tables", tables),
                                 JSON_INDENT(2));
    code = sl_cli_print_table(cli, headings, 0x38, groups, add_row);
    if (code == SL_CLI_OK && json_array_size(tables) > 0) {
        putchar('\n');
        code = sl_cli_print_table(cli, table_headings, 0x4, tables, add_table_row);
    }
    print_retirements(groups);
    return code;
}

/* ---- Moving a group ---- */

static const json_t *find_group(const json_t *groups, const char *name)
{
    for (size_t i = 0; i < json_array_size(groups); i++) {
        if (sl_json_field_equals(json_array_get(groups, i), "group", name))
            return json_array_get(groups, i);
    }
    return NULL;
}

static int request_move(struct sl_cli *cli, const char *group, const char *to)
{
    return sl_cli_request(
        cli, "move-group",
        json_pack("{s:o, s:o}", "group", sl_json_from_text(group), "to", sl_json_from_text(to)),
        NULL);
}

static int await_move(struct sl_cli *cli, const char *group, const char *to)
{
    const uint64_t end_ns = sl_time_ns(CLOCK_MONOTONIC) + cli->timeout_ms * SL_MILLISECOND_NS;
    for (uint32_t polls = 1;; polls++, poll(NULL, 0, POLL_INTERVAL_MS)) {
        json_auto_t *groups = NULL;
        int code = request_groups(cli, &groups);
        const json_t *state = find_group(groups, group);
        if (is_foreign(state) && polls % POLLS_PER_REQUEST == 0)
            code = request_move(cli, group, to);
        if (code != SL_CLI_OK || sl_json_field_equals(state, "owner", to))
            return code;
        if (sl_json_array_has_text(json_object_get(state, "ineligible"), to))
            return sl_cli_fail(
                cli, SL_CLI_REFUSED,
                "'%s' is not eligible for group '%s': it is drained, has a fault, or "
                "lacks votes, or its program has not read the table; run `starling group` on that "
                "node to see which",
                to, group);
        if (sl_time_ns(CLOCK_MONOTONIC) > end_ns)
            return sl_cli_fail(
                cli, SL_CLI_REFUSED,
                "'%s' did not take over group '%s'; run `starling group` on that node to see why",
                to, group);
    }
}

static int move_group(struct sl_cli *cli, const char *group, const char *to)
{
    if (strlen(group) > SL_NAME_BYTES_MAX || strlen(to) > SL_NAME_BYTES_MAX)
        sl_cli_usage(cli, "group and member names are limited to %d bytes", SL_NAME_BYTES_MAX);
    int code = request_move(cli, group, to);
    if (code == SL_CLI_OK)
        code = await_move(cli, group, to);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli,
                                 json_pack("{s:o, s:o}", "group", sl_json_from_text(group), "owner",
                                           sl_json_from_text(to)),
                                 0);
    printf("Moved group '%s' to '%s'.\n", group, to);
    return SL_CLI_OK;
}

/* ---- Removing the fence ---- */

static int remove_fence(const struct sl_cli *cli)
{
    struct sl_process_name holder;
    if (sl_address_lock_is_fence_held(&holder))
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s is using the fence; stop that node first",
                           holder.text);
    const int count = sl_fence_remove_vips_and_filters(NULL, 0);
    if (count < 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "cannot remove the VIP fence: %s; run this command as root",
                           strerror(-count));
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:i}", "interfaces", count), 0);
    puts(count > 0 ? "Removed the fence." : "No fence is installed on this host.");
    return SL_CLI_OK;
}

static int run_group(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    const int count = argc - optind;
    if (count == 3 && strcmp(argv[optind], "move") == 0)
        return move_group(cli, argv[optind + 1], argv[optind + 2]);
    if (count == 1 && strcmp(argv[optind], "remove-fence") == 0)
        return remove_fence(cli);
    if (count > 0)
        sl_cli_usage(cli, "expected `group`, `group move GROUP MEMBER` or `group remove-fence`");
    return show_groups(cli);
}

static const char *action_name_by_index(size_t number)
{
    static const char *const words[] = {"move", "remove-fence", NULL};
    return words[number];
}

const struct sl_cli_command sl_cli_group = {
    .name = "group",
    .group = SL_CLI_GROUP_FAILOVER,
    .arguments = "[ACTION]",
    .summary = "Show failover groups, or move one",
    .help = "Actions:\n"
            "  move GROUP MEMBER    Move a group to another candidate and wait for it to take\n"
            "                       over.\n"
            "  remove-fence         Remove the fence and VIPs that a stopped daemon left on\n"
            "                       this host.\n",
    .examples = "  starling group\n"
                "  starling group move web node2\n",
    .refusal = describe_error,
    .complete = action_name_by_index,
    .run = run_group,
};

const struct sl_cli_command *const sl_lease_commands[] = {&sl_cli_group, NULL};
