/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/command_line.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
    fprintf(stderr, "%s: --%s%s%s: expected ", program_invocation_short_name, option->name,
            given != NULL ? " " : "", given != NULL ? given : "");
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
        fprintf(stderr, "%s: --%.*s: no such option; expected one of",
                program_invocation_short_name, (int)length, name);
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

int bench_options_read(int argc, char **argv, const struct bench_option *options)
{
    for (int at = 0; at < argc; at++) {
        if (strncmp(argv[at], "--", 2) == 0) {
            if (read_option(argv, argc, &at, options) != 0)
                return -1;
        } else {
            fprintf(stderr, "%s: %s: unexpected; expected an option, as --%s\n",
                    program_invocation_short_name, argv[at], options[0].name);
            return -1;
        }
    }
    return 0;
}

void bench_options_print(const struct bench_option *options)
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
