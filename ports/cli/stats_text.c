/* SPDX-License-Identifier: BSD-3-Clause */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ports/cli/stats.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"

/* Figures that have tables of their own; the last table shows all others. The first CLASS_COLUMNS
 * are the columns of classes. */
#define CLASS_COLUMNS 4
static const char *const in_tables[] = {
    "classes.rx_frames", "classes.rx_bytes",    "classes.tx_frames", "classes.tx_bytes",
    "drops.count",       "workers.cpu",         "workers.lcore",     "workers.polls",
    "workers.busy_ns",   "workers.empty_polls", "workers.asleep_ns"};

/* Histogram buckets are left out of the text, because percentiles are shorter. */
static bool is_bucket(const struct sl_control_metric *m)
{
    return strcmp(m->label, "up_to_ns") == 0;
}

static bool has_table(const char *name)
{
    for (size_t i = 0; i < sizeof(in_tables) / sizeof(in_tables[0]); i++) {
        if (strcmp(in_tables[i], name) == 0)
            return true;
    }
    return false;
}

/* The next figure of this name; NULL: none is left. */
static const struct sl_control_metric *next(const struct sl_stats_read *read, const char *name,
                                            uint32_t *at)
{
    while (*at < read->count) {
        const struct sl_control_metric *metric = &read->metrics[(*at)++];
        if (strcmp(metric->name, name) == 0)
            return metric;
    }
    return NULL;
}

/* A table is left out if there is no memory for it, because the rest is still worth reading. */
static void print_classes(const struct sl_stats_view *v)
{
    static const char *const headings[] = {"CLASS",       "RX FRAMES/S", "RX BYTES/S",
                                           "TX FRAMES/S", "TX BYTES/S",  NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x1e);
    const struct sl_control_metric *class;
    uint32_t at = 0;
    while (table != NULL && (class = next(v->after, in_tables[0], &at)) != NULL) {
        sl_cli_table_add(table, NULL, "%s", class->item);
        for (size_t i = 0; i < CLASS_COLUMNS; i++)
            sl_cli_table_add(table, NULL, "%.1f", sl_stats_rate(v, in_tables[i], class->item));
    }
    if (table != NULL)
        sl_cli_table_print(table);
}

static void print_drops(const struct sl_stats_view *v)
{
    static const char *const headings[] = {"DROPPED", "PER SECOND", "REASON", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x3);
    const struct sl_control_metric *drop;
    uint32_t at = 0, shown = 0;
    while (table != NULL && (drop = next(v->after, "drops.count", &at)) != NULL) {
        if (drop->value == 0)
            continue;
        shown++;
        sl_cli_table_add(table, NULL, "%" PRIu64, drop->value);
        sl_cli_table_add(table, NULL, "%.1f", sl_stats_rate(v, drop->name, drop->item));
        sl_cli_table_add(table, NULL, "%s", drop->help);
    }
    for (int i = 0; table != NULL && shown == 0 && i < 3; i++)
        sl_cli_table_add(table, NULL, "%s", i == 2 ? "none" : "");
    if (table != NULL)
        sl_cli_table_print(table);
}

static void print_workers(const struct sl_stats_view *v)
{
    static const char *const headings[] = {"WORKER", "CPU",      "LCORE", "LOAD %",
                                           "BUSY %", "ASLEEP %", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x3f);
    const struct sl_control_metric *polls;
    uint32_t at = 0;
    while (table != NULL && (polls = next(v->after, "workers.polls", &at)) != NULL) {
        const char *worker = polls->item;
        double load = sl_stats_load(v, worker);
        sl_cli_table_add(table, NULL, "%s", worker);
        sl_cli_table_add(table, NULL, "%" PRIu64, sl_stats_value(v->after, "workers.cpu", worker));
        sl_cli_table_add(table, NULL, "%" PRIu64,
                         sl_stats_value(v->after, "workers.lcore", worker));
        sl_cli_table_add(table, NULL, "%.1f", load < 0 ? 0 : 100 * load);
        sl_cli_table_add(table, NULL, "%.1f", sl_stats_rate(v, "workers.busy_ns", worker) / 1e7);
        sl_cli_table_add(table, NULL, "%.1f", sl_stats_rate(v, "workers.asleep_ns", worker) / 1e7);
    }
    if (table != NULL)
        sl_cli_table_print(table);
}

static void add_value(struct sl_cli_table *table, const struct sl_control_metric *metric)
{
    char text[32];
    if (strcmp(metric->unit, "ns") == 0) {
        sl_text_duration(text, sizeof(text), metric->value);
        sl_cli_table_add(table, NULL, "%s", text);
    } else if (strcmp(metric->unit, "permille") == 0) {
        sl_cli_table_add(table, NULL, "%.1f %%", (double)metric->value / 10);
    } else {
        sl_cli_table_add(table, NULL, "%" PRIu64, metric->value);
    }
}

static void print_figures(const struct sl_stats_view *v)
{
    static const char *const headings[] = {"VALUE", "PER SECOND", "FIGURE", "MEANING", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x3);
    for (uint32_t i = 0; table != NULL && i < v->after->count; i++) {
        const struct sl_control_metric *m = &v->after->metrics[i];
        if (m->value == 0 || has_table(m->name) || is_bucket(m))
            continue;
        add_value(table, m);
        if (m->is_gauge)
            sl_cli_table_add(table, NULL, "%s", "");
        else
            sl_cli_table_add(table, NULL, "%.1f", sl_stats_rate(v, m->name, m->item));
        sl_cli_table_add(table, NULL, "%s%s%s", m->name, m->item[0] != '\0' ? " " : "", m->item);
        sl_cli_table_add(table, NULL, "%s", m->help);
    }
    if (table != NULL)
        sl_cli_table_print(table);
}

static void print_share(double share)
{
    if (share < 0)
        printf("-");
    else
        printf("%.3f %%", 100 * share);
}

void sl_stats_print(const struct sl_stats_view *v)
{
    char ages[SL_STATS_LINE_BYTES];
    printf("Rates over %.1f s; counts since the node's start. --json also has the figures that are "
           "0.\n\n",
           v->seconds);
    print_classes(v);
    putchar('\n');
    print_drops(v);
    putchar('\n');
    print_workers(v);
    putchar('\n');
    print_figures(v);
    if (sl_stats_ages_text(ages, v->after))
        printf("\nAge of values: %s.", ages);
    if (sl_stats_spread_text(ages, v->after))
        printf("\nSpread of values: %s.", ages);
    printf("\nUnequal view: ");
    print_share(sl_stats_unequal(v->before, v->after));
    printf(" of settled frames; since start ");
    print_share(sl_stats_unequal(NULL, v->after));
    putchar('\n');
}
