/* SPDX-License-Identifier: BSD-3-Clause */
/* DPDK telemetry command handlers. */
#include "ports/management/telemetry/handlers.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/engine/device_metrics.h"
#include "lib/engine/metrics.h"
#include "lib/wire/placeholder.h"
#include "ports/os/plain_text.h"
#include "ports/packet_io/device/dpdk.h"

/* Add a string, sanitized and truncated to DPDK's maximum length. */
static void add_text(struct rte_tel_data *out, const char *name, const char *text)
{
    char clean[RTE_TEL_MAX_STRING_LEN];
    sl_utf8_sanitize(clean, sizeof(clean), text);
    rte_tel_data_add_dict_string(out, name, clean);
}

int sl_telemetry_handle_info(const struct sl_node_access *node, uint64_t page,
                             struct rte_tel_data *out)
{
    static struct sl_node_info info; /* too large for the stack */
    struct rte_tel_data *alarms = rte_tel_data_alloc();
    (void)page;
    memset(&info, 0, sizeof(info));
    if (alarms == NULL || node->info(node->context, &info) != 0) {
        rte_tel_data_free(alarms);
        return -EIO;
    }
    rte_tel_data_start_dict(out);
    add_text(out, "cluster", info.cluster);
    add_text(out, "name", info.self.name);
    add_text(out, "zone", info.self.zone);
    add_text(out, "version", info.version);
    add_text(out, "port", info.port);
    add_text(out, "link", info.link);
    rte_tel_data_add_dict_int(out, "is_member", info.phase == SL_PHASE_MEMBER);
    sl_telemetry_add_uint(out, "uptime_ns", info.uptime_ns);
    for (uint32_t i = 0; i < SL_NODE_STATUSES; i++)
        sl_telemetry_add_uint(out, sl_member_status_name(i), info.members_by_status[i]);
    rte_tel_data_start_array(alarms, RTE_TEL_STRING_VAL);
    for (uint32_t i = 0; i < info.alarm_count; i++)
        rte_tel_data_add_array_string(alarms, info.alarms[i].kind);
    rte_tel_data_add_dict_container(out, "alarms", alarms, 0);
    return 0;
}

enum column { NAMES, STATUSES, ZONES, ADDRESSES, COLUMNS };

static void add_member(struct rte_tel_data *const columns[COLUMNS], const struct sl_member_info *m)
{
    char clean[RTE_TEL_MAX_STRING_LEN];
    sl_utf8_sanitize(clean, sizeof(clean), m->name);
    rte_tel_data_add_array_string(columns[NAMES], clean);
    rte_tel_data_add_array_string(columns[STATUSES], sl_member_status_name(m->status));
    sl_utf8_sanitize(clean, sizeof(clean), m->zone);
    rte_tel_data_add_array_string(columns[ZONES], clean);
    const struct sl_endpoint *at = sl_endpoint_is_set(&m->v4) ? &m->v4 : &m->v6;
    if (sl_is_placeholder_address(at, m->id))
        at = &m->second;
    rte_tel_data_add_array_string(columns[ADDRESSES], sl_endpoint_text(at).text);
}

int sl_telemetry_handle_members(const struct sl_node_access *node, uint64_t page,
                                struct rte_tel_data *out)
{
    static const char *const titles[COLUMNS] = {"name", "status", "zone", "address"};
    struct sl_member_info members[SL_TELEMETRY_PAGE_MEMBERS];
    struct rte_tel_data *columns[COLUMNS];
    int count = node->members(node->context, page, members, SL_TELEMETRY_PAGE_MEMBERS);
    bool has_memory = true;
    for (int i = 0; i < COLUMNS; i++)
        has_memory &= (columns[i] = rte_tel_data_alloc()) != NULL;
    if (count < 0 || !has_memory) {
        for (int i = 0; i < COLUMNS; i++)
            rte_tel_data_free(columns[i]);
        return count < 0 ? count : -ENOMEM;
    }
    rte_tel_data_start_dict(out);
    for (int i = 0; i < COLUMNS; i++)
        rte_tel_data_start_array(columns[i], RTE_TEL_STRING_VAL);
    for (int i = 0; i < count; i++)
        add_member(columns, &members[i]);
    for (int i = 0; i < COLUMNS; i++)
        rte_tel_data_add_dict_container(out, titles[i], columns[i], 0);
    sl_telemetry_add_uint(out, "next",
                          count == SL_TELEMETRY_PAGE_MEMBERS ? members[count - 1].id : 0);
    return 0;
}

struct metrics_page {
    struct rte_tel_data *out;
    uint64_t count, first;
};

static void add_metric(void *context, const struct sl_metric *metric)
{
    struct metrics_page *page = context;
    char name[RTE_TEL_MAX_STRING_LEN];
    uint64_t number = page->count++;
    if (number < page->first || number - page->first >= SL_TELEMETRY_PAGE_METRICS)
        return;
    bool has_label = metric->item != NULL && metric->item[0] != '\0';
    snprintf(name, sizeof(name), "%s%s%s", metric->name, has_label ? "_" : "",
             has_label ? metric->item : "");
    for (char *at = name; *at != '\0'; at++)
        *at = isalnum((unsigned char)*at) ? *at : '_';
    sl_telemetry_add_uint(page->out, name, metric->value);
}

int sl_telemetry_handle_stats(const struct sl_node_access *node, uint64_t page,
                              struct rte_tel_data *out)
{
    static struct sl_node_stats stats; /* too large for the stack */
    memset(&stats, 0, sizeof(stats));
    int error = node->stats(node->context, &stats);
    if (error != 0)
        return error;
    struct metrics_page metrics_page = {.out = out, .first = page};
    rte_tel_data_start_dict(out);
    sl_metrics_foreach(&stats, add_metric, &metrics_page);
    sl_device_metrics_foreach(node, add_metric, &metrics_page);
    uint64_t next = page + SL_TELEMETRY_PAGE_METRICS;
    sl_telemetry_add_uint(out, "next",
                          page < metrics_page.count && next < metrics_page.count ? next : 0);
    return 0;
}
