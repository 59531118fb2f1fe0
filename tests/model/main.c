/* SPDX-License-Identifier: BSD-3-Clause */
/* The command line of the table model. The exit status is 1 for a violation, and 2 for an error. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/model/search.h"

#define USAGE "table-model CANDIDATES KEYS WRITES TICKS BACKLOG [walks=N] [FLAG...] [VARIANT]"

struct options options;

static const char *const flag_names[FLAG_COUNT] = {
    [DELAY] = "delay", [SKEW] = "skew",   [QUOTA] = "quota",   [FORGET] = "forget",
    [AUDIT] = "audit", [EVICT] = "evict", [STRICT] = "strict",
};

static const char *const variant_names[VARIANT_COUNT] = {
    [UNBROKEN] = "unbroken",
    [NO_TICK] = "no_tick",
    [HISTORY_CLOCK] = "history_clock",
    [NO_WAIT] = "no_wait",
    [WHOLE_HISTORY] = "whole_history",
    [LOOSE_REPLAY] = "loose_replay",
    [EARLY_RANGE] = "early_range",
    [EARLY_ERASE] = "early_erase",
    [AHEAD] = "ahead",
    [NO_MARK] = "no_mark",
    [EARLY_POSITION] = "early_position",
    [NO_ORIGIN] = "no_origin",
    [NO_SKIP] = "no_skip",
    [NEW_VERSION] = "new_version",
    [ACCEPT_COVERED] = "accept_covered",
    [SYMMETRIC] = "symmetric",
    [END_HISTORY] = "end_history",
    [EARLY_HISTORY] = "early_history",
    [POSITION_FIRST] = "position_first",
    [DROP_OLDEST] = "drop_oldest",
    [NO_NOTE] = "no_note",
    [KEEP_HISTORY] = "keep_history",
    [KEEP_RUN] = "keep_run",
    [KEEP_SENDING] = "keep_sending",
};

static unsigned parse_number(const char *name, const char *text, unsigned min, unsigned max)
{
    char *end;
    const unsigned long number = strtoul(text, &end, 10);
    if (end == text || *end != '\0' || number < min || number > max)
        errx(2, "invalid %s '%s': expected %u to %u", name, text, min, max);
    return (unsigned)number;
}

static void parse_name(const char *name)
{
    for (enum flag flag = 0; flag < FLAG_COUNT; flag++) {
        if (strcmp(name, flag_names[flag]) == 0) {
            options.flags[flag] = true;
            return;
        }
    }
    for (enum variant variant = 0; variant < VARIANT_COUNT; variant++) {
        if (strcmp(name, variant_names[variant]) == 0) {
            options.variant = variant;
            return;
        }
    }
    errx(2, "unknown option '%s': expected a flag or a variant of model.h, in lowercase", name);
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "--variants") == 0) {
        for (enum variant variant = UNBROKEN + 1; variant < VARIANT_COUNT; variant++)
            puts(variant_names[variant]);
        return 0;
    }
    if (argc < 6)
        errx(2, "too few arguments: expected " USAGE);
    unsigned walk_count = 0;
    for (int i = 6; i < argc; i++) {
        if (strncmp(argv[i], "walks=", strlen("walks=")) == 0)
            walk_count = parse_number("walks", argv[i] + strlen("walks="), 1, INT32_MAX);
        else
            parse_name(argv[i]);
    }
    const unsigned max_candidates = walk_count != 0 ? CANDIDATES_MAX : SEARCHED_CANDIDATES_MAX;
    options.candidates = (uint8_t)parse_number("CANDIDATES", argv[1], 2, max_candidates);
    options.keys = (uint8_t)parse_number("KEYS", argv[2], 1, KEYS_MAX);
    options.writes = (uint8_t)parse_number("WRITES", argv[3], 1, WRITES_MAX);
    options.ticks = (uint8_t)parse_number("TICKS", argv[4], 0, TICKS_MAX);
    options.backlog = (uint8_t)parse_number("BACKLOG", argv[5], 0, BACKLOG_MAX);
    return (walk_count != 0 ? search_walks(walk_count) : search_all()) != HOLDS;
}
