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
#include "lib/base/macros.h"
#include "lib/options/value.h"

#define OPTIONS_MAX 64
#define FIRST_CODE  256 /* getopt_long() returns this plus an option's index */

static void describe_duration(const struct bench_option *option, FILE *out)
{
    char min[32], max[32];
    sl_quantity_format(min, sizeof(min), option->min * SL_MILLISECOND_NS, sl_time_units);
    sl_quantity_format(max, sizeof(max), option->max * SL_MILLISECOND_NS, sl_time_units);
    fprintf(out, "a duration from %s to %s", min, max);
}

static void print_valid_values(const struct bench_option *option, FILE *out)
{
    switch (option->kind) {
    case BENCH_OPTION_FLAG:
        fprintf(out, "no value");
        break;
    case BENCH_OPTION_NUMBER:
        fprintf(out, "a number from %u to %u", option->min, option->max);
        break;
    case BENCH_OPTION_DURATION:
        describe_duration(option, out);
        break;
    case BENCH_OPTION_WORD:
        for (uint32_t i = 0; option->words[i] != NULL; i++)
            fprintf(out, "%s%s", i > 0 ? "|" : "", option->words[i]);
        break;
    case BENCH_OPTION_TEXT:
        fprintf(out, "a string");
        break;
    case BENCH_OPTION_U64:
        fprintf(out, "a whole number");
        break;
    }
}

[[noreturn]] static void exit_invalid_value(const struct bench_option *option, const char *given)
{
    fprintf(stderr, "%s: --%s%s%s: expected ", program_invocation_short_name, option->name,
            given != NULL ? " " : "", given != NULL ? given : "");
    print_valid_values(option, stderr);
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

static bool read_duration(const struct bench_option *option, const char *given)
{
    uint64_t ns;
    if (!sl_quantity_parse(given, sl_time_units, &ns) || ns % SL_MILLISECOND_NS != 0)
        return false;
    *(uint32_t *)option->value = (uint32_t)(ns / SL_MILLISECOND_NS);
    return ns / SL_MILLISECOND_NS >= option->min && ns / SL_MILLISECOND_NS <= option->max;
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
    case BENCH_OPTION_DURATION:
        return read_duration(option, given);
    case BENCH_OPTION_WORD:
        return read_word(option, given);
    case BENCH_OPTION_TEXT:
        *(const char **)option->value = given;
        return *given != '\0';
    }
    return false;
}

[[noreturn]] static void print_help(const struct bench_option *options, const char *usage)
{
    puts(usage);
    for (; options->name != NULL; options++) {
        printf("  --%-16s %s", options->name, options->help);
        if (options->kind == BENCH_OPTION_NUMBER || options->kind == BENCH_OPTION_DURATION ||
            options->kind == BENCH_OPTION_WORD) {
            printf(" (");
            print_valid_values(options, stdout);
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
    int config_code = 0;
    for (int i = 0; options[i].name != NULL; i++) {
        const int has_arg = options[i].kind == BENCH_OPTION_FLAG ? no_argument : required_argument;
        SL_ASSERT(i < OPTIONS_MAX);
        table[i + 1] = (struct option){options[i].name, has_arg, NULL, FIRST_CODE + i};
        if (strcmp(options[i].name, "config") == 0)
            config_code = FIRST_CODE + i;
    }
    const char *letters = config_code != 0 ? ":hc:" : ":h";
    for (int code; (code = getopt_long(argc, argv, letters, table, NULL)) != -1;) {
        if (code == 'c')
            code = config_code;
        if (code == ':' && optopt == 'c')
            optopt = config_code;
        if (code == 'h')
            print_help(options, usage);
        if (code < FIRST_CODE && optopt >= FIRST_CODE) /* a missing or unexpected value */
            exit_invalid_value(&options[optopt - FIRST_CODE], NULL);
        if (code < FIRST_CODE && optopt != 0)
            errx(2, "-%c: no such option; see --help", optopt);
        if (code < FIRST_CODE)
            errx(2, "%s: no such option; see --help", argv[optind - 1]);
        if (!read_value(&options[code - FIRST_CODE], optarg))
            exit_invalid_value(&options[code - FIRST_CODE], optarg);
    }
    if (argc - optind > max_operands)
        errx(2, "unexpected argument '%s'; see --help", argv[optind + max_operands]);
    return optind;
}
