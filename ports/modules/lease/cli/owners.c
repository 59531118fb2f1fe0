/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "ports/cli/fail.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"
#include "ports/device/address_lock.h"
#include "ports/modules/lease/cli/owner_list.h"
#include "ports/modules/lease/gate/gate.h"
#include "ports/os/clocks.h"

#define LOOK_EVERY_MS 10

static const char *explain(int error)
{
    switch (error) {
    case EOPNOTSUPP:
        return "it has no groups; write a section [owner NAME] in its configuration";
    case ESRCH:
        return "it has no such group; `starling owners` lists its groups";
    case ENOENT:
        return "that member is no candidate of the group; `starling owners` lists the candidates";
    case EHOSTUNREACH:
        return "no live member has that name; `starling members` lists them";
    default:
        return NULL;
    }
}

static int fetch(struct sl_cli *cli, struct sl_owner_list *list)
{
    int status;
    int code = sl_owner_list_fetch(cli, list, &status);
    return code == SL_CLI_OK && status != 0 ? sl_cli_fail_refused(cli, status) : code;
}

/* ---- the list ---- */

static json_t *text_or_null(const char *text)
{
    return text[0] != '\0' ? sl_text_json(text) : json_null();
}

static json_t *to_json(const struct sl_node_owner *o)
{
    json_t *candidates = json_array();
    for (const char *at = o->candidates; *at != '\0'; at += strspn(at, " ")) {
        const size_t bytes = strcspn(at, " ");
        json_array_append_new(
            candidates,
            sl_text_json_bytes(at, bytes < SL_NAME_BYTES_MAX ? bytes : SL_NAME_BYTES_MAX));
        at += bytes;
    }
    return json_pack("{s:o, s:o, s:b, s:s, s:o, s:o, s:s, s:o, s:I, s:I, s:I, s:I, s:I}", "group",
                     sl_text_json(o->name), "owner", text_or_null(o->owner), "serves",
                     o->serves != 0, "why", sl_owner_why_name(o->why), "address4",
                     text_or_null(o->address4), "address6", text_or_null(o->address6), "prefer",
                     o->prefer == SL_PREFER_ANY ? "any" : "one", "candidates", candidates, "votes",
                     (json_int_t)o->votes, "witnesses", (json_int_t)o->witnesses, "for_ns",
                     (json_int_t)o->for_ns, "left_ns", (json_int_t)o->left_ns, "changes",
                     (json_int_t)o->changes);
}

static int print_json(const struct sl_cli *cli, const struct sl_owner_list *list)
{
    json_t *array = json_array();
    for (uint32_t i = 0; i < list->count; i++)
        json_array_append_new(array, to_json(&list->all[i]));
    return sl_cli_print_json(cli, json_pack("{s:o}", "owners", array), JSON_INDENT(2));
}

static void add_row(struct sl_cli_table *table, const struct sl_node_owner *o)
{
    const bool has_owner = o->owner[0] != '\0', has_both = o->address4[0] && o->address6[0];
    char age[32], left[32] = "-";
    sl_text_duration(age, sizeof(age), o->for_ns);
    if (o->left_ns != 0)
        sl_text_duration(left, sizeof(left), o->left_ns);
    sl_cli_table_add(table, NULL, "%s", o->name);
    sl_cli_table_add(table, NULL, "%s%s%s", o->address4, has_both ? " " : "",
                     o->address4[0] || o->address6[0] ? o->address6 : "-");
    sl_cli_table_add(table, sl_text_escape(has_owner ? SL_TEXT_GREEN : SL_TEXT_RED), "%s",
                     has_owner ? o->owner : "-");
    sl_cli_table_add(table, NULL, "%s", age);
    sl_cli_table_add(table, NULL, "%s", left);
    sl_cli_table_add(table, NULL, "%" PRIu32 "/%" PRIu32, o->votes, o->witnesses);
    sl_cli_table_add(table, NULL, "%s%s", o->serves ? "serves: " : "", sl_owner_why_name(o->why));
    sl_cli_table_add(table, NULL, "%s", o->candidates);
}

