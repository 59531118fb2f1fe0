/* SPDX-License-Identifier: BSD-3-Clause */
/* The commands that show and change the node's service state. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/base/macros.h"
#include "lib/host/query.h"
#include "lib/host/service.h"
#include "ports/os/clocks.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/commands/node.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/item.h"
#include "ports/programs/cli/table.h"
#include "ports/programs/cli/text.h"

/* Print the service state and, unless duration_ns is 0, when it ends and which state follows. */
static int print_service(const struct sl_cli *cli, const char *name, uint64_t duration_ns,
                         const char *next)
{
    struct tm local;
    char until[32];
    uint64_t until_ns = sl_time_ns(CLOCK_REALTIME) + duration_ns;
    if (cli->json)
        return sl_cli_print_json(
            cli,
            json_pack("{s:s, s:o, s:s?}", "service", name, "until_ns",
                      duration_ns != 0 ? json_integer((json_int_t)until_ns) : json_null(),
                      "next_service", duration_ns != 0 ? next : NULL),
            0);
    time_t seconds = (time_t)(until_ns / SL_SECOND_NS);
    localtime_r(&seconds, &local);
    strftime(until, sizeof(until), "%F %T", &local);
    if (duration_ns != 0)
        printf("State: %s until %s, then %s\n", name, until, next);
    else
        printf("State: %s\n", name);
    return SL_CLI_OK;
}

/* Warn if the drain or maintenance state could not be saved to disk, so a restart would lose it. */
static void warn_if_unsaved(struct sl_cli *cli, const struct sl_node_info *info)
{
    for (uint32_t i = 0; i < info->alarm_count; i++) {
        if (strcmp(info->alarms[i].kind, "save-failed") == 0 &&
            strcmp(info->alarms[i].subject, "service") == 0)
            fprintf(stderr, "starling %s: %s; %s\n", cli->command->name,
                    sl_text_sanitized(info->alarms[i].text).text,
                    sl_text_sanitized(info->alarms[i].advice).text);
    }
}

/*
 * Implement --check: fail unless this node is ready for traffic. Readiness probes see only the exit
 * code.
 */
static int check_readiness(struct sl_cli *cli, const struct sl_node_info *info)
{
    if (sl_node_has_alarm(info, "engine-stalled", NULL))
        return sl_cli_fail(cli, SL_CLI_REFUSED, "this node has stalled; see `starling info`");
    if (info->phase != SL_PHASE_MEMBER)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "this node is not a cluster member (phase: %s); see `starling info`",
                           sl_phase_name(info->phase));
    if (info->waits_for[0] != '\0')
        return sl_cli_fail(cli, SL_CLI_REFUSED, "this node is not ready yet: %s; try again",
                           info->waits_for);
    if (info->self.service != SL_SERVICE_SERVING)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "this node is out of service (state: %s)",
                           sl_service_name((enum sl_service)info->self.service));
    if (info->self.status == SL_STATUS_EXPIRED)
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "this node's certificate has expired; renew it and run `starling reload`");
    if (info->self.status == SL_STATUS_UNREACHABLE)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "other members cannot reach this node; see `starling info`");
    return SL_CLI_OK;
}

static void add_check_row(struct sl_cli_table *table, const json_t *check)
{
    sl_cli_table_add_field(table, check, "name");
    sl_cli_table_add_field(table, check, "state");
    if (sl_json_field_equals(check, "scope", "tag"))
        sl_cli_table_add(table, NULL, "tag %s", sl_json_get_text(check, "tag"));
    else
        sl_cli_table_add_field(table, check, "scope");
    sl_cli_table_add_field(table, check, "output");
}

static int run_health(struct sl_cli *cli, int argc, char **argv)
{
    static const char *const headings[] = {"CHECK", "STATE", "SCOPE", "OUTPUT", NULL};
    json_auto_t *checks = NULL;
    struct sl_node_info info;
    bool check = false;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        check = true;
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    int code = sl_cli_check_revocation(cli, &info);
    if (code == SL_CLI_OK)
        code =
            check ? check_readiness(cli, &info) : sl_cli_request_list(cli, "checks", NULL, &checks);
    if (code != SL_CLI_OK)
        return code;
    const char *name = sl_service_name((enum sl_service)info.self.service);
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:s, s:O*}", "service", name, "checks", checks),
                                 0);
    code = print_service(cli, name, 0, NULL);
    return json_array_size(checks) > 0 ? sl_cli_print_table(cli, headings, 0, checks, add_check_row)
                                       : code;
}

static int print_may_stop(const struct sl_cli *cli, const char *text)
{
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:b}", "may_stop", true), 0);
    puts(text);
    return SL_CLI_OK;
}

static int check_stop(struct sl_cli *cli)
{
    const int code = sl_cli_request(cli, "may-stop", NULL, NULL);
    return code != SL_CLI_OK ? code : print_may_stop(cli, "No group depends on this node.");
}

