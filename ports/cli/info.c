/* SPDX-License-Identifier: BSD-3-Clause */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "lib/api/service.h"
#include "ports/cli/cli.h"
#include "ports/cli/member.h"
#include "ports/cli/stats.h"
#include "ports/cli/text.h"
#include "ports/modules/authority/cli/revocation.h"

static void print_line(const char *label, const char *text)
{
    printf("%-12s %s\n", label, sl_text_safe(text).text);
}

static void print_trouble(const struct sl_trouble *t)
{
    char line[sizeof(*t)], since[16];
    time_t seconds = (time_t)(t->since_ns / 1000000000u);
    struct tm local;
    localtime_r(&seconds, &local);
    strftime(since, sizeof(since), "%T", &local);
    snprintf(line, sizeof(line), "%s since %s: %s; %s", t->kind, since, t->text, t->advice);
    print_line("trouble", line);
}

static void print_revocation(const struct sl_node_info *info)
{
    char text[SL_REVOCATION_TEXT_BYTES];
    if (!info->self.revoked)
        return;
    sl_revocation_text(text, info);
    print_line("revoked", text);
}

static void print_members(const struct sl_node_info *info)
{
    char counts[SL_MEMBER_COUNTS_BYTES];
    sl_member_counts_text(counts, info);
    printf("%-12s %s; room for %u\n", "members", counts, info->max_members);
}

static void print_state(const struct sl_stats_read *stats)
{
    char text[SL_STATS_LINE_BYTES];
    sl_stats_state_text(text, stats);
    print_line("state", text);
    if (sl_stats_ages_text(text, stats))
        print_line("age", text);
    if (sl_stats_spread_text(text, stats))
        print_line("spread", text);
}

static int print_text(const struct sl_cli *cli, const struct sl_node_info *info,
                      const struct sl_stats_read *stats)
{
    const struct sl_member_info *self = &info->self;
    char endpoint[SL_ENDPOINT_TEXT_BYTES], incarnation[SL_INCARNATION_TEXT_BYTES], uptime[32];
    sl_text_incarnation(incarnation, self->word);
    sl_text_duration(uptime, sizeof(uptime), info->uptime_ns);
    print_revocation(info);
    print_line("name", self->name);
    printf("%-12s %016" PRIx64 "\n", "id", self->id);
    print_line("cluster", info->cluster);
    print_line("zone", self->zone);
    print_line("phase", sl_phase_name(info->phase));
    print_line("service", self->revoked ? "none, because members refuse this node"
                                        : sl_service_name((enum sl_service)self->service));
    print_line("incarnation", incarnation);
    sl_text_endpoint(endpoint, sl_member_endpoint_of(self, false));
    if (endpoint[0] != '\0')
        print_line("address", endpoint);
    sl_text_endpoint(endpoint, sl_member_endpoint_of(self, true));
    if (endpoint[0] != '\0')
        print_line("address6", endpoint);
    print_line("profile", info->profile);
    print_line("port", info->port);
    print_line("link", info->link);
    if (info->second_port[0] != '\0') {
        print_line("port b", info->second_port);
        print_line("link b", info->second_link);
    }
    print_line("security", info->security);
    print_members(info);
    print_state(stats);
    printf("%-12s %016" PRIx64 "\n", "view hash", info->view_hash);
    printf("%-12s %u\n", "workers", info->workers);
    printf("%-12s %s, process %u\n", "running for", uptime, cli->client.pid);
    print_line("version", info->version);
    for (uint32_t i = 0; i < info->trouble_count; i++)
        print_trouble(&info->troubles[i]);
    return SL_CLI_OK;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_stats_read stats; /* larger than a stack should hold */
    struct sl_node_info info;
    sl_cli_no_arguments(cli, argc, argv);
    json_auto_t *answer = NULL;
    int code = sl_cli_ask(cli, "info", NULL, &answer);
    if (code == SL_CLI_OK)
        code = sl_stats_fetch(cli, &stats);
    if (code != SL_CLI_OK)
        return code;
    sl_info_read(answer, &info);
    if (!cli->json)
        return print_text(cli, &info, &stats);
    json_object_set_new(answer, "state", sl_stats_state_json(&stats));
    return sl_cli_print_json(cli, json_incref(answer), JSON_INDENT(2));
}

const struct sl_cli_command sl_cli_info = {
    .name = "info",
    .arguments = "",
    .summary = "Shows the node's identity, its state and its troubles.",
    .help = "",
    .run = run,
};
