/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/command_line.h"

#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"

#define OPTIONS_MAX 64
#define FIRST_CODE  256 /* getopt_long() returns this plus an option's index */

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
    case BENCH_OPTION_U64:
        fprintf(out, "a whole number");
        break;
    }
}

static _Noreturn void refuse(const struct bench_option *option, const char *given)
{
    fprintf(stderr, "%s: --%s%s%s: expected ", program_invocation_short_name, option->name,
            given != NULL ? " " : "", given != NULL ? given : "");
    describe(option, stderr);
    fputc('\n', stderr);
    exit(2);
}

static bool read_number(const struct bench_option *option, const char *given)
{
    char *end;
    errno = 0;
    const uint64_t value = strtoull(given, &end, 10);
    if (!isdigit((unsigned char)*given) || *end != '\0' || errno != 0)
        return false;
    if (option->kind == BENCH_OPTION_U64) {
        *(struct bench_u64 *)option->value = (struct bench_u64){value, true};
        return true;
    }
    *(uint32_t *)option->value = (uint32_t)value;
    return value >= option->min && value <= option->max;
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
        *(bool *)option->value = true;
        return true;
    case BENCH_OPTION_NUMBER:
    case BENCH_OPTION_U64:
        return read_number(option, given);
    case BENCH_OPTION_WORD:
        return read_word(option, given);
    case BENCH_OPTION_TEXT:
        *(const char **)option->value = given;
        return *given != '\0';
    }
    return false;
}

static _Noreturn void print_help(const struct bench_option *options, const char *usage)
{
    puts(usage);
    for (; options->name != NULL; options++) {
        printf("  --%-16s %s", options->name, options->help);
        if (options->kind == BENCH_OPTION_NUMBER || options->kind == BENCH_OPTION_WORD) {
            printf(" (");
            describe(options, stdout);
            putchar(')');
        }
        putchar('\n');
    }
    exit(0);
}

int bench_options_read(int argc, char **argv, const struct bench_option *options, const char *usage,
                       int max_operands)
{
    struct option table[OPTIONS_MAX + 2] = {{"help", no_argument, NULL, 'h'}};
    for (int i = 0; options[i].name != NULL; i++) {
        const int has_arg = options[i].kind == BENCH_OPTION_FLAG ? no_argument : required_argument;
        SL_ASSERT(i < OPTIONS_MAX);
        table[i + 1] = (struct option){options[i].name, has_arg, NULL, FIRST_CODE + i};
    }
    for (int code; (code = getopt_long(argc, argv, ":h", table, NULL)) != -1;) {
        if (code == 'h')
            print_help(options, usage);
        if (code < FIRST_CODE && optopt >= FIRST_CODE) /* a missing or unexpected value */
            refuse(&options[optopt - FIRST_CODE], NULL);
        if (code < FIRST_CODE && optopt != 0)
            errx(2, "-%c: no such option; see --help", optopt);
        if (code < FIRST_CODE)
            errx(2, "%s: no such option; see --help", argv[optind - 1]);
        if (!read_value(&options[code - FIRST_CODE], optarg))
            refuse(&options[code - FIRST_CODE], optarg);
    }
    if (argc - optind > max_operands)
        errx(2, "unexpected argument '%s'; see --help", argv[optind + max_operands]);
    return optind;
}