/*
 * Return true if the member replies now. A table's status outlives a crashed node by over a second,
 * and `sync` does not ask a standby that has already acknowledged. Every node replies to a query,
 * if only to say that it has no handler.
 */
static bool is_responding(struct sl_cli *cli, const char *name)
{
    char pattern[2 * SL_NAME_BYTES_MAX + 1] = "";
    json_auto_t *replies = NULL;
    for (size_t i = 0, bytes = 0; name[i] != '\0' && i < SL_NAME_BYTES_MAX; i++) {
        if (strchr("*?[\\", name[i]) != NULL)
            pattern[bytes++] = '\\';
        pattern[bytes++] = name[i];
    }
    /* The daemon must give up before this client does. */
    const uint64_t timeout_ns =
        SL_MIN(cli->timeout_ms / 2, SL_QUERY_TIMEOUT_MS_MAX) * SL_MILLISECOND_NS;
    json_t *query = json_pack("{s:s, s:s, s:I}", "query", "starling/check-tables", "name", pattern,
                              "timeout_ns", (json_int_t)timeout_ns);
    return sl_cli_try_request(cli, "query", query, &replies) == SL_CLI_OK &&
           (cli->client.refusal == ENOSYS || /* an embedded node cannot send queries */
            sl_json_field_equals(json_array_get(replies, 0), "outcome", "no-handler"));
}

/*
 * Return true if a running node other than this one has a current copy of a table. An owner lists
 * its standbys. A standby lists itself, with a state that is unknown if it has lost the owner.
 * Without an owner, only may-stop knows of other copies, but it also refuses for the sake of a VIP.
 */
static bool has_other_copy(struct sl_cli *cli, const json_t *table)
{
    const json_t *standbys = json_object_get(table, "standbys");
    const char *owner = sl_json_get_text(table, "owner");
    if (sl_json_get_u64(table, "term") == 0 && owner[0] == '\0')
        return sl_cli_try_request(cli, "may-stop", NULL, NULL) == SL_CLI_OK &&
               cli->client.refusal == 0;
    if (sl_json_get_u64(table, "term") == 0)
        return !sl_json_field_equals(json_array_get(standbys, 0), "state", "unknown") &&
               is_responding(cli, owner);
    for (size_t i = 0; i < json_array_size(standbys); i++) {
        const json_t *standby = json_array_get(standbys, i);
        if (sl_json_field_equals(standby, "state", "verified") &&
            is_responding(cli, sl_json_get_text(standby, "member")))
            return true;
    }
    return false;
}

/* Fail unless each table that has keys also has another copy. */
static int check_copies(struct sl_cli *cli)
{
    json_auto_t *tables = NULL;
    const int code = sl_cli_request_list(cli, "tables", NULL, &tables);
    for (size_t i = 0; code == SL_CLI_OK && i < json_array_size(tables); i++) {
        const json_t *table = json_array_get(tables, i);
        if (sl_json_get_u64(table, "keys") == 0 || has_other_copy(cli, table))
            continue;
        if (cli->client.refusal == EACCES)
            return sl_cli_fail(cli, SL_CLI_REFUSED,
                               "only an administrator can ask the other nodes; run this as root");
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "no other node is known to have a current copy of table '%s'; start another "
            "candidate, and wait until `starling group` shows its copy as verified",
            sl_text_sanitized_json_field(table, "table").text);
    }
    return code;
}

/*
 * Implement --check-tables. During an upgrade it asks the previous release's daemon, so it uses
 * only stable requests. It checks twice, because a node may have replied only after a restart, and
 * the second status then shows that its copy is gone.
 */
static int check_tables(struct sl_cli *cli)
{
    int code = check_copies(cli);
    if (code == SL_CLI_OK)
        code = check_copies(cli);
    return code != SL_CLI_OK ? code : print_may_stop(cli, "No table depends on this node.");
}

static int set_service_state(struct sl_cli *cli, int argc, char **argv, enum sl_service service)
{
    const char *name = sl_service_name(service);
    json_auto_t *reply = NULL;
    uint64_t duration_ns = 0;
    struct sl_node_info info;
    bool force = false;
    int (*check)(struct sl_cli *cli) = NULL;
    for (int option; (option = sl_cli_next_option(cli, argc, argv)) != -1;) {
        if (option == 'F')
            force = true;
        else if (option == 'C')
            check = check_stop;
        else if (option == 'T')
            check = check_tables;
        else
            duration_ns = sl_cli_parse_duration(cli, "--for", optarg, SL_MAINTENANCE_NS_MAX);
    }
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    if (check != NULL)
        return force ? SL_CLI_OK : check(cli);
    int code = sl_cli_check_revocation(cli, &info);
    if (code == SL_CLI_OK)
        code = sl_cli_request(cli, "set-service",
                              json_pack("{s:b, s:s, s:I}", "force", force, "service", name,
                                        "duration_ns", (json_int_t)duration_ns),
                              &reply);
    if (code != SL_CLI_OK)
        return code;
    if (sl_cli_fetch_info(cli, &info) == SL_CLI_OK) {
        warn_if_unsaved(cli, &info);
        if (service == SL_SERVICE_SERVING && info.self.service == SL_SERVICE_UNHEALTHY)
            name = sl_service_name(SL_SERVICE_UNHEALTHY);
    }
    if (service == SL_SERVICE_MAINTENANCE && duration_ns == 0)
        duration_ns = SL_MAINTENANCE_NS_DEFAULT;
    const bool stays_drained = sl_json_field_equals(reply, "next_service", "draining");
    return print_service(cli, name, duration_ns, stays_drained ? "draining" : "serving");
}

