/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/resource.h"

#include <string.h>

#include "lib/api/macros.h"
#include "ports/web/document.h"

static int print_problems(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *verdict = NULL;
    sl_cli_no_arguments(cli, argc, argv);
    const int code = sl_cli_ask(cli, "problems", NULL, &verdict);
    return code != SL_CLI_OK ? code : sl_cli_print_json(cli, json_incref(verdict), 0);
}

static const struct sl_cli_command problems = {.name = "problems", .run = print_problems};

#define JSON(path_, command_)                                              \
    {                                                                      \
        .path = path_, .command = &(command_), .type = "application/json", \
        .policy = SL_HTTP_POLICY                                           \
    }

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
    {.path = "/v1/openapi.json",
     .command = &sl_http_document,
     .arguments = {SL_HTTP_OPENAPI},
     .type = "application/json",
     .policy = SL_HTTP_POLICY},
    {.path = "/v1/events",
     .command = &sl_cli_events,
     .arguments = {"--follow"},
     .type = "text/event-stream",
     .policy = SL_HTTP_POLICY,
     .is_endless = true},
    JSON("/v1/info", sl_cli_info),
    JSON("/v1/members", sl_cli_members),
    JSON("/v1/problems", problems),
    JSON("/v1/state", sl_cli_state),
    JSON("/v1/stats", sl_cli_stats),
    JSON("/v1/facts", sl_cli_facts),
    JSON("/v1/neighbours", sl_cli_neighbours),
    JSON("/v1/owners", sl_cli_owners),
    JSON("/v1/bfd", sl_cli_bfd),
    JSON("/v1/authority", sl_cli_authority),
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
