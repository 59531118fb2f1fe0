/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/quantity.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct sl_unit sl_time_units[] = {
    {"h", 3600000000000ull},
    {"m", 60000000000ull},
    {"s", 1000000000ull},
    {"ms", 1000000ull},
    {"us", 1000ull},
    {"ns", 1ull},
    {NULL, 0},
};
const struct sl_unit sl_size_units[] = {
    {"MB", 1000000ull}, {"KB", 1000ull}, {"MiB", 1ull << 20}, {"KiB", 1ull << 10},
    {"", 1ull},         {"B", 1ull},     {NULL, 0},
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

bool sl_quantity_parse(const char *text, const struct sl_unit *units, uint64_t *value)
{
    if (!sl_digits_parse(&text, value))
        return false;
    if (*value == 0 && *text == '\0')
        return true;
    while (*text == ' ')
        text++;
    for (; units->name != NULL; units++) {
        if (strcmp(text, units->name) == 0)
            return !__builtin_mul_overflow(*value, units->factor, value);
    }
    return false;
}

void sl_quantity_format(char *out, size_t out_bytes, uint64_t value, const struct sl_unit *units)
{
    while (value % units->factor != 0)
        units++;
    snprintf(out, out_bytes, "%" PRIu64 "%s", value / units->factor, value != 0 ? units->name : "");
}
