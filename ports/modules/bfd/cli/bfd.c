/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/modules/bfd/packet.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"
#include "ports/modules/bfd/cli/bfd_list.h"

static const char *explain(int error)
{
    return error == EOPNOTSUPP ? "it has no BFD sessions; name neighbours, or the socket of FRR's "
                                 "bfdd, in [bfd] of its configuration"
                               : NULL;
}

/* The detection time (RFC 5880, 6.8.4); 0: nothing was received yet. With echo, missing echo
 * packets are noticed first. */
static uint64_t detection_us(const struct sl_node_bfd *b)
{
    if (b->echo_us != 0)
        return (uint64_t)b->multiplier * b->echo_us;
    uint32_t interval_us = b->min_rx_us > b->remote_min_tx_us ? b->min_rx_us : b->remote_min_tx_us;
    return (uint64_t)b->remote_multiplier * interval_us;
}

static const char *judge_of(const struct sl_node_bfd *b)
{
    return b->by_gossip ? "gossip" : "packets";
}

/* Returns why the session is in its state. */
static const char *reason_of(const struct sl_node_bfd *b)
{
    return b->has_no_member ? "no member has this address" : sl_bfd_diagnostic_name(b->diagnostic);
}

static void add_row(struct sl_cli_table *table, const struct sl_node_bfd *b)
{
    char remote[SL_ENDPOINT_TEXT_BYTES], age[32], detection[32] = "";
    sl_text_endpoint(remote, &b->remote);
    sl_text_duration(age, sizeof(age), b->state_ns);
    if (detection_us(b) != 0)
        sl_text_duration(detection, sizeof(detection), detection_us(b) * 1000);
    sl_cli_table_add(table, NULL, "%s", remote);
    sl_cli_table_add(table, sl_text_escape(b->state == 3 ? SL_TEXT_GREEN : SL_TEXT_RED), "%s",
                     sl_bfd_state_text(b->state));
    sl_cli_table_add(table, NULL, "%s", age);
    sl_cli_table_add(table, NULL, "%s", reason_of(b));
    sl_cli_table_add(table, NULL, "%s", detection);
    sl_cli_table_add(table, NULL, "%llu", (unsigned long long)b->ups);
    sl_cli_table_add(table, NULL, "%llu", (unsigned long long)b->downs);
    sl_cli_table_add(table, NULL, "%s", b->echo_us != 0 ? "echo" : judge_of(b));
    sl_cli_table_add(table, NULL, "%s", b->is_bfdd ? "bfdd" : "configuration");
}

static json_t *side(uint32_t discriminator, uint8_t diagnostic, uint32_t min_tx_us,
                    uint32_t min_rx_us, uint8_t multiplier)
{
    return json_pack("{s:I, s:s, s:I, s:I, s:i}", "discriminator", (json_int_t)discriminator,
                     "diagnostic", sl_bfd_diagnostic_name(diagnostic), "min_tx_us",
                     (json_int_t)min_tx_us, "min_rx_us", (json_int_t)min_rx_us, "multiplier",
                     multiplier);
}

static json_t *to_json(const struct sl_node_bfd *b)
{
    char remote[SL_ENDPOINT_TEXT_BYTES];
    sl_text_endpoint(remote, &b->remote);
    return json_pack(
        "{s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:s, s:s, s:o, s:o}", "neighbour", remote,
        "state", sl_bfd_state_text(b->state), "state_ns", (json_int_t)b->state_ns, "detection_us",
        (json_int_t)detection_us(b), "echo_us", (json_int_t)b->echo_us, "ups", (json_int_t)b->ups,
        "downs", (json_int_t)b->downs, "packets_received", (json_int_t)b->received, "packets_sent",
        (json_int_t)b->sent, "judge", judge_of(b), "wanted_by",
        b->is_bfdd ? "bfdd" : "configuration", "local",
        side(b->discriminator, b->diagnostic, b->min_tx_us, b->min_rx_us, b->multiplier), "remote",
        side(b->remote_discriminator, b->remote_diagnostic, b->remote_min_tx_us,
             b->remote_min_rx_us, b->remote_multiplier));
}

/* ---- the answer ---- */

static int print_json(const struct sl_cli *cli, const struct sl_bfd_list *s)
{
    json_t *list = json_array();
    for (size_t i = 0; i < s->count; i++)
        json_array_append_new(list, to_json(&s->all[i]));
    return sl_cli_print_json(cli, json_pack("{s:o}", "peers", list), JSON_INDENT(2));
}

static int print_table(const struct sl_cli *cli, const struct sl_bfd_list *s)
{
    static const char *const headings[] = {"NEIGHBOUR", "STATE", "FOR",   "WHY",       "DETECTS IN",
                                           "UPS",       "DOWNS", "JUDGE", "WANTED BY", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x74);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for a table");
    for (size_t i = 0; i < s->count; i++)
        add_row(table, &s->all[i]);
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

static int show(struct sl_cli *cli)
{
    struct sl_bfd_list s = {.all = NULL};
    int status;
    int code = sl_cli_open(cli);
    if (code == SL_CLI_OK)
        code = sl_bfd_list_fetch(cli, &s, &status);
    if (code == SL_CLI_OK && status != 0)
        code = sl_cli_fail_refused(cli, status);
    sl_control_client_close(&cli->client);
    if (code == SL_CLI_OK)
        code = cli->json ? print_json(cli, &s) : print_table(cli, &s);
    free(s.all);
    return code;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind < argc && (strcmp(argv[optind], "peers") != 0 || argc - optind > 1))
        sl_cli_usage(cli, "expected `bfd peers`");
    return show(cli);
}

const struct sl_cli_command sl_cli_bfd = {
    .name = "bfd",
    .arguments = "[peers]",
    .summary = "Shows the neighbours with which the node has BFD sessions.",
    .help = "",
    .refusal = explain,
    .run = run,
};
