/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling bfd` command. */
#include <errno.h>
#include <string.h>

#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/table.h"
#include "ports/programs/cli/text.h"

static const char *describe_error(int error)
{
    return error == EOPNOTSUPP ? "BFD is not configured; set bfd.peers or bfd.frr_socket" : NULL;
}

static void add_row(struct sl_cli_table *table, const json_t *session)
{
    const uint64_t detection_us = sl_json_get_u64(session, "detection_us");
    char age[32], detection[32] = "";
    sl_text_format_duration(age, sizeof(age), sl_json_get_u64(session, "state_ns"));
    if (detection_us != 0)
        sl_text_format_duration(detection, sizeof(detection), detection_us * 1000);
    sl_cli_table_add_field(table, session, "peer");
    sl_cli_table_add(table,
                     sl_text_ansi_color(sl_json_field_equals(session, "state", "up") ? SL_TEXT_GREEN
                                                                                     : SL_TEXT_RED),
                     "%s", sl_json_get_text(session, "state"));
    sl_cli_table_add(table, NULL, "%s", age);
    sl_cli_table_add_field(table, session, "reason");
    sl_cli_table_add(table, NULL, "%s", detection);
    sl_cli_table_add_field(table, session, "ups");
    sl_cli_table_add_field(table, session, "downs");
    sl_cli_table_add(table, NULL, "%s",
                     sl_json_get_u64(session, "echo_us") != 0 ? "echo" : "async");
    sl_cli_table_add_field(table, session, "client");
}

static int show_peers(struct sl_cli *cli)
{
    static const char *const headings[] = {"PEER", "STATE", "UPTIME", "DIAG",   "DETECT TIME",
                                           "UPS",  "DOWNS", "MODE",   "CLIENT", NULL};
    json_auto_t *peers = NULL;
    const int code = sl_cli_request_list(cli, "bfd", NULL, &peers);
    if (code != SL_CLI_OK)
        return code;
    return cli->json ? sl_cli_print_list(cli, "peers", peers)
                     : sl_cli_print_table(cli, headings, 0x74, peers, add_row);
}

static int run_bfd(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind < argc && (strcmp(argv[optind], "peers") != 0 || argc - optind > 1))
        sl_cli_usage(cli, "expected `bfd peers`");
    return show_peers(cli);
}

const struct sl_cli_command sl_cli_bfd = {
    .name = "bfd",
    .group = SL_CLI_GROUP_FAILOVER,
    .arguments = "[peers]",
    .summary = "Show BFD sessions",
    .help = "",
    .examples = "  starling bfd peers\n",
    .refusal = describe_error,
    .run = run_bfd,
};

const struct sl_cli_command *const sl_bfd_commands[] = {&sl_cli_bfd, NULL};
