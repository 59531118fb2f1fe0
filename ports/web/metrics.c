/* SPDX-License-Identifier: BSD-3-Clause */
/* The node's figures as Prometheus reads them: OpenMetrics 1.0, and the older text format 0.0.4. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/api/macros.h"
#include "ports/cli/stats.h"
#include "ports/os/log_event.h"
#include "ports/web/metric_name.h"
#include "ports/web/resource.h"

/* ---- the format ---- */

struct output {
    bool is_openmetrics;
    char family[SL_METRIC_NAME_BYTES]; /* the family whose head was written last */
};

static void put_text(const char *text, const char *escaped)
{
    for (; *text != '\0'; text++) {
        if (*text == '\n')
            fputs("\\n", stdout);
        else if (strchr(escaped, *text) != NULL)
            printf("\\%c", *text);
        else
            putchar(*text);
    }
}

/* In the older format, a counter's family has its samples' name. */
static void put_head(struct output *out, const char *family, const char *type, const char *unit,
                     const char *help)
{
    bool is_longer = !out->is_openmetrics && strcmp(type, "counter") == 0;
    const char *end = is_longer ? "_total" : "";
    if (strcmp(out->family, family) == 0)
        return;
    snprintf(out->family, sizeof(out->family), "%s", family);
    printf("# TYPE %s%s %s\n", family, end, type);
    if (out->is_openmetrics && unit[0] != '\0')
        printf("# UNIT %s %s\n", family, unit);
    printf("# HELP %s%s ", family, end);
    put_text(help, out->is_openmetrics ? "\\\"" : "\\");
    putchar('\n');
}

static void put_label(const char *before, const char *label, const char *value)
{
    printf("%s%s=\"", before, label);
    put_text(value, "\\\"");
    putchar('"');
}

/* ---- figures ---- */

static void put_value(uint64_t value, double factor)
{
    if (factor < 1)
        printf(" %.15g\n", (double)value * factor);
    else
        printf(" %" PRIu64 "\n", value);
}

/* Each item of a ".count" figure has its own help text, so the family gets a generic one. */
static void put_figure_head(struct output *out, const struct sl_control_metric *m,
                            const struct sl_metric_name *name)
{
    char help[sizeof(m->name) + sizeof(m->help)];
    const char *dot = strchr(m->name, '.');
    snprintf(help, sizeof(help), "%s", m->help);
    if (m->label[0] != '\0' && dot != NULL && strcmp(dot, ".count") == 0)
        snprintf(help, sizeof(help), "%.*s, by %s", (int)(dot - m->name), m->name, m->label);
    put_head(out, name->family, m->is_gauge ? "gauge" : "counter", name->unit, help);
}

static void put_figure(struct output *out, const struct sl_control_metric *m)
{
    struct sl_metric_name name = sl_metric_name(m);
    put_figure_head(out, m, &name);
    printf("%s%s", name.family, m->is_gauge ? "" : "_total");
    if (m->label[0] != '\0') {
        put_label("{", m->label, m->item);
        putchar('}');
    }
    put_value(m->value, name.factor);
}

/* Writes all figures with one name. Prometheus needs them together, but the node groups by item. */
static void put_family(struct output *out, const struct sl_stats_read *stats, uint32_t first)
{
    for (uint32_t i = first; i < stats->count; i++) {
        if (strcmp(stats->metrics[i].name, stats->metrics[first].name) == 0)
            put_figure(out, &stats->metrics[i]);
    }
}

/* ---- histograms ---- */

/* The node reports a histogram as "probe_rtt_buckets.count", and derived figures such as
 * "probe_rtt_ns.p50". Only count and sum of the derived figures are used here. */
#define OF_BUCKETS "_buckets.count"
#define OF_TIMES   "_ns."

