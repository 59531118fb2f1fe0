/* SPDX-License-Identifier: BSD-3-Clause */
/* The /metrics endpoint, in OpenMetrics 1.0 or Prometheus text format 0.0.4. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "ports/os/log_event.h"
#include "ports/programs/cli/commands/stats.h"
#include "ports/programs/web/metric_name.h"
#include "ports/programs/web/resource.h"

/* ---- Exposition format ---- */

struct output {
    bool is_openmetrics;
    char family[SL_METRIC_NAME_BYTES]; /* family of the last header written */
};

static void print_escaped(const char *text, const char *escaped)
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

/*
 * Print TYPE, UNIT, and HELP once per family. In format 0.0.4, counter families include "_total".
 */
static void print_family_header(struct output *out, const char *family, const char *type,
                                const char *unit, const char *help)
{
    bool needs_suffix = !out->is_openmetrics && strcmp(type, "counter") == 0;
    const char *end = needs_suffix ? "_total" : "";
    if (strcmp(out->family, family) == 0)
        return;
    snprintf(out->family, sizeof(out->family), "%s", family);
    printf("# TYPE %s%s %s\n", family, end, type);
    if (out->is_openmetrics && unit[0] != '\0')
        printf("# UNIT %s %s\n", family, unit);
    printf("# HELP %s%s ", family, end);
    print_escaped(help, out->is_openmetrics ? "\\\"" : "\\");
    putchar('\n');
}

static void print_label(const char *before, const char *label, const char *value)
{
    printf("%s%s=\"", before, label);
    print_escaped(value, "\\\"");
    putchar('"');
}

/* ---- Counters and gauges ---- */

static void print_value(uint64_t value, double factor)
{
    if (factor < 1)
        printf(" %.15g\n", (double)value * factor);
    else
        printf(" %" PRIu64 "\n", value);
}

/*
 * Print a metric family's header. A labeled ".count" metric gets a generic help text, because each
 * of its series has a different one.
 */
static void print_metric_header(struct output *out, const struct sl_control_metric *m,
                                const struct sl_metric_name *name)
{
    char help[sizeof(m->name) + sizeof(m->help)];
    const char *dot = strchr(m->name, '.');
    snprintf(help, sizeof(help), "%s", m->help);
    if (m->label[0] != '\0' && dot != NULL && strcmp(dot, ".count") == 0)
        snprintf(help, sizeof(help), "%.*s, by %s", (int)(dot - m->name), m->name, m->label);
    print_family_header(out, name->family, m->is_gauge ? "gauge" : "counter", name->unit, help);
}

static void print_metric(struct output *out, const struct sl_control_metric *m)
{
    struct sl_metric_name name = sl_metric_name(m);
    print_metric_header(out, m, &name);
    printf("%s%s", name.family, m->is_gauge ? "" : "_total");
    if (m->label[0] != '\0') {
        print_label("{", m->label, m->item);
        putchar('}');
    }
    print_value(m->value, name.factor);
}

/* Print all series of a metric. Prometheus needs them adjacent, but the daemon groups by label. */
static void print_family(struct output *out, const struct sl_stats_snapshot *stats, uint32_t first)
{
    for (uint32_t i = first; i < stats->count; i++) {
        if (strcmp(stats->metrics[i].name, stats->metrics[first].name) == 0)
            print_metric(out, &stats->metrics[i]);
    }
}

/* ---- Histograms ---- */

/*
 * The daemon reports a histogram as buckets ("probe_rtt_buckets.count") and as a summary
 * ("probe_rtt_ns.p50"). Only the count and sum of the summary are exported.
 */
#define BUCKETS_SUFFIX "_buckets.count"
#define SUMMARY_INFIX  "_ns."

static void print_histogram(struct output *out, const struct sl_stats_snapshot *stats,
                            uint32_t first)
{
    char family[SL_METRIC_NAME_BYTES], total[sizeof(stats->metrics[0].name)];
    const struct sl_control_metric *m = &stats->metrics[first];
    int bytes = (int)(strstr(m->name, BUCKETS_SUFFIX) - m->name);
    uint64_t count = 0;
    snprintf(family, sizeof(family), "starling_%.*s_seconds", bytes, m->name);
    print_family_header(out, family, "histogram", "seconds", m->help);
    for (uint32_t i = first; i < stats->count; i++) {
        if (strcmp(stats->metrics[i].name, m->name) != 0)
            continue;
        count = stats->metrics[i].value;
        printf("%s_bucket{le=\"%g\"} %" PRIu64 "\n", family,
               strtod(stats->metrics[i].item, NULL) / 1e9, count);
    }
    snprintf(total, sizeof(total), "%.*s" SUMMARY_INFIX "count", bytes, m->name);
    /* The buckets and the total are read at different moments, so the greater count is used. */
    count = SL_MAX(count, sl_stats_get_value(stats, total, ""));
    snprintf(total, sizeof(total), "%.*s" SUMMARY_INFIX "sum", bytes, m->name);
    printf("%s_bucket{le=\"+Inf\"} %" PRIu64 "\n%s_count %" PRIu64 "\n%s_sum", family, count,
           family, count, family);
    print_value(sl_stats_get_value(stats, total, ""), 1e-9);
}

