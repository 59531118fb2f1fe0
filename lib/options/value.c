/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/options/value.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "lib/host/config.h"

const struct sl_unit sl_time_units[] = {
    {"h", 3600000000000ull}, {"m", 60000000000ull}, {"s", SL_SECOND_NS}, {"ms", SL_MILLISECOND_NS},
    {"us", 1000ull},         {"ns", 1ull},          {NULL, 0},
};
const struct sl_unit sl_size_units[] = {
    {"MB", 1000000ull}, {"KB", 1000ull},   {"MiB", 1ull << 20},  {"KiB", 1ull << 10},
    {"", 1ull},         {"B", 1ull},       {"GB", SL_SECOND_NS}, {"GiB", 1ull << 30},
    {"K", 1ull << 10},  {"M", 1ull << 20}, {"G", 1ull << 30},    {NULL, 0},
};

#define RATE(name, factor) \
    {name "/s", factor},   \
    {                      \
        name, factor       \
    }

const struct sl_unit sl_rate_units[] = {
    RATE("MB", 1000000ull),  RATE("KB", 1000ull), RATE("MiB", 1ull << 20),
    RATE("KiB", 1ull << 10), RATE("B", 1ull),     RATE("GB", SL_SECOND_NS),
    RATE("GiB", 1ull << 30), {"", 1ull},          {NULL, 0},
};

bool sl_digits_parse(const char **text, uint64_t *value)
{
    char *end;
    if (!isdigit((unsigned char)**text))
        return false;
    errno = 0;
    *value = strtoull(*text, &end, 10);
    *text = end;
    return errno == 0;
}

/* Parse a decimal number, such as 1.5, as the fraction `*digits` / `*scale`. */
static bool parse_decimal(const char **text, uint64_t *digits, uint64_t *scale)
{
    *scale = 1;
    if (!sl_digits_parse(text, digits))
        return false;
    if (**text != '.')
        return true;
    while (isdigit((unsigned char)*++*text)) {
        if (__builtin_mul_overflow(*scale, 10, scale) ||
            __builtin_mul_overflow(*digits, 10, digits) ||
            __builtin_add_overflow(*digits, **text - '0', digits))
            return false;
    }
    return *scale > 1;
}

bool sl_quantity_parse(const char *text, const struct sl_unit *units, uint64_t *value)
{
    uint64_t scale;
    if (!parse_decimal(&text, value, &scale))
        return false;
    if (*value == 0 && *text == '\0')
        return true;
    while (*text == ' ')
        text++;
    while (units->name != NULL && strcmp(text, units->name) != 0)
        units++;
    /* Reject digits below a byte or nanosecond: "1.500" bytes may be meant as 1500. */
    if (units->name == NULL || scale > units->factor)
        return false;
    if (__builtin_mul_overflow(*value, units->factor, value))
        return false;
    *value /= scale;
    return true;
}

void sl_quantity_format(char *out, size_t out_bytes, uint64_t value, const struct sl_unit *units)
{
    while (value % units->factor != 0)
        units++;
    snprintf(out, out_bytes, "%" PRIu64 "%s", value / units->factor, value != 0 ? units->name : "");
}

/* Parse a bandwidth limit. A rate of 0 means no limit, and only `zero_word` is stored as 0. */
static int parse_rate_limit(const char *zero_word, const char *text, uint32_t *field, char *errbuf,
                            size_t errbuf_size)
{
    uint64_t value = 0;
    if (zero_word != NULL && strcmp(text, zero_word) == 0) {
        *field = 0;
        return 0;
    }
    if (strcmp(text, "none") != 0 && !sl_quantity_parse(text, sl_rate_units, &value))
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "expected bytes per second with a full unit, such as 100KB/s or 1GB/s, "
                         "or 0 for no limit");
    if (value > SL_BANDWIDTH_UNLIMITED)
        return sl_errorf(EINVAL, errbuf, errbuf_size, "must be at most 2GiB/s; use 0 for no limit");
    *field = value != 0 ? (uint32_t)value : SL_BANDWIDTH_UNLIMITED;
    return 0;
}

static int parse_number(struct sl_value_syntax syntax, const char *text, uint32_t *field,
                        char *errbuf, size_t errbuf_size)
{
    const uint64_t max = SL_MIN(syntax.max, UINT32_MAX);
    uint64_t value;
    if (syntax.type == SL_SYNTAX_SIZE) {
        if (!sl_quantity_parse(text, sl_size_units, &value))
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "expected a size, such as 1232, 100KB or 1MiB");
    } else if (!sl_digits_parse(&text, &value) || *text != '\0') {
        return sl_errorf(EINVAL, errbuf, errbuf_size, "expected a non-negative integer");
    }
    if (value < syntax.min || value > max)
        return sl_errorf(EINVAL, errbuf, errbuf_size, "must be between %" PRIu64 " and %" PRIu64,
                         syntax.min, max);
    *field = (uint32_t)value;
    return 0;
}

static bool find_choice(const char *choices, const char *text, uint32_t *field)
{
    for (uint32_t index = 0; *choices != '\0'; index++) {
        const size_t length = strcspn(choices, "|");
        if (length == strlen(text) && memcmp(choices, text, length) == 0) {
            *field = index;
            return true;
        }
        choices += length + (choices[length] == '|');
    }
    return false;
}

static bool find_synonym(const char *choices, const char *text, uint32_t *field)
{
    static const struct {
        const char *choice, *synonyms;
    } table[] = {
        {"yes", "true|on"},  {"no", "false|off"}, {"on", "true|yes"},
        {"off", "false|no"}, {"warning", "warn"},
    };
    uint32_t unused;
    for (size_t i = 0; i < SL_COUNT_OF(table); i++) {
        if (find_choice(table[i].synonyms, text, &unused) &&
            find_choice(choices, table[i].choice, field))
            return true;
    }
    return false;
}

int sl_value_parse(struct sl_value_syntax syntax, const char *text, void *field, char *errbuf,
                   size_t errbuf_size)
{
    switch (syntax.type) {
    case SL_SYNTAX_CHOICE:
        if (find_choice(syntax.choices, text, field) || find_synonym(syntax.choices, text, field))
            return 0;
        return sl_errorf(EINVAL, errbuf, errbuf_size, "expected one of %s", syntax.choices);
    case SL_SYNTAX_DURATION:
        if (sl_quantity_parse(text, sl_time_units, field))
            return 0;
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "expected a number with a unit (ns, us, ms, s, m, h), such as 200ms");
    case SL_SYNTAX_RATE_LIMIT:
        return parse_rate_limit(syntax.choices, text, field, errbuf, errbuf_size);
    default:
        return parse_number(syntax, text, field, errbuf, errbuf_size);
    }
}
