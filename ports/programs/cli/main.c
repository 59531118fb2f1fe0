/* SPDX-License-Identifier: BSD-3-Clause */
/* Entry point of the `starling` CLI: command lookup and top-level help. */
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/base/version.h"
#include "ports/os/plain_text.h"
#include "ports/os/process.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/commands.h"
#include "ports/programs/cli/fail.h"

static void print_help(FILE *out)
{
    static const char *const titles[SL_CLI_GROUP_COUNT] = {
        [SL_CLI_GROUP_CLUSTER] = "Cluster membership",
        [SL_CLI_GROUP_NODE] = "This node",
        [SL_CLI_GROUP_DATA] = "Key-value store",
        [SL_CLI_GROUP_MESSAGING] = "Messaging",
        [SL_CLI_GROUP_FAILOVER] = "Failover and routing",
        [SL_CLI_GROUP_SECURITY] = "Security",
        [SL_CLI_GROUP_MONITORING] = "Monitoring and troubleshooting",
    };
    const struct sl_cli_command *command;
    fputs("Usage: starling [OPTION...] COMMAND [ARGUMENT...]\n"
          "       starling help [COMMAND]\n"
          "       starling version | -V | --version\n\n"
          "Inspect and control the Starling node on this host.\n",
          out);
    for (enum sl_cli_group group = 0; group < SL_CLI_GROUP_COUNT; group++) {
        fprintf(out, "\n%s:\n", titles[group]);
        for (size_t i = 0; (command = sl_cli_command_by_index(i)) != NULL; i++) {
            if (command->group == group)
                fprintf(out, "  %-13s  %s\n", command->name, command->summary);
        }
    }
    fputs("\nExamples:\n"
          "  starling members --up\n"
          "  starling maintenance --for 20m\n"
          "  starling help kv set\n\n",
          out);
    sl_cli_print_common_help(out);
}

/* Returns the second word of a two-word command, or else its name. */
static const char *command_last_word(const struct sl_cli_command *command)
{
    const char *space = strchr(command->name, ' ');
    return space != NULL ? space + 1 : command->name;
}

static bool is_subcommand_of(const struct sl_cli_command *command, const char *word)
{
    const size_t length = strlen(word);
    return strncmp(command->name, word, length) == 0 && command->name[length] == ' ';
}

/* Returns whether `word` is the first word of a two-word command. */
static bool has_subcommands(const char *word)
{
    for (size_t i = 0; sl_cli_command_by_index(i) != NULL; i++) {
        if (is_subcommand_of(sl_cli_command_by_index(i), word))
            return true;
    }
    return false;
}

static void print_subcommands(const char *word)
{
    const struct sl_cli_command *command;
    printf("Usage: starling %s SUBCOMMAND [ARGUMENT...]\n\nSubcommands:\n", word);
    for (size_t i = 0; (command = sl_cli_command_by_index(i)) != NULL; i++) {
        if (is_subcommand_of(command, word))
            printf("  %-13s  %s\n", command_last_word(command), command->summary);
    }
    putchar('\n');
    sl_cli_print_common_help(stdout);
}

/* Returns the command that the user probably meant, or NULL. */
static const char *suggest_command(const char *name)
{
    /* For these names, the closest spelling would be the wrong command or none. */
    static const struct {
        const char *name, *command;
    } hints[] = {
        {"status", "info"},
        {"export", "info --yang"},
        {"authority", "policy status"},
        {"revoke", "policy revoke"},
        {"unrevoke", "policy unrevoke"},
        {"vip", "group"},
        {"table", "group"},
        {"tables", "group"},
        {"failover", "group"},
        {"leader", "group"},
    };
    for (size_t i = 0; i < SL_COUNT_OF(hints); i++) {
        if (strcmp(name, hints[i].name) == 0)
            return hints[i].command;
    }
    const struct sl_cli_command *command;
    const char *best = NULL;
    uint32_t min_distance = UINT32_MAX;
    for (size_t i = 0; (command = sl_cli_command_by_index(i)) != NULL; i++) {
        const uint32_t distance = strcmp(name, command_last_word(command)) == 0
                                      ? 0
                                      : sl_typo_distance(name, command->name);
        if (distance < min_distance) {
            min_distance = distance;
            best = command->name;
        }
    }
    return min_distance <= sl_typo_tolerance(name) ? best : NULL;
}

