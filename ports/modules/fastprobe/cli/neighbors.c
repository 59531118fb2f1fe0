/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling neighbors` command. */
#include <errno.h>

#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/table.h"

static const char *describe_error(int error)
{
    return error == EOPNOTSUPP ? "fast probing is not configured; select neighbors in the "
                                 "[neighbors] section of the configuration file"
                               : NULL;
}

static void add_row(struct sl_cli_table *table, const json_t *neighbor)
{
    sl_cli_table_add_field(table, neighbor, "name");
    sl_cli_table_add_field(table, neighbor, "state");
    sl_cli_table_add(table, NULL, "%.1f ms",
                     (double)sl_json_get_u64(neighbor, "interval_ns") / 1e6);
    if (sl_json_has_field(neighbor, "rtt_ns"))
        sl_cli_table_add(table, NULL, "%.3f ms", (double)sl_json_get_u64(neighbor, "rtt_ns") / 1e6);
    else
        sl_cli_table_add(table, NULL, "-");
    sl_cli_table_add(table, NULL, "%.2f %%", (double)sl_json_get_u64(neighbor, "loss_ppm") / 1e4);
    sl_cli_table_add_field(table, neighbor, "flaps");
}

static int run_neighbors(struct sl_cli *cli, int argc, char **argv)
{
    static const char *const headings[] = {"NAME", "STATE", "INTERVAL", "RTT",
                                           "LOSS", "FLAPS", NULL};
    json_auto_t *neighbors = NULL;
    sl_cli_expect_no_arguments(cli, argc, argv);
    const int code = sl_cli_request_list(cli, "neighbors", NULL, &neighbors);
    if (code != SL_CLI_OK)
        return code;
    return cli->json ? sl_cli_print_list(cli, "neighbors", neighbors)
                     : sl_cli_print_table(cli, headings, 0x3c, neighbors, add_row);
}

const struct sl_cli_command sl_cli_neighbors = {
    .name = "neighbors",
    .group = SL_CLI_GROUP_FAILOVER,
    .arguments = "",
    .summary = "Show the state, round-trip time, and loss of fast-probe neighbors",
    .help = "",
    .examples = "  starling neighbors\n",
    .refusal = describe_error,
    .run = run_neighbors,
};

const struct sl_cli_command *const sl_fastprobe_commands[] = {&sl_cli_neighbors, NULL};
