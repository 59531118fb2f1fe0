/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling info`, `starling tags`, and `starling reload`. */
#include "ports/programs/cli/commands/node.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/base/macros.h"
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "ports/modules/authority/cli/revocation.h"
#include "ports/os/plain_text.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/commands/stats.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/member.h"
#include "ports/programs/cli/text.h"
#include "ports/programs/cli/yang_export.h"

/* ---- info ---- */

static void print_line(const char *label, const char *text)
{
    printf("%-12s %s\n", label, sl_text_sanitized(text).text);
}

static void print_alarm(const struct sl_alarm *alarm)
{
    char line[sizeof(*alarm)], since[16];
    time_t seconds = (time_t)(alarm->since_ns / SL_SECOND_NS);
    struct tm local;
    localtime_r(&seconds, &local);
    strftime(since, sizeof(since), "%T", &local);
    snprintf(line, sizeof(line), "%s since %s: %s; %s", alarm->kind, since, alarm->text,
             alarm->advice);
    print_line("alarm", line);
}

static void print_revocation(const struct sl_node_info *info)
{
    char text[SL_REVOCATION_TEXT_BYTES];
    if (!info->self.revoked)
        return;
    sl_revocation_format_status(text, info);
    print_line("revoked", text);
}

int sl_cli_check_revocation(struct sl_cli *cli, struct sl_node_info *info)
{
    char text[SL_REVOCATION_TEXT_BYTES];
    int code = sl_cli_fetch_info(cli, info);
    if (code != SL_CLI_OK || !info->self.revoked)
        return code;
    sl_revocation_format_status(text, info);
    return sl_cli_fail(cli, SL_CLI_REFUSED, "this node is revoked %s", text);
}

static void print_members(const struct sl_node_info *info)
{
    char counts[SL_MEMBER_COUNTS_BYTES];
    sl_member_format_status_counts(counts, info);
    printf("%-12s %s; limit %u\n", "members", counts, info->max_members);
}

static void print_kv_stats(const struct sl_stats_snapshot *stats)
{
    char text[SL_STATS_LINE_BYTES];
    sl_stats_format_kv_size(text, stats);
    print_line("kv", text);
    if (sl_stats_get_value(stats, "state.synchronized", "") == 0)
        print_line("kv sync", "incomplete: keys of other members may still be missing");
    if (sl_stats_format_kv_ages(text, stats))
        print_line("age", text);
    if (sl_stats_format_propagation(text, stats))
        print_line("propagation", text);
}

static int print_info(const struct sl_cli *cli, const struct sl_node_info *info,
                      const struct sl_stats_snapshot *stats)
{
    const struct sl_member_info *self = &info->self;
    char endpoint[SL_ENDPOINT_TEXT_BYTES], uptime[32];
    sl_text_format_duration(uptime, sizeof(uptime), info->uptime_ns);
    print_revocation(info);
    print_line("name", self->name);
    printf("%-12s %016" PRIx64 "\n", "id", self->id);
    print_line("cluster", info->cluster);
    print_line("zone", self->zone);
    print_line("phase", sl_phase_name(info->phase));
    if (info->phase == SL_PHASE_JOINING && info->waits_for[0] != '\0')
        print_line("progress", info->waits_for);
    print_line("service", self->revoked ? "none (this node is revoked)"
                                        : sl_service_name((enum sl_service)self->service));
    sl_text_format_endpoint(endpoint, sl_member_family_endpoint(self, false));
    if (endpoint[0] != '\0')
        print_line("address", endpoint);
    sl_text_format_endpoint(endpoint, sl_member_family_endpoint(self, true));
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
    print_kv_stats(stats);
    printf("%-12s %016" PRIx64 "\n", "view hash", info->view_hash);
    printf("%-12s %u\n", "workers", info->workers);
    printf("%-12s %s, process %u\n", "uptime", uptime, cli->client.pid);
    print_line("version", info->version);
    for (uint32_t i = 0; i < info->alarm_count; i++)
        print_alarm(&info->alarms[i]);
    return SL_CLI_OK;
}

static int show_info(struct sl_cli *cli)
{
    static struct sl_stats_snapshot stats; /* too large for the stack */
    struct sl_node_info info;
    json_auto_t *reply = NULL;
    int code =
        sl_cli_request(cli, "info", json_pack("{s:b}", "redact", cli->is_output_public), &reply);
    if (code == SL_CLI_OK)
        code = sl_stats_fetch(cli, &stats);
    if (code != SL_CLI_OK)
        return code;
    sl_info_from_json(reply, &info);
    if (!cli->json)
        return print_info(cli, &info, &stats);
    json_object_set_new(reply, "kv", sl_stats_kv_json(&stats));
    return sl_cli_print_json(cli, json_incref(reply), JSON_INDENT(2));
}

static const struct option info_options[] = {{"yang", no_argument, NULL, 'y'}, SL_CLI_OPTIONS};

static int run_info(struct sl_cli *cli, int argc, char **argv)
{
    bool is_yang = false;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        is_yang = true;
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    return is_yang ? sl_cli_print_yang(cli) : show_info(cli);
}

const struct sl_cli_command sl_cli_info = {
    .name = "info",
    .group = SL_CLI_GROUP_NODE,
    .arguments = "",
    .summary = "Show this node's identity, state, and alarms",
    .help = "Options:\n"
            "  --yang               Print the state, members, and counters as JSON for the\n"
            "                       starling YANG module (RFC 7951).\n",
    .examples = "  starling info\n",
    .options = info_options,
    .run = run_info,
};

/* ---- tags ---- */

static int print_tags(const struct sl_cli *cli, char *tags)
{
    char clean[SL_TEXT_CLEAN_BYTES];
    if (cli->json)
        return sl_cli_print_json(cli,
                                 json_pack("{s:o, s:o}", "tags", sl_member_tags_to_json(tags),
                                           "tags_text", sl_json_from_text(tags)),
                                 0);
    if (*tags == '\0')
        puts("This node has no tags. Set them with `starling tags replace KEY=VALUE...`.");
    for (char *line; (line = strsep(&tags, "\n")) != NULL && *line != '\0';) {
        sl_text_sanitize(clean, sizeof(clean), line);
        puts(clean);
    }
    return SL_CLI_OK;
}

static int show_tags(struct sl_cli *cli)
{
    struct sl_node_info info;
    int code = sl_cli_fetch_info(cli, &info);
    if (code != SL_CLI_OK)
        return code;
    code = print_tags(cli, info.self.tags);
    if (info.self.tags_truncated)
        fprintf(stderr,
                "starling tags: output truncated; run `starling kv list --prefix %s` to list all "
                "tags\n",
                SL_TAG_PREFIX);
    return code;
}

/* Parse KEY=VALUE arguments into `tags`. A single empty argument yields no tags. */
static void parse_tags(const struct sl_cli *cli, int count, char **words,
                       char tags[SL_TAGS_BYTES_MAX + 1])
{
    char errbuf[2 * SL_TEXT_BYTES];
    tags[0] = '\0';
    if (count == 0)
        sl_cli_usage(cli, "missing tags: expected KEY=VALUE, or '' to remove all tags");
    if (count == 1 && words[0][0] == '\0')
        return;
    for (int i = 0; i < count; i++) {
        if (sl_tags_add(tags, words[i], errbuf, sizeof(errbuf)) != 0)
            sl_cli_usage(cli, "%s", errbuf);
    }
    if (tags[0] == '\0')
        sl_cli_usage(cli, "no tags found: expected KEY=VALUE, or '' to remove all tags");
}

static int replace_tags(struct sl_cli *cli, int count, char **words)
{
    char tags[SL_TAGS_BYTES_MAX + 1];
    parse_tags(cli, count, words, tags);
    int code = sl_cli_request(cli, "replace-tags",
                              json_pack("{s:o}", "tags_text", sl_json_from_text(tags)), NULL);
    if (code != SL_CLI_OK || cli->json)
        return code != SL_CLI_OK ? code : print_tags(cli, tags);
    puts(tags[0] != '\0' ? "Replaced all tags." : "Removed all tags.");
    return SL_CLI_OK;
}

static int run_tags(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind == argc)
        return show_tags(cli);
    if (strcmp(argv[optind], "replace") != 0)
        sl_cli_usage(cli, "unknown action '%s': the only action is 'replace'", argv[optind]);
    return replace_tags(cli, argc - optind - 1, argv + optind + 1);
}

const struct sl_cli_command sl_cli_tags = {
    .name = "tags",
    .group = SL_CLI_GROUP_NODE,
    .arguments = "[replace TAG...]",
    .summary = "Show or replace this node's tags",
    .help = "Tags are stored as keys with the prefix tag/, so `starling kv set tag/KEY VALUE`\n"
            "changes a single tag. A restart resets the tags to the node.tags option.\n\n"
            "Actions:\n"
            "  replace TAG...       Replace all tags with these KEY=VALUE pairs, separated by\n"
            "                       commas or spaces (up to 256 bytes). Pass '' to remove all\n"
            "                       tags.\n",
    .examples = "  starling tags replace role=cache rack=7\n",
    .run = run_tags,
};

/* ---- reload ---- */

static void print_option_names(const char *label, const json_t *keys)
{
    printf("%-17s%s", label, json_array_size(keys) == 0 ? "nothing" : "");
    for (size_t i = 0; json_is_string(json_array_get(keys, i)); i++)
        printf("%s%s", i > 0 ? ", " : "",
               sl_text_sanitized(json_string_value(json_array_get(keys, i))).text);
    putchar('\n');
}

static const struct option reload_options[] = {{"force", no_argument, NULL, 'f'}, SL_CLI_OPTIONS};

static int run_reload(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *result = NULL;
    bool is_forced = false;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        is_forced = true;
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind]);
    const int code = sl_cli_request(cli, "reload",
                                    is_forced ? json_pack("{s:b}", "force", true) : NULL, &result);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_incref(result), 0);
    print_option_names("applied:", json_object_get(result, "applied"));
    const json_t *needs_restart = json_object_get(result, "needs_restart");
    if (json_array_size(needs_restart) > 0)
        print_option_names("needs a restart:", needs_restart);
    return SL_CLI_OK;
}

static const char *explain_reload_refusal(int error)
{
    return error == EINPROGRESS ? "a reload is already in progress; try again when it has finished"
                                : NULL;
}

const struct sl_cli_command sl_cli_reload = {
    .name = "reload",
    .group = SL_CLI_GROUP_NODE,
    .arguments = "",
    .summary = "Reload the configuration file",
    .help = "Changes to the log level, seeds, tags, checks, BFD peers, voters, and groups apply\n"
            "immediately. The command lists any changed options that require a restart. If the\n"
            "file is invalid, the daemon keeps its current configuration.\n"
            "\n"
            "Options:\n"
            "  --force              Change the groups even if that drops a running candidate,\n"
            "                       discards a table's keys, or names a missing interface.\n",
    .options = reload_options,
    .examples = "  starling reload\n",
    .refusal = explain_reload_refusal,
    .run = run_reload,
};
