/* SPDX-License-Identifier: BSD-3-Clause */
#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/output.h"
#include "bench/rate/commands.h"
#include "lib/api/macros.h"
#include "ports/os/process.h"

/* ---- options ---- */

static void describe(const struct bench_option *option, FILE *out)
{
    switch (option->kind) {
    case BENCH_OPTION_FLAG:
        fprintf(out, "no value");
        break;
    case BENCH_OPTION_NUMBER:
        fprintf(out, "a number from %u to %u", option->min, option->max);
        break;
    case BENCH_OPTION_WORD:
        for (uint32_t i = 0; option->words[i] != NULL; i++)
            fprintf(out, "%s%s", i > 0 ? "|" : "", option->words[i]);
        break;
    case BENCH_OPTION_TEXT:
        fprintf(out, "a text");
        break;
    }
}

static int refuse(const struct bench_option *option, const char *given)
{
    fprintf(stderr, "starling-bench: --%s%s%s: expected ", option->name, given != NULL ? " " : "",
            given != NULL ? given : "");
    describe(option, stderr);
    fputc('\n', stderr);
    return -1;
}

static bool read_number(const struct bench_option *option, const char *given)
{
    char *end;
    unsigned long long value = strtoull(given, &end, 10);
    *(uint32_t *)option->value = (uint32_t)value;
    return isdigit((unsigned char)*given) && *end == '\0' && value >= option->min &&
           value <= option->max;
}

static bool read_word(const struct bench_option *option, const char *given)
{
    for (uint32_t i = 0; option->words[i] != NULL; i++) {
        if (strcmp(option->words[i], given) == 0) {
            *(uint32_t *)option->value = i;
            return true;
        }
    }
    return false;
}

static bool read_value(const struct bench_option *option, const char *given)
{
    switch (option->kind) {
    case BENCH_OPTION_FLAG:
        return false;
    case BENCH_OPTION_NUMBER:
        return read_number(option, given);
    case BENCH_OPTION_WORD:
        return read_word(option, given);
    case BENCH_OPTION_TEXT:
        *(const char **)option->value = given;
        return *given != '\0';
    }
    return false;
}

static const struct bench_option *find(const struct bench_option *options, const char *name,
                                       size_t length)
{
    for (; options->name != NULL; options++)
        if (strlen(options->name) == length && strncmp(options->name, name, length) == 0)
            return options;
    return NULL;
}

/* argv[*at] begins with two dashes; its value may follow an equals sign or be the next word. */
static int read_option(char **argv, int argc, int *at, const struct bench_option *options)
{
    const char *name = argv[*at] + 2, *equals = strchr(name, '=');
    size_t length = equals != NULL ? (size_t)(equals - name) : strlen(name);
    const struct bench_option *option = find(options, name, length);
    if (option == NULL) {
        fprintf(stderr, "starling-bench: --%.*s: no such option; expected one of", (int)length,
                name);
        for (; options->name != NULL; options++)
            fprintf(stderr, " --%s", options->name);
        fputc('\n', stderr);
        return -1;
    }
    if (option->kind == BENCH_OPTION_FLAG && equals == NULL) {
        *(bool *)option->value = true;
        return 0;
    }
    const char *given = equals != NULL ? equals + 1 : *at + 1 < argc ? argv[++*at] : NULL;
    return given != NULL && read_value(option, given) ? 0 : refuse(option, given);
}

/* Reads argv from argv[2] on. `options` ends with a nameless entry. Returns 0, or -1 after printing
 * to stderr what was given and what was expected. */
static int arguments_read(int argc, char **argv, const struct bench_option *options)
{
    for (int at = 2; at < argc; at++) {
        if (strncmp(argv[at], "--", 2) == 0) {
            if (read_option(argv, argc, &at, options) != 0)
                return -1;
        } else {
            fprintf(stderr, "starling-bench: %s: unexpected; expected an option, as --%s\n",
                    argv[at], options[0].name);
            return -1;
        }
    }
    return 0;
}

/* One line per option, its range and words included. */
static void arguments_print(const struct bench_option *options)
{
    for (; options->name != NULL; options++) {
        printf("  --%-16s %s", options->name, options->help);
        if (options->kind != BENCH_OPTION_FLAG && options->kind != BENCH_OPTION_TEXT) {
            printf(" (");
            describe(options, stdout);
            putchar(')');
        }
        putchar('\n');
    }
}

/* ---- commands ---- */

static const struct bench_command *const commands[] = {
    &bench_packet, &bench_sealed, &bench_generate, &bench_library, &bench_compare};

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

/* Accepts --help after other options too, because people append it. */
static bool asks_help(int argc, char **argv)
{
    for (int i = 2; i < argc; i++)
        if (is_help(argv[i]))
            return true;
    return false;
}

int main(int argc, char **argv)
{
    sl_standard_files_fill();
    bench_output_guard();
    if (argc == 2 && is_help(argv[1])) {
        usage(stdout);
        return 0;
    }
    if (argc == 2 && (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0)) {
        puts("starling-bench " SL_VERSION);
        return 0;
    }
    for (size_t i = 0; argc >= 2 && i < COMMANDS; i++) {
        const struct bench_command *command = commands[i];
        if (strcmp(argv[1], command->name) != 0)
            continue;
        if (asks_help(argc, argv)) {
            printf("usage: starling-bench %s [OPTION...]\n%s\n\n", command->name, command->about);
            arguments_print(command->options);
            return 0;
        }
        return arguments_read(argc, argv, command->options) == 0 ? command->run(argv) : 2;
    }
    if (argc >= 2)
        fprintf(stderr, "starling-bench: %s: no such command\n", argv[1]);
    usage(stderr);
    return 2;
}
