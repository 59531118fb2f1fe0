/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Table of starlingd's configuration options. */
#include <stddef.h>
#include <stdint.h>

#include "dataplane/config/options.h"
#include "lib/options/shared_options.h"

__BEGIN_DECLS

enum sl_option_type {
    SL_OPTION_NUMBER = SL_SYNTAX_NUMBER,
    SL_OPTION_SIZE = SL_SYNTAX_SIZE,
    SL_OPTION_RATE_LIMIT = SL_SYNTAX_RATE_LIMIT,
    SL_OPTION_DURATION = SL_SYNTAX_DURATION,
    SL_OPTION_CHOICE = SL_SYNTAX_CHOICE,
    SL_OPTION_MEMORY, /* uint32_t MiB, written as a size */
    SL_OPTION_STRING, /* min to max bytes, without control characters */
    SL_OPTION_NAME,   /* a string that passes sl_name_check() */
    SL_OPTION_TAGS,   /* comma-separated key=value pairs, stored one per line */
    SL_OPTION_WORD,   /* one of `choices`, stored as a string */
    SL_OPTION_PORT,   /* device specification, stored as struct sl_port_spec */
    SL_OPTION_PREFIX4,
    SL_OPTION_PREFIX6,
    SL_OPTION_GATEWAY4,
    SL_OPTION_GATEWAY6,
    SL_OPTION_ADVERTISE4,
    SL_OPTION_ADVERTISE6,
    SL_OPTION_SEEDS,
    SL_OPTION_CPUS,
    SL_OPTION_MODE, /* uint32_t of permission bits, written in octal */
    SL_OPTION_LIST, /* parsed by the option's `list` callbacks */
};

/* Callbacks for a module-defined list type. */
struct sl_option_list {
    /* Return 0, or -EINVAL with a message in `errbuf`. */
    int (*parse)(const char *text, void *field, char *errbuf, size_t errbuf_size);
    bool (*is_equal)(const void *one, const void *other);
};

struct sl_option {
    const char *section, *key;
    enum sl_option_type type;
    size_t offset; /* offset of its field in struct sl_options */
    uint64_t min, max;
    const char *choices; /* allowed values, separated by '|' */
    /* Default value, or NULL if the profile supplies it or the option is required. */
    const char *fallback;
    /*
     * Value to set in the example file, or NULL to comment the option out. An option with an
     * example but no default is required.
     */
    const char *example;
    const char *help;
    const struct sl_option_list *list;
};

#define SL_OPTION(section, key, type, field, min, max, choices, fallback, example, help) \
    {section,                                                                            \
     key,                                                                                \
     SL_OPTION_##type,                                                                   \
     offsetof(struct sl_options, field),                                                 \
     min,                                                                                \
     max,                                                                                \
     choices,                                                                            \
     fallback,                                                                           \
     example,                                                                            \
     help,                                                                               \
     NULL}
#define SL_OPTION_OF_LIST(section, key, list, field, fallback, example, help)                 \
    {section, key,  SL_OPTION_LIST, offsetof(struct sl_options, field), 0, 0, NULL, fallback, \
     example, help, &list}
/* Expand an entry of a list in shared_options.h. */
#define SL_OPTION_SHARED(section, type, name, field, choices, help) \
    SL_OPTION(section, #name, type, config.field, 0, UINT64_MAX, choices, NULL, NULL, help)

/* Enumerate the core options, followed by those of the modules. */
uint32_t sl_option_count(void);
const struct sl_option *sl_option_by_index(uint32_t row);

/* Return the index of an option, or -1 if it is unknown. */
int sl_option_find(const char *section, const char *key);

/* Format a hint for an unknown section or option, such as "; did you mean 'x'?". */
void sl_option_suggest(const char *section, const char *key, char *out, size_t out_bytes);
/* Like sl_option_suggest(), but for a flag. `section` is NULL if the flag has no section prefix. */
void sl_option_suggest_flag(const char *section, const char *key, char *out, size_t out_bytes);

__END_DECLS
