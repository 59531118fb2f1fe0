/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include "bench/output.h"
#include "bench/rate/commands.h"
#include "lib/base/macros.h"
#include "lib/base/version.h"
#include "ports/os/process.h"

static const struct bench_command *const commands[] = {
    &bench_packet,    &bench_encrypted,    &bench_generate, &bench_compare,
    &bench_replicate, &bench_flow_command, &bench_crowd};

#define COMMANDS SL_COUNT_OF(commands)

static void usage(FILE *out)
{
    fputs("usage: starling-bench COMMAND [OPTION...]\n"
          "       starling-bench --version\n\n",
          out);
    for (size_t i = 0; i < COMMANDS; i++)
        fprintf(out, "  %-10s %s\n", commands[i]->name, commands[i]->about);
    fputs("\nstarling-bench COMMAND --help shows its options.\n", out);
}

static bool is_help(const char *argument)
{
    return strcmp(argument, "--help") == 0 || strcmp(argument, "-h") == 0;
}

int main(int argc, char **argv)
{
    sl_process_ensure_stdio();
    bench_check_stdout_at_exit();
    if (argc == 2 && is_help(argv[1])) {
        usage(stdout);
        return 0;
    }
    if (argc == 2 && (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0)) {
        printf("starling-bench %s\n", sl_build_version);
        return 0;
    }
    for (size_t i = 0; argc >= 2 && i < COMMANDS; i++) {
        const struct bench_command *command = commands[i];
        if (strcmp(argv[1], command->name) != 0)
            continue;
        char help[512];
        snprintf(help, sizeof(help), "usage: starling-bench %s [OPTION...]\n%s\n", command->name,
                 command->about);
        bench_options_read(argc - 1, argv + 1, command->options, help, 0);
        return command->run(argv);
    }
    if (argc >= 2)
        fprintf(stderr, "starling-bench: %s: no such command\n", argv[1]);
    usage(stderr);
    return 2;
}