[[noreturn]] static void fail_unknown_command(const struct sl_cli *cli, const char *name)
{
    const char *best = suggest_command(name);
    if (best != NULL)
        sl_cli_usage(cli, "unknown command '%.80s' (did you mean '%s'?)", name, best);
    sl_cli_usage(cli, "unknown command '%.80s'", name);
}

/* Looks up the command at argv[optind], and leaves optind at its last word. Returns NULL if the
 * subcommand is missing. */
static const struct sl_cli_command *find_command(const struct sl_cli *cli, int argc, char **argv)
{
    const char *name = argv[optind];
    char both[128];
    if (has_subcommands(name)) {
        if (optind + 1 == argc || argv[optind + 1][0] == '-')
            return NULL;
        snprintf(both, sizeof(both), "%s %s", name, argv[++optind]);
        name = strcmp(both, "kv put") == 0 ? "kv set" : both; /* as in Consul and etcd */
    }
    for (size_t i = 0; sl_cli_command_by_index(i) != NULL; i++) {
        if (strcmp(name, sl_cli_command_by_index(i)->name) == 0)
            return sl_cli_command_by_index(i);
    }
    fail_unknown_command(cli, name);
}

static int print_version(void)
{
    printf("starling %s\n", sl_build_version);
    return SL_CLI_OK;
}

/* Parse the options before the command name. Returns -1 to continue, or an exit code. */
static int parse_global_options(struct sl_cli *cli, int argc, char **argv)
{
    int opt = sl_cli_next_option(cli, argc, argv);
    if (opt == 'h')
        print_help(stdout);
    if (opt == 'V')
        return print_version();
    return opt == -1 ? -1 : SL_CLI_OK;
}

/* Handles `starling help`. `help --help` prints the general help. */
static int run_help(struct sl_cli *cli, int argc, char **argv)
{
    optind++;
    int code = parse_global_options(cli, argc, argv);
    if (code >= 0)
        return code;
    const struct sl_cli_command *command = optind < argc ? find_command(cli, argc, argv) : NULL;
    if (optind + 1 < argc)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind + 1]);
    if (command != NULL)
        sl_cli_print_help(command);
    else if (optind < argc)
        print_subcommands(argv[optind]);
    else
        print_help(stdout);
    return SL_CLI_OK;
}

static int dispatch_command(struct sl_cli *cli, int argc, char **argv)
{
    int code = parse_global_options(cli, argc, argv);
    if (code >= 0)
        return code;
    if (optind == argc && cli->json)
        sl_cli_usage(cli, "missing command");
    if (optind == argc) {
        print_help(stderr);
        return SL_CLI_USAGE;
    }
    if (strcmp(argv[optind], "help") == 0)
        return run_help(cli, argc, argv);
    if (strcmp(argv[optind], "version") == 0)
        return print_version();
    cli->command = find_command(cli, argc, argv);
    const int used = optind++;
    if (cli->command == NULL) {
        if (sl_cli_next_option(cli, argc, argv) != 'h')
            sl_cli_usage(cli, "expected a subcommand after '%s'", argv[used]);
        print_subcommands(argv[used]);
        return SL_CLI_OK;
    }
    optind = 0; /* reset getopt */
    return cli->command->run(cli, argc - used, argv + used);
}

int main(int argc, char **argv)
{
    const char *socket = getenv(SL_CLI_SOCKET_VARIABLE);
    struct sl_cli cli = {.socket = socket != NULL && *socket != '\0' ? socket : SL_CONTROL_SOCKET,
                         .load_config = sl_cli_config_loader,
                         .timeout_ms = SL_CLI_TIMEOUT_MS,
                         .client = {.fd = -1}};
    sl_process_ensure_stdio();
    /* Text from other nodes is UTF-8, whatever the user's locale is. */
    setlocale(LC_CTYPE, "C.UTF-8");
    /* Scan for --json first, so that errors in earlier options are also printed as JSON. */
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        cli.json |= strcmp(argv[i], "--json") == 0;
    return sl_cli_close(&cli, dispatch_command(&cli, argc, argv));
}