static int print_table(const struct sl_cli *cli, const struct sl_owner_list *list)
{
    static const char *const headings[] = {"GROUP", "ADDRESS",   "OWNER",      "FOR", "LEASE",
                                           "VOTES", "THIS NODE", "CANDIDATES", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x38);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for a table");
    for (uint32_t i = 0; i < list->count; i++)
        add_row(table, &list->all[i]);
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

static int show(struct sl_cli *cli)
{
    struct sl_owner_list list;
    int code = sl_cli_open(cli);
    if (code == SL_CLI_OK)
        code = fetch(cli, &list);
    sl_control_client_close(&cli->client);
    if (code != SL_CLI_OK)
        return code;
    return cli->json ? print_json(cli, &list) : print_table(cli, &list);
}

/* ---- a move ---- */

static bool has_moved(const struct sl_owner_list *list, const struct sl_node_move *move)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (strcmp(list->all[i].name, move->group) == 0)
            return strcmp(list->all[i].owner, move->to) == 0;
    }
    return false;
}

static int await_move(struct sl_cli *cli, const struct sl_node_move *move)
{
    const uint64_t end_ns = sl_time_ns(CLOCK_MONOTONIC) + cli->timeout_ms * 1000000ull;
    struct sl_owner_list list;
    int code;
    while ((code = fetch(cli, &list)) == SL_CLI_OK && !has_moved(&list, move)) {
        if (sl_time_ns(CLOCK_MONOTONIC) > end_ns)
            return sl_cli_fail(cli, SL_CLI_REFUSED,
                               "'%s' has not taken group '%s'; `starling owners` at that node "
                               "shows why",
                               move->to, move->group);
        poll(NULL, 0, LOOK_EVERY_MS);
    }
    return code;
}

static int move_group(struct sl_cli *cli, const char *group, const char *to)
{
    struct sl_node_move move = {.group = ""};
    bool more;
    if (strlen(group) >= sizeof(move.group) || strlen(to) >= sizeof(move.to))
        sl_cli_usage(cli, "the name of a group or a member has at most %d bytes",
                     SL_NAME_BYTES_MAX);
    strcpy(move.group, group);
    strcpy(move.to, to);
    int code = sl_cli_open(cli);
    if (code == SL_CLI_OK)
        code = sl_cli_send(cli, SL_CONTROL_MOVE, &move, sizeof(move));
    if (code == SL_CLI_OK)
        code = sl_cli_receive(cli, NULL, 0, &more);
    if (code == SL_CLI_OK)
        code = await_move(cli, &move);
    sl_control_client_close(&cli->client);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(
            cli, json_pack("{s:o, s:o}", "group", sl_text_json(group), "owner", sl_text_json(to)),
            0);
    printf("Member '%s' has group '%s'.\n", to, group);
    return SL_CLI_OK;
}

/* ---- the gate ---- */

static int remove_gate(const struct sl_cli *cli)
{
    struct sl_process_name holder;
    if (sl_address_lock_has_gate(&holder))
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s needs the gate; stop that node first",
                           holder.text);
    const int count = sl_gate_sweep(NULL, 0);
    if (count < 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot remove the gate: %s; run this as root",
                           strerror(-count));
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:i}", "interfaces", count), 0);
    puts(count > 0 ? "The gate is removed." : "This machine has no gate.");
    return SL_CLI_OK;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    const int count = argc - optind;
    if (count == 3 && strcmp(argv[optind], "move") == 0)
        return move_group(cli, argv[optind + 1], argv[optind + 2]);
    if (count == 1 && strcmp(argv[optind], "remove-gate") == 0)
        return remove_gate(cli);
    if (count > 0)
        sl_cli_usage(cli, "expected `owners`, `owners move GROUP MEMBER` or `owners remove-gate`");
    return show(cli);
}

static const char *word(size_t number)
{
    static const char *const words[] = {"move", "remove-gate", NULL};
    return words[number];
}

const struct sl_cli_command sl_cli_owners = {
    .name = "owners",
    .arguments = "[move GROUP MEMBER | remove-gate]",
    .summary = "Shows who owns each group and its address, or moves a group.",
    .help = "  move           hands a group to another candidate, and waits until it has it\n"
            "  remove-gate    removes the gate and the addresses that a node, which no\n"
            "                 longer runs, has left in this machine's kernel\n",
    .refusal = explain,
    .word = word,
    .run = run,
};
