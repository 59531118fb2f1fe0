/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling join`, `starling leave`, and `starling remove`. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "ports/os/dns/seed.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/text.h"

/* ---- join ---- */

#define POLL_INTERVAL_MS 50

/* Validate the seeds locally so that the error message can name the invalid argument. */
static void check_seeds(const struct sl_cli *cli, int count, char **seeds)
{
    if (count == 0)
        sl_cli_usage(cli, "missing seed address");
    if (count > SL_SEEDS_MAX)
        sl_cli_usage(cli, "too many seeds: the limit is %d", SL_SEEDS_MAX);
    for (int i = 0; i < count; i++) {
        struct sl_seed seed;
        char errbuf[256];
        if (sl_seed_parse(seeds[i], SL_UDP_PORT, &seed, errbuf, sizeof(errbuf)) != 0)
            sl_cli_usage(cli, "%s", errbuf);
    }
}

static bool has_seed_in_state(const json_t *seeds, const char *state)
{
    bool has = false;
    for (size_t i = 0; i < json_array_size(seeds); i++)
        has |= sl_json_field_equals(json_array_get(seeds, i), "state", state);
    return has;
}

/* Send the seeds to the daemon, then poll until their names resolve or --timeout expires. */
static int submit_seeds(struct sl_cli *cli, int count, char **words, json_t **seeds)
{
    const struct timespec pause = {.tv_nsec = POLL_INTERVAL_MS * 1000000l};
    json_t *texts = json_array();
    for (int i = 0; i < count; i++)
        json_array_append_new(texts, sl_json_from_text(words[i]));
    int code = sl_cli_request(cli, "join", json_pack("{s:o}", "seeds", texts), NULL);
    for (uint32_t waited_ms = 0; code == SL_CLI_OK; waited_ms += POLL_INTERVAL_MS) {
        json_decref(*seeds);
        code = sl_cli_request_list(cli, "seeds", NULL, seeds);
        while (json_array_size(*seeds) > (size_t)count) /* keep only the new seeds */
            json_array_remove(*seeds, (size_t)count);
        if (!has_seed_in_state(*seeds, "resolving") || waited_ms >= cli->timeout_ms)
            break;
        nanosleep(&pause, NULL);
    }
    return code;
}

static void print_seed(const json_t *seed)
{
    const uint64_t addresses = sl_json_get_u64(seed, "addresses");
    fputs(sl_text_sanitized_json_field(seed, "seed").text, stdout);
    if (sl_json_field_equals(seed, "state", "resolved"))
        printf(": contacting %" PRIu64 " address%s\n", addresses, addresses == 1 ? "" : "es");
    else if (sl_json_field_equals(seed, "state", "resolving"))
        puts(": still resolving; the node will contact it once it resolves");
    else
        printf(": skipped: %s\n", sl_text_sanitized_json_field(seed, "reason").text);
}

static int run_join(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *seeds = NULL;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    check_seeds(cli, argc - optind, argv + optind);
    int code = submit_seeds(cli, argc - optind, argv + optind, &seeds);
    if (code == SL_CLI_OK && cli->json)
        code = sl_cli_print_list(cli, "seeds", seeds);
    for (size_t i = 0; code == SL_CLI_OK && !cli->json && i < json_array_size(seeds); i++)
        print_seed(json_array_get(seeds, i));
    if (code == SL_CLI_OK && !has_seed_in_state(seeds, "resolved"))
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no seed is usable yet; %s",
                           has_seed_in_state(seeds, "resolving")
                               ? "check that the DNS server is responding"
                               : "the output gives the reason for each seed");
    if (code == SL_CLI_OK && !cli->json)
        puts("Run `starling members` to confirm that the node has joined.");
    return code;
}

const struct sl_cli_command sl_cli_join = {
    .name = "join",
    .group = SL_CLI_GROUP_CLUSTER,
    .arguments = "SEED...",
    .summary = "Join a cluster through one or more seeds",
    .help = "A seed is an IP address or a DNS name, with an optional UDP port.\n",
    .examples = "  starling join 192.0.2.1 '[2001:db8::1]:7947' seeds.example.com\n",
    .run = run_join,
};

/* ---- leave ---- */

static int run_leave(struct sl_cli *cli, int argc, char **argv)
{
    sl_cli_expect_no_arguments(cli, argc, argv);
    int code = sl_cli_request(cli, "leave", NULL, NULL);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:b}", "leaving", 1), 0);
    puts("Leaving the cluster and shutting down.");
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_leave = {
    .name = "leave",
    .group = SL_CLI_GROUP_CLUSTER,
    .arguments = "",
    .summary = "Leave the cluster gracefully and stop the daemon",
    .help = "Other members report this node's status as 'left' instead of 'dead'. The "
            "service\nmanager does not restart the daemon.\n",
    .examples = "  starling leave\n",
    .run = run_leave,
};

/* ---- remove ---- */

static int report_remove_error(const struct sl_cli *cli, const char *name)
{
    switch (cli->client.refusal) {
    case ENOENT:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "unknown member '%s'; run `starling members` to list members", name);
    case EBUSY:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "member '%s' is still alive; stop it, and try again when `starling "
                           "members` shows it as dead or left",
                           name);
    case EINVAL:
        return sl_cli_fail(cli, SL_CLI_REFUSED, "'%s' is this node; use `starling leave` instead",
                           name);
    case EILSEQ:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "invalid member name '%s'; run `starling members` to list members",
                           name);
    default:
        return sl_cli_fail_refused(cli);
    }
}