static void put_histogram(struct output *out, const struct sl_stats_read *stats, uint32_t first)
{
    char family[SL_METRIC_NAME_BYTES], total[sizeof(stats->metrics[0].name)];
    const struct sl_control_metric *m = &stats->metrics[first];
    int bytes = (int)(strstr(m->name, OF_BUCKETS) - m->name);
    uint64_t count = 0;
    snprintf(family, sizeof(family), "starling_%.*s_seconds", bytes, m->name);
    put_head(out, family, "histogram", "seconds", m->help);
    for (uint32_t i = first; i < stats->count; i++) {
        if (strcmp(stats->metrics[i].name, m->name) != 0)
            continue;
        count = stats->metrics[i].value;
        printf("%s_bucket{le=\"%g\"} %" PRIu64 "\n", family,
               strtod(stats->metrics[i].item, NULL) / 1e9, count);
    }
    snprintf(total, sizeof(total), "%.*s" OF_TIMES "count", bytes, m->name);
    /* The buckets and the total are read at different moments, so the greater count is used. */
    if (sl_stats_value(stats, total, "") > count)
        count = sl_stats_value(stats, total, "");
    snprintf(total, sizeof(total), "%.*s" OF_TIMES "sum", bytes, m->name);
    printf("%s_bucket{le=\"+Inf\"} %" PRIu64 "\n%s_count %" PRIu64 "\n%s_sum", family, count,
           family, count, family);
    put_value(sl_stats_value(stats, total, ""), 1e-9);
}

static bool is_first(const struct sl_stats_read *stats, uint32_t at)
{
    uint32_t i = 0;
    while (strcmp(stats->metrics[i].name, stats->metrics[at].name) != 0)
        i++;
    return i == at;
}

/* "planes.b_down" becomes starling_plane_down{plane="b"}, because Prometheus reads a "b" in a name
 * as bytes. The help of plane a then stands for both. */
static void label_plane(struct sl_control_metric *m)
{
    char plane[2], rest[16];
    if (sscanf(m->name, "planes.%1[ab]_%15s", plane, rest) != 2)
        return;
    snprintf(m->name, sizeof(m->name), "planes.%s", rest);
    strcpy(m->label, "plane");
    strcpy(m->item, plane);
    char *named = strstr(m->help, "plane a");
    if (named != NULL)
        memcpy(named, "a plane", strlen("a plane"));
}

/* The node reports these states as numbers. Prometheus gets one series per state instead. */
static const struct state_set {
    const char *metric, *label, *help;
    const char *states[6]; /* indexed by the metric's value, and terminated by NULL */
} state_sets[] = {
    {"phase",
     "phase",
     "1 for this node's current phase, and 0 for the others",
     {"standalone", "joining", "member", "leaving", "left"}},
    {"policy.freshness",
     "state",
     "1 for the policy's current freshness, and 0 for the others",
     {"fresh", "degraded", "stale"}},
};

static const struct state_set *find_state_set(const char *metric)
{
    for (size_t i = 0; i < SL_COUNT_OF(state_sets); i++) {
        if (strcmp(state_sets[i].metric, metric) == 0)
            return &state_sets[i];
    }
    return NULL;
}

static void put_state_set(struct output *out, const struct state_set *set,
                          const struct sl_control_metric *m)
{
    const struct sl_metric_name name = sl_metric_name(m);
    put_head(out, name.family, "gauge", "", set->help);
    for (uint32_t i = 0; set->states[i] != NULL; i++)
        printf("%s{%s=\"%s\"} %d\n", name.family, set->label, set->states[i], m->value == i);
}

/* The ID is formatted as in `starling keyring`. */
static void put_primary_key(struct output *out, uint64_t id)
{
    put_head(out, out->is_openmetrics ? "starling_primary_key" : "starling_primary_key_info",
             out->is_openmetrics ? "info" : "gauge", "",
             "ID of the key that encrypts outgoing packets, or 0000 if encryption is off");
    printf("starling_primary_key_info{id=\"%04" PRIx64 "\"} 1\n", id);
}

static void put_figures(struct output *out, struct sl_stats_read *stats)
{
    for (uint32_t i = 0; i < stats->count; i++)
        label_plane(&stats->metrics[i]);
    for (uint32_t i = 0; i < stats->count; i++) {
        if (!is_first(stats, i) || strstr(stats->metrics[i].name, OF_TIMES) != NULL)
            continue;
        const struct state_set *set = find_state_set(stats->metrics[i].name);
        if (set != NULL)
            put_state_set(out, set, &stats->metrics[i]);
        else if (strcmp(stats->metrics[i].name, "keys.primary_id") == 0)
            put_primary_key(out, stats->metrics[i].value);
        else if (strstr(stats->metrics[i].name, OF_BUCKETS) != NULL)
            put_histogram(out, stats, i);
        else
            put_family(out, stats, i);
    }
}