static bool is_first_in_family(const struct sl_stats_snapshot *stats, uint32_t at)
{
    uint32_t i = 0;
    while (strcmp(stats->metrics[i].name, stats->metrics[at].name) != 0)
        i++;
    return i == at;
}

/*
 * Convert "planes.b_down" to starling_plane_down{plane="b"}, because Prometheus treats "b" in a
 * name as an abbreviation of bytes. The help text of plane a is reworded to cover both planes.
 */
static void move_plane_to_label(struct sl_control_metric *m)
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
     "1 for this node's current phase, and 0 for all other phases",
     {"standalone", "joining", "member", "leaving", "left"}},
    {"policy.freshness",
     "state",
     "1 for the current freshness state of the policy records, and 0 for all other states",
     {"fresh", "degraded", "stale", "none"}},
};

static const struct state_set *find_state_set(const char *metric)
{
    for (size_t i = 0; i < SL_COUNT_OF(state_sets); i++) {
        if (strcmp(state_sets[i].metric, metric) == 0)
            return &state_sets[i];
    }
    return NULL;
}

static void print_state_set(struct output *out, const struct state_set *set,
                            const struct sl_control_metric *m)
{
    const struct sl_metric_name name = sl_metric_name(m);
    print_family_header(out, name.family, "gauge", "", set->help);
    for (uint32_t i = 0; set->states[i] != NULL; i++)
        printf("%s{%s=\"%s\"} %d\n", name.family, set->label, set->states[i], m->value == i);
}

/* Export the ID of the cluster key used for sending, in hexadecimal as in `starling keyring`. */
static void print_primary_key(struct output *out, uint64_t id)
{
    print_family_header(
        out, out->is_openmetrics ? "starling_primary_key" : "starling_primary_key_info",
        out->is_openmetrics ? "info" : "gauge", "",
        "ID of the key that encrypts outgoing packets, or 0000 if encryption is off");
    printf("starling_primary_key_info{id=\"%04" PRIx64 "\"} 1\n", id);
}

static void print_metrics(struct output *out, struct sl_stats_snapshot *stats)
{
    for (uint32_t i = 0; i < stats->count; i++)
        move_plane_to_label(&stats->metrics[i]);
    for (uint32_t i = 0; i < stats->count; i++) {
        if (!is_first_in_family(stats, i) || strstr(stats->metrics[i].name, SUMMARY_INFIX) != NULL)
            continue;
        const struct state_set *set = find_state_set(stats->metrics[i].name);
        if (set != NULL)
            print_state_set(out, set, &stats->metrics[i]);
        else if (strcmp(stats->metrics[i].name, "keys.primary_id") == 0)
            print_primary_key(out, stats->metrics[i].value);
        else if (strstr(stats->metrics[i].name, BUCKETS_SUFFIX) != NULL)
            print_histogram(out, stats, i);
        else
            print_family(out, stats, i);
    }
}

/* ---- Unused modules ---- */

static bool has_prefix(const struct sl_control_metric *m, const char *prefix)
{
    return strncmp(m->name, prefix, strlen(prefix)) == 0;
}

/* Remove the metrics whose names start with `prefix`, if all of them are zero. */
static void omit_if_all_zero(struct sl_stats_snapshot *stats, const char *prefix)
{
    for (uint32_t i = 0; i < stats->count; i++) {
        if (has_prefix(&stats->metrics[i], prefix) && stats->metrics[i].value != 0)
            return;
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < stats->count; i++) {
        if (!has_prefix(&stats->metrics[i], prefix))
            stats->metrics[kept++] = stats->metrics[i];
    }
    stats->count = kept;
}

/*
 * Only zeros are omitted, so this cannot hide a fault from an alert. Most modules have a nonzero
 * count while they are in use, but healthy planes and a fresh, empty policy do not.
 */
static int omit_unused_modules(struct sl_cli *cli, const struct sl_node_info *info,
                               struct sl_stats_snapshot *stats)
{
    omit_if_all_zero(stats, "bfd.");
    omit_if_all_zero(stats, "checks.");
    omit_if_all_zero(stats, "neighbors.");
    omit_if_all_zero(stats, "group.");
    if (info->second_port[0] == '\0')
        omit_if_all_zero(stats, "planes.");
    const int code = sl_cli_try_request(cli, "authority", NULL, NULL);
    if (cli->client.refusal != 0)
        omit_if_all_zero(stats, "policy.");
    return code;
}

