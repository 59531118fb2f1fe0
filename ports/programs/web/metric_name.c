/* SPDX-License-Identifier: BSD-3-Clause */
/* Prometheus metric naming. */
#include "ports/programs/web/metric_name.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/macros.h"

static const struct {
    const char *unit, *suffix; /* the daemon's unit, and the name suffix to strip */
    const char *base;
    double factor;
} units[] = {
    {"ns", "_ns", "seconds", 1e-9},
    {"permille", "_permille", "ratio", 1e-3},
    {"bytes", "_bytes", "bytes", 1},
    {"", "", "", 1},
};
#define UNITS SL_COUNT_OF(units)

static void strip_suffix(char *name, const char *suffix)
{
    size_t bytes = strlen(name), suffix_bytes = strlen(suffix);
    if (bytes > suffix_bytes && strcmp(name + bytes - suffix_bytes, suffix) == 0)
        name[bytes - suffix_bytes] = '\0';
}

/*
 * Build the Prometheus name without its unit. For a labeled metric, drop a ".count" suffix, or else
 * replace the prefix with the label: classes.tx_bytes becomes starling_class_tx_bytes.
 */
static void format_base_name(char *out, size_t out_bytes, const struct sl_control_metric *m)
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
    char base_name[SL_METRIC_NAME_BYTES - 10];
    size_t i = 0;
    while (i < UNITS - 1 && strcmp(units[i].unit, m->unit) != 0)
        i++;
    format_base_name(base_name, sizeof(base_name), m);
    strip_suffix(base_name, units[i].suffix);
    name.unit = units[i].base;
    name.factor = units[i].factor;
    snprintf(name.family, sizeof(name.family), "%s%s%s", base_name, name.unit[0] != '\0' ? "_" : "",
             name.unit);
    return name;
}
