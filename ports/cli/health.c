/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/api/service.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/control/sanitize.h"
#include "ports/modules/authority/cli/revocation.h"
#include "ports/os/clocks.h"
#include "ports/os/plain_text.h"

#define MAINTENANCE_NS (30ull * 60 * 1000000000)

static uint64_t parse_time(const struct sl_cli *cli, const char *text)
{
    uint64_t for_ns;
    if (!sl_quantity_parse(text, sl_time_units, &for_ns) || for_ns == 0 ||
        for_ns > SL_MAINTENANCE_NS_MAX)
        sl_cli_usage(cli,
                     "--for '%s' is not a time of up to %lluh; write a whole number and its unit, "
                     "such as 30m",
                     text, SL_MAINTENANCE_NS_MAX / 3600000000000);
    return for_ns;
}

static uint32_t parse_service(const struct sl_cli *cli, const char *word)
{
    uint32_t service = 0;
    while (service < SL_SERVICE_COUNT &&
           strcmp(word, sl_service_name((enum sl_service)service)) != 0)
        service++;
    if (service == SL_SERVICE_COUNT)
        sl_cli_usage(cli, "'%s' is not one of serving, draining, maintenance", word);
    return service;
}

static const struct option options[] = {
    {"for", required_argument, NULL, 'f'}, {"check", no_argument, NULL, 'c'}, SL_CLI_OPTIONS};

/* Without a word, `service` is SL_SERVICE_COUNT. */
static struct sl_service_command take_arguments(struct sl_cli *cli, int argc, char **argv,
                                                bool *check)
{
    struct sl_service_command out = {0};
    for (int option; (option = sl_cli_next_option(cli, argc, argv)) != -1;) {
        if (option == 'c')
            *check = true;
        else
            out.for_ns = parse_time(cli, optarg);
    }
    if (*check && (optind < argc || out.for_ns != 0))
        sl_cli_usage(cli, "--check announces nothing; leave out the other arguments");
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    if (optind == argc && out.for_ns != 0)
        sl_cli_usage(cli, "--for: draining or maintenance?");
    if (optind == argc)
        return (struct sl_service_command){.service = SL_SERVICE_COUNT};
    out.service = parse_service(cli, argv[optind]);
    if (out.service == SL_SERVICE_SERVING && out.for_ns != 0)
        sl_cli_usage(cli, "--for does not apply to serving, which has no end");
    if (out.service == SL_SERVICE_MAINTENANCE && out.for_ns == 0)
        out.for_ns = MAINTENANCE_NS;
    return out;
}

/* Fails for a revoked node, because members ignore its announcements. */
static int check_revocation(struct sl_cli *cli, struct sl_node_info *info)
{
    char text[SL_REVOCATION_TEXT_BYTES];
    int code = sl_cli_ask(cli, SL_CONTROL_INFO, NULL, 0, info, sizeof(*info));
    if (code != SL_CLI_OK)
        return code;
    sl_control_sanitize_info(info);
    if (!info->self.revoked)
        return SL_CLI_OK;
    sl_revocation_text(text, info);
    return sl_cli_fail(cli, SL_CLI_REFUSED, "this node is revoked %s", text);
}

/* for_ns 0: without an end. */
static int print_service(const struct sl_cli *cli, const char *name, uint64_t for_ns)
{
    struct tm local;
    char until[32];
    uint64_t until_ns = sl_time_ns(CLOCK_REALTIME) + for_ns;
    if (cli->json)
        return sl_cli_print_json(
            cli,
            json_pack("{s:s, s:o}", "service", name, "until_ns",
                      for_ns != 0 ? json_integer((json_int_t)until_ns) : json_null()),
            0);
    time_t seconds = (time_t)(until_ns / 1000000000);
    localtime_r(&seconds, &local);
    strftime(until, sizeof(until), "%F %T", &local);
    if (for_ns != 0)
        printf("The node announces: %s until %s, then serving.\n", name, until);
    else
        printf("The node announces: %s.\n", name);
    return SL_CLI_OK;
}

/* Only warns, because the announcement is in effect until the node restarts. */
static void warn_if_unsaved(struct sl_cli *cli)
{
    struct sl_node_info info;
    if (sl_cli_ask(cli, SL_CONTROL_INFO, NULL, 0, &info, sizeof(info)) != SL_CLI_OK)
        return;
    sl_control_sanitize_info(&info);
    for (uint32_t i = 0; i < info.trouble_count; i++) {
        if (strcmp(info.troubles[i].kind, "health-unsaved") == 0)
            fprintf(stderr, "starling health: %s; %s\n", info.troubles[i].text,
                    info.troubles[i].advice);
    }
}

/* Implements --check, for probes that only see the exit code. */
static int check_readiness(struct sl_cli *cli, const struct sl_node_info *info)
{
    if (info->phase != SL_PHASE_MEMBER)
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "this node is not a member of its cluster now, but %s; `starling info` says why",
            sl_phase_name(info->phase));
    if (info->self.service != SL_SERVICE_SERVING)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "this node announces: %s",
                           sl_service_name((enum sl_service)info->self.service));
    return SL_CLI_OK;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    bool check = false;
    struct sl_service_command service = take_arguments(cli, argc, argv, &check);
    struct sl_node_info info;
    int code = check_revocation(cli, &info);
    if (code == SL_CLI_OK && check)
        code = check_readiness(cli, &info);
    if (code == SL_CLI_OK && service.service == SL_SERVICE_COUNT) {
        const char *present = sl_service_name((enum sl_service)info.self.service);
        if (cli->json)
            return sl_cli_print_json(cli, json_pack("{s:s}", "service", present), 0);
        return print_service(cli, present, 0);
    }
    if (code == SL_CLI_OK)
        code = sl_cli_ask(cli, SL_CONTROL_SERVICE, &service, sizeof(service), NULL, 0);
    if (code != SL_CLI_OK)
        return code;
    warn_if_unsaved(cli);
    return print_service(cli, sl_service_name((enum sl_service)service.service), service.for_ns);
}

static const char *word(size_t i)
{
    return i < SL_SERVICE_COUNT ? sl_service_name((enum sl_service)i) : NULL;
}

const struct sl_cli_command sl_cli_health = {
    .name = "health",
    .arguments = "[SERVICE]",
    .summary = "Announces whether this node is ready for work, or shows what it announces.",
    .help =
        "  Fails if the authority has revoked the node. SERVICE is one of\n"
        "    serving      ready, as a new node is\n"
        "    draining     reachable, but takes no new work\n"
        "    maintenance  may be silent: no member accuses it until the time is over\n"
        "  --for TIME     returns to serving after TIME; at most 24h. By default maintenance\n"
        "                 lasts 30m, and draining lasts until another SERVICE is announced.\n"
        "  An announcement survives a restart of the node, for the time that is left.\n"
        "  --check        announces nothing, and fails unless the node is a member and serving,\n"
        "                 for a load balancer or a probe\n"
        "  `starling members` shows what others announce.\n",
    .refusal = sl_item_refusal,
    .options = options,
    .word = word,
    .run = run,
};
