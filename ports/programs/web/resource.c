/* SPDX-License-Identifier: BSD-3-Clause */
/* Route table of starling-web, and the commands that exist only over HTTP. */
#include "ports/programs/web/resource.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/text.h"
#include "ports/programs/web/document.h"

static int print_problems(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *reply = NULL;
    sl_cli_expect_no_arguments(cli, argc, argv);
    const int code = sl_cli_request(cli, "problems", NULL, &reply);
    return code != SL_CLI_OK ? code : sl_cli_print_json(cli, json_incref(reply), 0);
}

static const struct sl_cli_command problems = {.name = "problems", .run = print_problems};

/* Forward changed members line by line, so that a long list is never parsed into memory at once. */
static int print_member_changes(struct sl_cli *cli, int argc, char **argv)
{
    const json_int_t since = atoll(argv[argc - 1]);
    json_auto_t *line = NULL;
    bool more = true;
    int code = sl_cli_send(cli, "members", json_pack("{s:I, s:s}", "since", since, "form", "row"));
    printf("{\"schema\": %d, \"since\": %lld, \"members\": [", SL_CLI_SCHEMA, since);
    for (size_t i = 0;
         code == SL_CLI_OK && (code = sl_cli_receive(cli, &line, &more)) == SL_CLI_OK && more;
         i++) {
        fputs(i > 0 ? ",\n" : "\n", stdout);
        sl_text_json_write_serialized(cli->client.line, stdout);
    }
    fputs("], ", stdout);
    sl_text_json_write(line, JSON_EMBED, stdout);
    puts("}");
    return code;
}

static const struct sl_cli_command changes = {.name = "changes", .run = print_member_changes};

/* List the names that `starling members --name NAME --tag TAG` selects. Either may be empty. */
static int print_matching_names(struct sl_cli *cli, int argc, char **argv)
{
    const char *name = argv[argc - 2], *tag = argv[argc - 1];
    json_auto_t *members = NULL;
    json_t *filter = json_pack("{s:s, s:o*, s:[o*]}", "form", "name", "name",
                               name[0] != '\0' ? sl_json_from_text(name) : NULL, "tags",
                               tag[0] != '\0' ? sl_json_from_text(tag) : NULL);
    const int code = sl_cli_request_list(cli, "members", filter, &members);
    if (code != SL_CLI_OK)
        return code;
    json_t *names = json_array();
    for (size_t i = 0; i < json_array_size(members); i++)
        json_array_append(names, json_object_get(json_array_get(members, i), "name"));
    return sl_cli_print_json(cli, json_pack("{s:o}", "names", names), JSON_COMPACT);
}

static const struct sl_cli_command matching_names = {.name = "names", .run = print_matching_names};

/*
 * Fail if this node knows fewer peers than half the number of seed addresses. This detects a seed
 * that formed its own cluster, for example because of a wrong key. Dead members count, so that a
 * node stays ready when others fail.
 */
static int check_enough_peers(struct sl_cli *cli)
{
    json_auto_t *seeds = NULL;
    struct sl_node_info info;
    uint64_t addresses = 0, members = 0;
    if (sl_cli_fetch_info(cli, &info) != SL_CLI_OK ||
        sl_cli_try_request(cli, "seeds", NULL, &seeds) != SL_CLI_OK)
        return SL_CLI_UNREACHABLE;
    for (size_t i = 0; i < json_array_size(seeds); i++)
        addresses += sl_json_get_u64(json_array_get(seeds, i), "addresses");
    for (size_t i = 0; i < SL_STATUS_COUNT; i++)
        members += info.members_by_status[i];
    const uint64_t others = members > 0 ? members - 1 : 0;
    if (2 * others >= addresses)
        return SL_CLI_OK;
    return sl_cli_fail(
        cli, SL_CLI_REFUSED,
        "this node knows of %u other members, but its seeds resolve to %u other addresses; check "
        "that the key and cluster.name match and that UDP is not blocked",
        (unsigned)others, (unsigned)addresses);
}