/* ---- Node information ---- */

static void print_gauge(struct output *out, const char *family, const char *unit, const char *help,
                        uint64_t value)
{
    print_family_header(out, family, "gauge", unit, help);
    printf("%s %" PRIu64 "\n", family, value);
}

static void print_member_counts(struct output *out, const struct sl_node_info *info)
{
    for (uint32_t i = 0; i < SL_STATUS_COUNT; i++) {
        print_family_header(
            out, "starling_members", "gauge", "",
            "number of known members by status; 'alive' and 'suspect' members receive traffic");
        print_label("starling_members{", "status", sl_member_status_name(i));
        printf("} %" PRIu32 "\n", info->members_by_status[i]);
    }
    print_gauge(out, "starling_members_limit", "", "capacity of the member table",
                info->max_members);
}

static uint32_t count_alarms(const struct sl_node_info *info, const char *kind)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < info->alarm_count; i++)
        count += strcmp(info->alarms[i].kind, kind) == 0;
    return count;
}

static void print_alarm(struct output *out, const char *kind, uint32_t count)
{
    print_family_header(out, "starling_alarms", "gauge", "",
                        "number of active alarms by kind; run `starling info` for details");
    print_label("starling_alarms{", "kind", kind);
    printf("} %" PRIu32 "\n", count);
}

/*
 * Print the number of active alarms of each kind, even if it is zero. Kinds that only a newer
 * daemon knows count as "other".
 */
static void print_alarms(struct output *out, const struct sl_node_info *info)
{
    static const char prefix[] = "alarm-";
    static const char *const events[] = {
#define TEXT(name, number, text) text,
        SL_LOG_EVENTS(TEXT)
#undef TEXT
    };
    uint32_t others = info->alarm_count;
    for (size_t i = 0; i < SL_COUNT_OF(events); i++) {
        if (strncmp(events[i], prefix, strlen(prefix)) != 0)
            continue;
        uint32_t count = count_alarms(info, events[i] + strlen(prefix));
        print_alarm(out, events[i] + strlen(prefix), count);
        others -= count;
    }
    print_alarm(out, "other", others);
}

static void print_node_info(struct output *out, const struct sl_node_info *info)
{
    if (out->is_openmetrics)
        print_family_header(out, "starling_node", "info", "", "identity and version of this node");
    else
        print_family_header(out, "starling_node_info", "gauge", "",
                            "identity and version of this node");
    print_label("starling_node_info{", "cluster", info->cluster);
    print_label(",", "name", info->self.name);
    print_label(",", "zone", info->self.zone);
    print_label(",", "profile", info->profile);
    print_label(",", "version", info->version);
    puts("} 1");
    print_gauge(out, "starling_uptime_seconds", "seconds", "time since this node started",
                info->uptime_ns / SL_SECOND_NS);
    print_alarms(out, info);
    print_member_counts(out, info);
}

/* ---- Groups ---- */

/* Print a sample up to the end of its first label, which names the group. */
static void start_group_sample(struct output *out, const char *family, const char *help,
                               const json_t *group)
{
    print_family_header(out, family, "gauge", "", help);
    fputs(family, stdout);
    print_label("{", "group", sl_json_get_text(group, "group"));
}

/* An owner that lacks the group's addresses does not count. Only the alarm reveals that. */
static bool is_served(const struct sl_node_info *info, const json_t *group)
{
    return sl_json_has_field(group, "owner") &&
           !sl_node_has_alarm(info, "no-owner", sl_json_get_text(group, "group"));
}

static void print_groups(struct output *out, const struct sl_node_info *info, const json_t *groups)
{
    size_t i;
    const json_t *group;
    json_array_foreach(groups, i, group)
    {
        start_group_sample(out, "starling_group_owned",
                           "1 if this node owns the group; the sum over all nodes should be 1",
                           group);
        printf("} %d\n", sl_json_get_bool(group, "active"));
    }
    json_array_foreach(groups, i, group)
    {
        start_group_sample(out, "starling_group_has_owner",
                           "1 if this node sees an owner serve the group; the label names it",
                           group);
        print_label(",", "owner", sl_json_get_text(group, "owner"));
        printf("} %d\n", is_served(info, group));
    }
    json_array_foreach(groups, i, group)
    {
        start_group_sample(out, "starling_group_term",
                           "a number that grows with each new owner, or 0 on other nodes", group);
        printf("} %" PRIu64 "\n",
               sl_json_get_bool(group, "active") ? sl_json_get_u64(group, "term") : 0);
    }
}