static int run_drain(struct sl_cli *cli, int argc, char **argv)
{
    return set_service_state(cli, argc, argv, SL_SERVICE_DRAINING);
}

static int run_maintenance(struct sl_cli *cli, int argc, char **argv)
{
    return set_service_state(cli, argc, argv, SL_SERVICE_MAINTENANCE);
}

static int run_resume(struct sl_cli *cli, int argc, char **argv)
{
    return set_service_state(cli, argc, argv, SL_SERVICE_SERVING);
}

static const struct option health_options[] = {{"check", no_argument, NULL, 'C'}, SL_CLI_OPTIONS};

static const struct option drain_options[] = {
    {"for", required_argument, NULL, 'f'}, {"force", no_argument, NULL, 'F'}, SL_CLI_OPTIONS};

static const struct option maintenance_options[] = {{"check", no_argument, NULL, 'C'},
                                                    {"check-tables", no_argument, NULL, 'T'},
                                                    {"for", required_argument, NULL, 'f'},
                                                    {"force", no_argument, NULL, 'F'},
                                                    SL_CLI_OPTIONS};

const struct sl_cli_command sl_cli_health = {
    .name = "health",
    .group = SL_CLI_GROUP_NODE,
    .arguments = "",
    .summary = "Show this node's service state, or check that it is ready",
    .help = "The state is 'serving', 'unhealthy', 'draining', or 'maintenance'. The command\n"
            "fails if the node is revoked. Each health check is listed as 'passing',\n"
            "'failing', or 'pending' (no result yet).\n\n"
            "Options:\n"
            "  --check              Fail unless the node has joined and is serving. Use this\n"
            "                       option for readiness probes and load balancer checks.\n",
    .examples = "  starling health --check\n",
    .refusal = sl_item_explain_refusal,
    .options = health_options,
    .run = run_health,
};

const struct sl_cli_command sl_cli_drain = {
    .name = "drain",
    .group = SL_CLI_GROUP_NODE,
    .arguments = "",
    .summary = "Stop this node from receiving new traffic",
    .help = "The node hands over its groups but remains a cluster member. The 'draining'\n"
            "state persists across restarts.\n\n"
            "Options:\n"
            "  --for DURATION       Resume automatically after this time, up to 24h (default:\n"
            "                       never).\n"
            "  --force              Proceed even if no other node can take over a group.\n",
    .examples = "  starling drain --for 10m\n",
    .refusal = sl_item_explain_refusal,
    .options = drain_options,
    .run = run_drain,
};

const struct sl_cli_command sl_cli_maintenance = {
    .name = "maintenance",
    .group = SL_CLI_GROUP_NODE,
    .arguments = "",
    .summary = "Drain this node and exempt it from failure detection",
    .help = "Other members do not declare the node dead during maintenance. The maintenance\n"
            "state persists across restarts. Without --for, the exemption ends after 30\n"
            "minutes, and the node stays drained until `starling resume`.\n\n"
            "Options:\n"
            "  --check              Change nothing, and fail if stopping this node would\n"
            "                       interrupt a group. Run it before each planned restart.\n"
            "  --check-tables       Like --check, but fail only if this node has the only\n"
            "                       current copy of a table. Package upgrades run it.\n"
            "  --for DURATION       Resume automatically after this time, up to 24h, unless an\n"
            "                       earlier drain lasts longer.\n"
            "  --force              Proceed even if no other node can take over a group,\n"
            "                       or the quorum needs this voter.\n",
    .examples = "  starling maintenance --for 2h\n",
    .refusal = sl_item_explain_refusal,
    .options = maintenance_options,
    .run = run_maintenance,
};

const struct sl_cli_command sl_cli_resume = {
    .name = "resume",
    .group = SL_CLI_GROUP_NODE,
    .arguments = "",
    .summary = "Return this node to service after a drain or maintenance",
    .help = "",
    .examples = "  starling resume\n",
    .refusal = sl_item_explain_refusal,
    .run = run_resume,
};