/* ---- the node ---- */

static void put_gauge(struct output *out, const char *family, const char *unit, const char *help,
                      uint64_t value)
{
    put_head(out, family, "gauge", unit, help);
    printf("%s %" PRIu64 "\n", family, value);
}

static void put_members(struct output *out, const struct sl_node_info *info)
{
    for (uint32_t i = 0; i < SL_STATUS_COUNT; i++) {
        put_head(out, "starling_members", "gauge", "",
                 "known members by status; alive and suspect members receive traffic");
        put_label("starling_members{", "status", sl_member_status_name(i));
        printf("} %" PRIu32 "\n", info->members_by_status[i]);
    }
    put_gauge(out, "starling_members_limit", "", "capacity of the member table", info->max_members);
}

static uint32_t count_alarms(const struct sl_node_info *info, const char *kind)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < info->alarm_count; i++)
        count += strcmp(info->alarms[i].kind, kind) == 0;
    return count;
}

static void put_alarm(struct output *out, const char *kind, uint32_t count)
{
    put_head(out, "starling_alarms", "gauge", "",
             "active alarms by kind; run `starling info` for details");
    put_label("starling_alarms{", "kind", kind);
    printf("} %" PRIu32 "\n", count);
}

/* Writes all kinds, even those with a count of zero. Unknown kinds of a newer node count as
 * "other". */
static void put_alarms(struct output *out, const struct sl_node_info *info)
{
    static const char mark[] = "alarm-";
    static const char *const events[] = {
#define TEXT(name, number, text) text,
        SL_LOG_EVENTS(TEXT)
#undef TEXT
    };
    uint32_t others = info->alarm_count;
    for (size_t i = 0; i < SL_COUNT_OF(events); i++) {
        if (strncmp(events[i], mark, strlen(mark)) != 0)
            continue;
        uint32_t count = count_alarms(info, events[i] + strlen(mark));
        put_alarm(out, events[i] + strlen(mark), count);
        others -= count;
    }
    put_alarm(out, "other", others);
}

static void put_node(struct output *out, const struct sl_node_info *info)
{
    if (out->is_openmetrics)
        put_head(out, "starling_node", "info", "", "identity and version of this node");
    else
        put_head(out, "starling_node_info", "gauge", "", "identity and version of this node");
    put_label("starling_node_info{", "cluster", info->cluster);
    put_label(",", "name", info->self.name);
    put_label(",", "zone", info->self.zone);
    put_label(",", "profile", info->profile);
    put_label(",", "version", info->version);
    puts("} 1");
    put_gauge(out, "starling_uptime_seconds", "seconds", "time since this node started",
              info->uptime_ns / SL_SECOND_NS);
    put_alarms(out, info);
    put_members(out, info);
}

static void put_owners(struct output *out, const json_t *owners)
{
    for (size_t i = 0; i < json_array_size(owners); i++) {
        const json_t *group = json_array_get(owners, i);
        put_head(out, "starling_vip_owned", "gauge", "",
                 "1 if this node owns the VIP group; the sum over all nodes should be 1");
        put_label("starling_vip_owned{", "group", sl_json_text(group, "group"));
        printf("} %d\n", sl_json_flag(group, "active"));
    }
}

/* ---- the command ---- */

static int run(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_stats_read stats; /* larger than a stack should hold */
    struct sl_node_info info;
    json_auto_t *owners = NULL;
    struct output out = {.is_openmetrics = argc > 1 && strcmp(argv[1], "openmetrics") == 0};
    int code = sl_cli_ask_info(cli, &info);
    if (code == SL_CLI_OK)
        code = sl_stats_fetch(cli, &stats);
    if (code == SL_CLI_OK && sl_stats_value(&stats, "vip.groups", "") > 0)
        code = sl_cli_try(cli, "vip", NULL, &owners);
    if (code != SL_CLI_OK)
        return code;
    put_node(&out, &info);
    put_owners(&out, owners);
    put_figures(&out, &stats);
    if (out.is_openmetrics)
        puts("# EOF");
    return SL_CLI_OK;
}

const struct sl_cli_command sl_http_metrics = {.name = "metrics", .run = run};
