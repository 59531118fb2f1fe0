/* SPDX-License-Identifier: BSD-3-Clause */
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/version.h"
#include "ports/cli/cli.h"
#include "ports/cli/commands.h"
#include "ports/cli/fail.h"
#include "ports/os/plain_text.h"
#include "ports/os/process.h"

static void print_help(FILE *out)
{
    fputs("Usage: starling [--socket PATH] [--json] [--timeout S] COMMAND [OPTION...]\n\n"
          "Controls a starlingd on this machine, and shows its state.\n\n",
          out);
    for (size_t i = 0; sl_cli_command_at(i) != NULL; i++)
        fprintf(out, "  %-9s %-14s %s\n", sl_cli_command_at(i)->name,
                sl_cli_command_at(i)->arguments, sl_cli_command_at(i)->summary);
    fputs("  help      [COMMAND]      Shows this text, or a command's own.\n\n"
          "  -V, --version  this program's version\n" SL_CLI_COMMON_HELP,
          out);
}

static const struct sl_cli_command *find(const char *name)
{
    for (size_t i = 0; sl_cli_command_at(i) != NULL; i++) {
        if (strcmp(name, sl_cli_command_at(i)->name) == 0)
            return sl_cli_command_at(i);
    }
    return NULL;
}

static void refuse_command(const struct sl_cli *cli, const char *name)
{
    const char *best = NULL;
    uint32_t least = UINT32_MAX;
    for (size_t i = 0; sl_cli_command_at(i) != NULL; i++) {
        uint32_t distance = sl_typo_distance(name, sl_cli_command_at(i)->name);
        if (distance < least) {
            least = distance;
            best = sl_cli_command_at(i)->name;
        }
    }
    if (strcmp(name, "status") == 0) /* spelled like `stats`, but other programs' word for `info` */
        best = "info";
    if (least <= sl_typo_tolerance(name))
        sl_cli_usage(cli, "unknown command '%.80s' (did you mean '%s'?)", name, best);
    sl_cli_usage(cli, "unknown command '%.80s'", name);
}

/* Parses the options before the command. Returns -1 to go on, else the exit code. */
static int take_options(struct sl_cli *cli, int argc, char **argv)
{
    int letter = sl_cli_next_option(cli, argc, argv);
    if (letter == 'h')
        print_help(stdout);
    if (letter == 'V')
        printf("starling %s\n", sl_build_version);
    return letter == -1 ? -1 : SL_CLI_OK;
}

/* Handles `starling help`. `help --help` prints the general help. */
static int help(struct sl_cli *cli, int argc, char **argv)
{
    optind++;
    int code = take_options(cli, argc, argv);
    if (code >= 0)
        return code;
    int count = argc - optind;
    char **names = argv + optind;
    if (count > 1)
        sl_cli_usage(cli, "unexpected argument '%.80s'", names[1]);
    if (count == 0) {
        print_help(stdout);
        return SL_CLI_OK;
    }
    const struct sl_cli_command *command = find(names[0]);
    if (command == NULL)
        refuse_command(cli, names[0]);
    sl_cli_print_help(command);
    return SL_CLI_OK;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    int code = take_options(cli, argc, argv);
    if (code >= 0)
        return code;
    if (optind == argc && cli->json)
        sl_cli_usage(cli, "no command is given");
    if (optind == argc) {
        print_help(stderr);
        return SL_CLI_USAGE;
    }
    if (strcmp(argv[optind], "help") == 0)
        return help(cli, argc, argv);
    int used = optind;
    cli->command = find(argv[used]);
    if (cli->command == NULL)
        refuse_command(cli, argv[used]);
    optind = 0; /* getopt starts anew */
    return cli->command->run(cli, argc - used, argv + used);
}

int main(int argc, char **argv)
{
    const char *socket = getenv(SL_CLI_SOCKET_VARIABLE);
    struct sl_cli cli = {.socket = socket != NULL ? socket : SL_CONTROL_SOCKET,
                         .timeout_ms = SL_CLI_TIMEOUT_MS,
                         .client = {.fd = -1}};
    sl_standard_files_fill();
    /* Text from other nodes is UTF-8, whatever the user's locale is. */
    setlocale(LC_CTYPE, "C.UTF-8");
    /* Looks for --json first, so that an error about another option is JSON too. */
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        cli.json |= strcmp(argv[i], "--json") == 0;
    return sl_cli_end(&cli, run(&cli, argc, argv));
}
