/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/metric_name.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/macros.h"

static const struct {
    const char *unit, *suffix; /* the node's unit, and the suffix of the figure's name */
    const char *base;
    double factor;
} units[] = {
    {"ns", "_ns", "seconds", 1e-9},
    {"permille", "_permille", "ratio", 1e-3},
    {"bytes", "_bytes", "bytes", 1},
    {"", "", "", 1},
};
#define UNITS SL_COUNT_OF(units)

static void cut_suffix(char *name, const char *suffix)
{
    size_t bytes = strlen(name), cut = strlen(suffix);
    if (bytes > cut && strcmp(name + bytes - cut, suffix) == 0)
        name[bytes - cut] = '\0';
}

/* A figure with items is named after its label instead of its group. */
static void put_words(char *out, size_t out_bytes, const struct sl_control_metric *m)
{
    const char *dot = strchr(m->name, '.');
    if (dot != NULL && m->label[0] != '\0' && strcmp(dot, ".count") == 0)
        snprintf(out, out_bytes, "starling_%.*s", (int)(dot - m->name), m->name);
    else if (dot != NULL && m->label[0] != '\0')
        snprintf(out, out_bytes, "starling_%s_%s", m->label, dot + 1);
    else
        snprintf(out, out_bytes, "starling_%s", m->name);
    for (char *c = out; *c != '\0'; c++) {
        if (!isalnum((unsigned char)*c))
            *c = '_';
    }
}

struct sl_metric_name sl_metric_name(const struct sl_control_metric *m)
{
    struct sl_metric_name name;
    char words[SL_METRIC_NAME_BYTES - 10];
    size_t i = 0;
    while (i < UNITS - 1 && strcmp(units[i].unit, m->unit) != 0)
        i++;
    put_words(words, sizeof(words), m);
    cut_suffix(words, units[i].suffix);
    name.unit = units[i].base;
    name.factor = units[i].factor;
    snprintf(name.family, sizeof(name.family), "%s%s%s", words, name.unit[0] != '\0' ? "_" : "",
             name.unit);
    return name;
}