/*
 * Run the readiness check. Any failure returns SL_CLI_UNREACHABLE, which maps to the HTTP status
 * 503 that Kubernetes probes and load balancers expect.
 */
static int print_readiness(struct sl_cli *cli, int argc, char **argv)
{
    cli->command = &sl_cli_health;
    const bool is_ready =
        sl_cli_health.run(cli, argc, argv) == SL_CLI_OK && check_enough_peers(cli) == SL_CLI_OK;
    return is_ready ? SL_CLI_OK : SL_CLI_UNREACHABLE;
}

static const struct sl_cli_command readiness = {.name = "ready", .run = print_readiness};

#define JSON(path_, command_) \
    {.path = path_, .command = &(command_), .type = "application/json", .policy = SL_HTTP_POLICY}

static const struct sl_http_resource resources[] = {
    {.path = "/",
     .command = &sl_http_document,
     .arguments = {SL_HTTP_PAGE},
     .type = "text/html; charset=utf-8",
     .policy = sl_http_page_policy},
    {.path = "/metrics",
     .command = &sl_http_metrics,
     .arguments = {"openmetrics"},
     .type = "application/openmetrics-text; version=1.0.0; charset=utf-8",
     .policy = SL_HTTP_POLICY,
     .is_openmetrics = true},
    {.path = "/metrics",
     .command = &sl_http_metrics,
     .arguments = {"text"},
     .type = "text/plain; version=0.0.4; charset=utf-8",
     .policy = SL_HTTP_POLICY},
    {.path = "/metrics/all",
     .command = &sl_http_metrics,
     .arguments = {"text", "all"},
     .type = "text/plain; version=0.0.4; charset=utf-8",
     .policy = SL_HTTP_POLICY},
    {.path = "/v1/openapi.json",
     .command = &sl_http_document,
     .arguments = {SL_HTTP_OPENAPI},
     .type = "application/json",
     .policy = SL_HTTP_POLICY},
    {.path = "/v1/events",
     .command = &sl_cli_events,
     .arguments = {"--follow", "--recent"},
     .type = "text/event-stream",
     .policy = SL_HTTP_POLICY,
     .is_stream = true},
    {.path = "/v1/ready",
     .command = &readiness,
     .arguments = {"--check"},
     .type = "application/json",
     .policy = SL_HTTP_POLICY},
    {.path = "/v1/members/unresponsive",
     .command = &sl_cli_members,
     .arguments = {"--unresponsive"},
     .type = "application/json",
     .policy = SL_HTTP_POLICY,
     .is_urgent = true},
    {.path = "/v1/members/left",
     .command = &sl_cli_members,
     .arguments = {"--status=left"},
     .type = "application/json",
     .policy = SL_HTTP_POLICY,
     .is_urgent = true},
    {.path = "/v1/members/changes",
     .command = &changes,
     .type = "application/json",
     .policy = SL_HTTP_POLICY,
     .accepts_since = true},
    {.path = "/v1/members/names",
     .command = &matching_names,
     .type = "application/json",
     .policy = SL_HTTP_POLICY,
     .accepts_filter = true},
    {.path = "/v1/authority",
     .command = &sl_cli_policy,
     .arguments = {"status"},
     .type = "application/json",
     .policy = SL_HTTP_POLICY},
    JSON("/v1/info", sl_cli_info),
    JSON("/v1/members", sl_cli_members),
    JSON("/v1/problems", problems),
    JSON("/v1/kv", sl_cli_kv_list),
    JSON("/v1/stats", sl_cli_stats),
    JSON("/v1/policy", sl_cli_policy),
    JSON("/v1/neighbors", sl_cli_neighbors),
    JSON("/v1/group", sl_cli_group),
    JSON("/v1/bfd", sl_cli_bfd),
};

const struct sl_http_resource *sl_http_resource_find(const char *path, bool wants_openmetrics)
{
    for (size_t i = 0; i < SL_COUNT_OF(resources); i++) {
        const struct sl_http_resource *r = &resources[i];
        if (strcmp(r->path, path) == 0 && (!r->is_openmetrics || wants_openmetrics))
            return r;
    }
    return NULL;
}
