/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"
#include "ports/modules/fastprobe/cli/neighbour_list.h"

static const char *explain(int error)
{
    return error == EOPNOTSUPP ? "it has no fast neighbours; choose some in [neighbours] of its "
                                 "configuration"
                               : NULL;
}

static int print_json(const struct sl_cli *cli, const struct sl_neighbour_list *n)
{
    json_t *array = json_array();
    for (uint32_t i = 0; i < n->count; i++) {
        const struct sl_node_neighbour *one = &n->all[i];
        bool is_measured = one->figures.round_trip_ns != 0;
        json_array_append_new(
            array,
            json_pack("{s:o, s:o, s:o, s:I, s:o, s:o, s:I, s:I}", "name", sl_text_json(one->name),
                      "id", sl_text_json_id(one->figures.id), "state",
                      json_string(sl_near_state_name((enum sl_near_state)one->figures.state)),
                      "interval_ns", (json_int_t)one->interval_ns, "round_trip_ns",
                      is_measured ? json_integer((json_int_t)one->figures.round_trip_ns)
                                  : json_null(),
                      "usual_round_trip_ns",
                      is_measured ? json_integer((json_int_t)one->figures.usual_ns) : json_null(),
                      "lost_ppm", (json_int_t)one->figures.lost_ppm, "flaps",
                      (json_int_t)one->figures.flaps));
    }
    return sl_cli_print_json(cli, json_pack("{s:o}", "neighbours", array), JSON_INDENT(2));
}

static int print_table(const struct sl_cli *cli, const struct sl_neighbour_list *n)
{
    static const char *const headings[] = {"NAME", "STATE", "INTERVAL", "ROUND TRIP",
                                           "LOSS", "FLAPS", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x3c);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for a table");
    for (uint32_t i = 0; i < n->count; i++) {
        const struct sl_node_neighbour *one = &n->all[i];
        sl_cli_table_add(table, NULL, "%s", one->name);
        sl_cli_table_add(table, NULL, "%s",
                         sl_near_state_name((enum sl_near_state)one->figures.state));
        sl_cli_table_add(table, NULL, "%.1f ms", (double)one->interval_ns / 1e6);
        if (one->figures.round_trip_ns != 0)
            sl_cli_table_add(table, NULL, "%.3f ms", (double)one->figures.round_trip_ns / 1e6);
        else
            sl_cli_table_add(table, NULL, "-");
        sl_cli_table_add(table, NULL, "%.2f %%", (double)one->figures.lost_ppm / 1e4);
        sl_cli_table_add(table, NULL, "%" PRIu64, one->figures.flaps);
    }
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_neighbour_list neighbours;
    int status = 0;
    sl_cli_no_arguments(cli, argc, argv);
    int code = sl_cli_open(cli);
    if (code == SL_CLI_OK)
        code = sl_neighbour_list_fetch(cli, &neighbours, &status);
    sl_control_client_close(&cli->client);
    if (code != SL_CLI_OK || status != 0)
        return code != SL_CLI_OK ? code : sl_cli_fail_refused(cli, status);
    return cli->json ? print_json(cli, &neighbours) : print_table(cli, &neighbours);
}

const struct sl_cli_command sl_cli_neighbours = {
    .name = "neighbours",
    .arguments = "",
    .summary = "Lists the fast neighbours, and how good the paths to them are.",
    .help = "",
    .refusal = explain,
    .run = run,
};