/* Remove one member and, on success, append its name to `removed`. */
static int remove_member(struct sl_cli *cli, const char *name, json_t *removed)
{
    const int code = sl_cli_try_request(cli, "remove",
                                        json_pack("{s:o}", "name", sl_json_from_text(name)), NULL);
    if (code != SL_CLI_OK || cli->client.refusal != 0)
        return code != SL_CLI_OK ? code : report_remove_error(cli, name);
    json_array_append_new(removed, sl_json_from_text(name));
    if (!cli->json)
        printf("Removed member '%s'.\n", sl_text_sanitized(name).text);
    return SL_CLI_OK;
}

static int remove_members(struct sl_cli *cli, int count, char **names, json_t *removed)
{
    int worst = SL_CLI_OK;
    for (int i = 0; i < count && worst != SL_CLI_UNREACHABLE; i++) {
        int code = remove_member(cli, names[i], removed);
        worst = SL_MAX(code, worst);
    }
    return worst;
}

static int run_remove(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind == argc)
        sl_cli_usage(cli, "missing member name");
    for (int i = optind; i < argc; i++) {
        if (argv[i][0] == '\0' || strlen(argv[i]) > SL_NAME_BYTES_MAX)
            sl_cli_usage(cli, "invalid member name '%.80s': expected 1 to %d bytes", argv[i],
                         SL_NAME_BYTES_MAX);
    }
    json_t *removed = json_array();
    int code = remove_members(cli, argc - optind, argv + optind, removed);
    if (!cli->json)
        json_decref(removed);
    else if (sl_cli_print_json(cli, json_pack("{s:o}", "removed", removed), 0) != SL_CLI_OK)
        return SL_CLI_REFUSED;
    return code;
}

const struct sl_cli_command sl_cli_remove = {
    .name = "remove",
    .group = SL_CLI_GROUP_CLUSTER,
    .arguments = "NAME...",
    .summary = "Remove members that are dead, have left, or are in maintenance",
    .help = "All nodes stop listing and contacting a removed member. If the member is still\n"
            "alive, it refutes the removal and stays in the cluster. A removed member that\n"
            "restarts rejoins as usual.\n",
    .examples = "  starling remove node3\n",
    .members = "dead left revoked maintenance",
    .run = run_remove,
};
