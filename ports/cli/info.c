/* SPDX-License-Identifier: BSD-3-Clause */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "lib/api/service.h"
#include "ports/cli/cli.h"
#include "ports/cli/member.h"
#include "ports/cli/stats.h"
#include "ports/cli/text.h"
#include "ports/control/sanitize.h"
#include "ports/modules/authority/cli/revocation.h"

static json_t *troubles_json(const struct sl_node_info *info)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < info->trouble_count; i++) {
        const struct sl_trouble *t = &info->troubles[i];
        json_array_append_new(
            list, json_pack("{s:o, s:o, s:o, s:o, s:I}", "kind", sl_text_json(t->kind), "subject",
                            sl_text_json(t->subject), "text", sl_text_json(t->text), "advice",
                            sl_text_json(t->advice), "since_ns", (json_int_t)t->since_ns));
    }
    return list;
}

/* null: the node is not revoked. */
static json_t *revocation_json(const struct sl_node_info *info)
{
    if (!info->self.revoked)
        return json_null();
    return json_pack("{s:o, s:o}", "revision",
                     info->revocation != 0 ? json_integer((json_int_t)info->revocation)
                                           : json_null(),
                     "reason", sl_text_json(info->revocation_reason));
}

static json_t *members_json(const struct sl_node_info *info)
{
    json_t *members = json_object();
    json_object_set_new(members, "up", json_integer(sl_node_up_count(info)));
    for (uint32_t i = 0; i < SL_STATUS_COUNT; i++)
        json_object_set_new(members, sl_member_status_name(i),
                            json_integer(info->members_by_status[i]));
    return members;
}

static int print_json(const struct sl_cli *cli, const struct sl_node_info *info,
                      const struct sl_stats_read *stats)
{
    json_t *object = sl_member_json(&info->self);
    json_t *rest = json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:I, s:I, s:o, s:I, s:I, s:o}", "cluster",
        sl_text_json(info->cluster), "profile", sl_text_json(info->profile), "phase",
        json_string(sl_phase_name(info->phase)), "port", sl_text_json(info->port), "link",
        sl_text_json(info->link), "version", sl_text_json(info->version), "uptime_ns",
        (json_int_t)info->uptime_ns, "pid", (json_int_t)cli->client.server.pid, "view_hash",
        sl_text_json_id(info->view_hash), "max_members", (json_int_t)info->max_members, "workers",
        (json_int_t)info->workers, "members", members_json(info));
    if (info->second_port[0] != '\0') {
        json_object_set_new(rest, "port_b", sl_text_json(info->second_port));
        json_object_set_new(rest, "link_b", sl_text_json(info->second_link));
    }
    json_object_set_new(rest, "security", sl_text_json(info->security));
    json_object_set_new(rest, "state", sl_stats_state_json(stats));
    json_object_set_new(rest, "revocation", revocation_json(info));
    json_object_set_new(rest, "troubles", troubles_json(info));
    json_object_update(object, rest);
    json_decref(rest);
    return sl_cli_print_json(cli, object, JSON_INDENT(2));
}

static void print_line(const char *label, const char *text)
{
    char clean[SL_TEXT_CLEAN_BYTES];
    sl_text_sanitize(clean, sizeof(clean), text);
    printf("%-12s %s\n", label, clean);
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
    printf("%-12s %s, process %u\n", "running for", uptime, cli->client.server.pid);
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
    int code = sl_stats_fetch_with_info(cli, &info, &stats);
    if (code != SL_CLI_OK)
        return code;
    sl_control_sanitize_info(&info);
    return cli->json ? print_json(cli, &info, &stats) : print_text(cli, &info, &stats);
}

const struct sl_cli_command sl_cli_info = {
    .name = "info",
    .arguments = "",
    .summary = "Shows the node's identity, its state and its troubles.",
    .help = "",
    .run = run,
};
