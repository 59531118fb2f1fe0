/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The keys that starlingd knows. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "dataplane/config/options.h"
#include "lib/options/value.h"

__BEGIN_DECLS

enum sl_option_type {
    SL_OPTION_NUMBER = SL_SYNTAX_NUMBER,
    SL_OPTION_SIZE = SL_SYNTAX_SIZE,
    SL_OPTION_RATE = SL_SYNTAX_RATE,
    SL_OPTION_RATE_LIMIT = SL_SYNTAX_RATE_LIMIT,
    SL_OPTION_DURATION = SL_SYNTAX_DURATION,
    SL_OPTION_CHOICE = SL_SYNTAX_CHOICE,
    SL_OPTION_MEMORY, /* uint32_t MiB, written as a size */
    SL_OPTION_STRING, /* least..most bytes of UTF-8, without control characters */
    SL_OPTION_TAGS,   /* key=value, ...: kept as key=value lines */
    SL_OPTION_WORD,   /* one of `choices`; the field is the word itself */
    SL_OPTION_PORT,   /* struct sl_port_spec */
    SL_OPTION_PREFIX4,
    SL_OPTION_PREFIX6,
    SL_OPTION_GATEWAY4,
    SL_OPTION_GATEWAY6,
    SL_OPTION_ADVERTISE4,
    SL_OPTION_ADVERTISE6,
    SL_OPTION_SEEDS,
    SL_OPTION_CPUS,
    SL_OPTION_MODE, /* uint32_t of permission bits, written in octal */
    SL_OPTION_LIST, /* read by the row's `list` */
};

/* A kind of list that a module defines. */
struct sl_option_list {
    /* 0, or -EINVAL and in `errbuf` what is wrong. */
    int (*parse)(const char *text, void *field, char *errbuf, size_t why_bytes);
    bool (*is_equal)(const void *one, const void *other);
};

struct sl_option {
    const char *section, *key;
    enum sl_option_type type;
    size_t offset; /* offset of its field in struct sl_options */
    uint64_t least, most;
    const char *choices;  /* "one|two" */
    const char *fallback; /* default as text; NULL: the profile's value, or required */
    const char *example;  /* set in the example file, to this; NULL: shown as a comment. Without a
                             fallback, such a key is required. */
    const char *help;
    const struct sl_option_list *list;
};

#define SL_OPTION(section, key, type, field, least, most, choices, fallback, example, help)       \
    {                                                                                             \
        section, key, SL_OPTION_##type, offsetof(struct sl_options, field), least, most, choices, \
            fallback, example, help, NULL                                                         \
    }
#define SL_OPTION_OF_LIST(section, key, list, field, fallback, example, help)                   \
    {                                                                                           \
        section, key, SL_OPTION_LIST, offsetof(struct sl_options, field), 0, 0, NULL, fallback, \
            example, help, &list                                                                \
    }

/* The keys of the core, and then those of the modules. */
uint32_t sl_option_count(void);
const struct sl_option *sl_option_at(uint32_t row);

/* The row's index, or -1. */
int sl_option_find(const char *section, const char *key);

/* Writes what follows an unknown section or key: "; did you mean 'x'?" or where to look. */
void sl_option_suggest(const char *section, const char *key, char *out, size_t out_bytes);
/* Writes what follows an unknown flag, like sl_option_suggest(). section: NULL if the flag names
 * none. */
void sl_option_suggest_flag(const char *section, const char *key, char *out, size_t out_bytes);

__END_DECLS
