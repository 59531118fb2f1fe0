/* SPDX-License-Identifier: BSD-3-Clause */
/* The commands that change who is a member: `join`, `leave` and `remove`. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/api/limits.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"
#include "ports/dns/seed.h"

/* ---- join ---- */

#define LOOK_EVERY_MS 50

/* Checks the seeds as the node does, because only here a message can name the wrong argument. */
static void check_seeds(const struct sl_cli *cli, int count, char **seeds)
{
    if (count == 0)
        sl_cli_usage(cli, "no seed is given");
    if (count > SL_SEEDS_MAX)
        sl_cli_usage(cli, "more than %d seeds", SL_SEEDS_MAX);
    for (int i = 0; i < count; i++) {
        struct sl_seed seed;
        char why[256];
        if (sl_seed_parse(seeds[i], SL_UDP_PORT, &seed, why, sizeof(why)) != 0)
            sl_cli_usage(cli, "%s", why);
    }
}

static bool has_seed(const json_t *seeds, const char *state)
{
    bool has = false;
    for (size_t i = 0; i < json_array_size(seeds); i++)
        has |= sl_json_is(json_array_get(seeds, i), "state", state);
    return has;
}

/* Sends the seeds, and waits until their names have been looked up or the time is over. */
static int hand_over(struct sl_cli *cli, int count, char **words, json_t **seeds)
{
    const struct timespec pause = {.tv_nsec = LOOK_EVERY_MS * 1000000l};
    json_t *texts = json_array();
    for (int i = 0; i < count; i++)
        json_array_append_new(texts, sl_text_json(words[i]));
    int code = sl_cli_ask(cli, "join", json_pack("{s:o}", "seeds", texts), NULL);
    for (uint32_t waited_ms = 0; code == SL_CLI_OK; waited_ms += LOOK_EVERY_MS) {
        json_decref(*seeds);
        code = sl_cli_list(cli, "seeds", NULL, seeds);
        while (json_array_size(*seeds) > (size_t)count) /* the node's other seeds follow */
            json_array_remove(*seeds, (size_t)count);
        if (!has_seed(*seeds, "resolving") || waited_ms >= cli->timeout_ms)
            break;
        nanosleep(&pause, NULL);
    }
    return code;
}

static void print_seed(const json_t *seed)
{
    const uint64_t addresses = sl_json_number(seed, "addresses");
    fputs(sl_text_field(seed, "seed").text, stdout);
    if (sl_json_is(seed, "state", "resolved"))
        printf(" is asked, at %" PRIu64 " address%s\n", addresses, addresses == 1 ? "" : "es");
    else if (sl_json_is(seed, "state", "resolving"))
        puts(" is still being looked up; the node asks it once it is found");
    else
        printf(" is left out: %s\n", sl_text_field(seed, "reason").text);
}

static int run_join(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *seeds = NULL;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    check_seeds(cli, argc - optind, argv + optind);
    int code = hand_over(cli, argc - optind, argv + optind, &seeds);
    if (code == SL_CLI_OK && cli->json)
        code = sl_cli_print_list(cli, "seeds", seeds);
    for (size_t i = 0; code == SL_CLI_OK && !cli->json && i < json_array_size(seeds); i++)
        print_seed(json_array_get(seeds, i));
    if (code == SL_CLI_OK && !has_seed(seeds, "resolved"))
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the node can ask none of the seeds now; it keeps looking up their "
                           "names; if these are wrong, name other seeds");
    if (code == SL_CLI_OK && !cli->json)
        puts("`starling members` shows the members that the node finds.");
    return code;
}

const struct sl_cli_command sl_cli_join = {
    .name = "join",
    .arguments = "SEED...",
    .summary = "Adds seeds to join through: address, [IPv6]:port, DNS name, name:port.",
    .help = "",
    .run = run_join,
};

/* ---- leave ---- */

static int run_leave(struct sl_cli *cli, int argc, char **argv)
{
    sl_cli_no_arguments(cli, argc, argv);
    int code = sl_cli_ask(cli, "leave", NULL, NULL);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:b}", "leaving", 1), 0);
    puts("The node leaves the cluster and ends.");
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_leave = {
    .name = "leave",
    .arguments = "",
    .summary = "Makes the node leave the cluster, so that it is not declared dead, and end.",
    .help = "The daemon ends, and the service manager does not start it again by itself.\n",
    .run = run_leave,
};

/* ---- remove ---- */

static int fail(const struct sl_cli *cli, const char *name)
{
    switch (cli->client.refusal) {
    case ENOENT:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the node knows no member '%s'; `starling members` lists those it knows",
                           name);
    case EBUSY:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "member '%s' is alive, as far as the node knows; end it, and try again "
                           "when `starling members` shows it dead or left",
                           name);
    case EINVAL:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "'%s' is the node itself; `starling leave` makes it leave", name);
    case EILSEQ:
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "'%s' is not a valid member name; `starling members` lists those it knows", name);
    default:
        return sl_cli_fail_refused(cli);
    }
}

/* An error with one name does not stop the others. */
static int remove_one(struct sl_cli *cli, const char *name, json_t *removed)
{
    const int code =
        sl_cli_try(cli, "remove", json_pack("{s:o}", "name", sl_text_json(name)), NULL);
    if (code != SL_CLI_OK || cli->client.refusal != 0)
        return code != SL_CLI_OK ? code : fail(cli, name);
    json_array_append_new(removed, sl_text_json(name));
    if (!cli->json)
        printf("The node announces that member '%s' is removed.\n", sl_text_safe(name).text);
    return SL_CLI_OK;
}

static int remove_all(struct sl_cli *cli, int count, char **names, json_t *removed)
{
    int worst = SL_CLI_OK;
    for (int i = 0; i < count && worst != SL_CLI_UNREACHABLE; i++) {
        int code = remove_one(cli, names[i], removed);
        worst = code > worst ? code : worst;
    }
    return worst;
}

static int run_remove(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind == argc)
        sl_cli_usage(cli, "which member? Its name is missing");
    for (int i = optind; i < argc; i++) {
        if (argv[i][0] == '\0' || strlen(argv[i]) > SL_NAME_BYTES_MAX)
            sl_cli_usage(cli, "'%.80s' is not a member name, which has 1 to %d bytes", argv[i],
                         SL_NAME_BYTES_MAX);
    }
    json_t *removed = json_array();
    int code = remove_all(cli, argc - optind, argv + optind, removed);
    if (!cli->json)
        json_decref(removed);
    else if (sl_cli_print_json(cli, json_pack("{s:o}", "removed", removed), 0) != SL_CLI_OK)
        return SL_CLI_REFUSED;
    return code;
}

const struct sl_cli_command sl_cli_remove = {
    .name = "remove",
    .arguments = "NAME...",
    .summary = "Removes members that are dead, have left, or are in maintenance.",
    .help = "  No member tries to reach them any more, or lists them. A member that is\n"
            "  still alive refutes this and stays; a restarted one joins as usual.\n",
    .members = "dead left revoked maintenance",
    .run = run_remove,
};