/* ---- Tables ---- */

/* Print a sample up to the end of the labels that name the table and its group. */
static void start_table_sample(struct output *out, const char *family, const char *unit,
                               const char *help, const json_t *table)
{
    print_family_header(out, family, "gauge", unit, help);
    fputs(family, stdout);
    print_label("{", "group", sl_json_get_text(table, "group"));
    print_label(",", "table", sl_json_get_text(table, "table"));
}

static void print_table_sizes(struct output *out, const json_t *tables)
{
    static const struct {
        const char *family, *field, *unit, *help;
    } sizes[] = {
        {"starling_table_keys", "keys", "", "keys in this node's copy of the table"},
        {"starling_table_max_keys", "max_keys", "", "the table's quota of keys"},
        {"starling_table_bytes", "bytes", "bytes", "total size of the table's keys and values"},
        {"starling_table_max_bytes", "max_bytes", "bytes", "the table's quota of bytes"},
    };
    size_t i;
    const json_t *table;
    for (size_t size = 0; size < SL_COUNT_OF(sizes); size++) {
        json_array_foreach(tables, i, table)
        {
            start_table_sample(out, sizes[size].family, sizes[size].unit, sizes[size].help, table);
            printf("} %" PRIu64 "\n", sl_json_get_u64(table, sizes[size].field));
        }
    }
}

static void print_standby_verified(struct output *out, const json_t *table, const json_t *standby)
{
    start_table_sample(out, "starling_table_standby_verified", "",
                       "0 if the standby's copy is behind, incomplete, full, or out of reach",
                       table);
    print_label(",", "standby", sl_json_get_text(standby, "member"));
    printf("} %d\n", sl_json_field_equals(standby, "state", "verified"));
}

static void print_standby_lag(struct output *out, const json_t *table, const json_t *standby)
{
    start_table_sample(out, "starling_table_standby_lag_seconds", "seconds",
                       "how long the standby's copy has lacked a change", table);
    print_label(",", "standby", sl_json_get_text(standby, "member"));
    putchar('}');
    print_value(sl_json_get_u64(standby, "lag_ns"), 1e-9);
}

static void print_standbys(struct output *out, const json_t *tables,
                           void (*print)(struct output *out, const json_t *table,
                                         const json_t *standby))
{
    size_t i, j;
    const json_t *table, *standby;
    json_array_foreach(tables, i, table)
    {
        json_array_foreach(json_object_get(table, "standbys"), j, standby)
            print(out, table, standby);
    }
}

static void print_tables(struct output *out, const json_t *tables)
{
    size_t i;
    const json_t *table;
    json_array_foreach(tables, i, table)
    {
        print_family_header(out, "starling_table_rejected_writes", "counter", "",
                            "writes that failed because the table was full");
        print_label("starling_table_rejected_writes_total{", "group",
                    sl_json_get_text(table, "group"));
        print_label(",", "table", sl_json_get_text(table, "table"));
        printf("} %" PRIu64 "\n", sl_json_get_u64(table, "rejected_writes"));
    }
    print_table_sizes(out, tables);
    print_standbys(out, tables, print_standby_verified);
    print_standbys(out, tables, print_standby_lag);
}

/* ---- Command ---- */

static int run_metrics(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_stats_snapshot stats; /* too large for the stack */
    struct sl_node_info info;
    json_auto_t *owners = NULL, *tables = NULL;
    struct output out = {.is_openmetrics = argc > 1 && strcmp(argv[1], "openmetrics") == 0};
    const bool wants_all = argc > 2 && strcmp(argv[2], "all") == 0;
    int code = sl_cli_fetch_info(cli, &info);
    if (code == SL_CLI_OK)
        code = sl_stats_fetch(cli, &stats);
    if (code == SL_CLI_OK && sl_stats_get_value(&stats, "group.configured", "") > 0)
        code = sl_cli_try_request(cli, "group", NULL, &owners);
    if (code == SL_CLI_OK && owners != NULL)
        code = sl_cli_try_request(cli, "tables", NULL, &tables);
    if (code == SL_CLI_OK && !wants_all)
        code = omit_unused_modules(cli, &info, &stats);
    if (code != SL_CLI_OK)
        return code;
    print_node_info(&out, &info);
    print_groups(&out, &info, owners);
    print_tables(&out, tables);
    print_metrics(&out, &stats);
    if (out.is_openmetrics)
        puts("# EOF");
    return SL_CLI_OK;
}

const struct sl_cli_command sl_http_metrics = {.name = "metrics", .run = run_metrics};
