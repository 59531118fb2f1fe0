/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/inspection/service_report.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/macros.h"
#include "ports/management/control/reports.h"
#include "ports/management/control/service_manager.h"
#include "ports/os/log_event.h"
#include "ports/os/plain_text.h"

#define STATUS_EVERY_NS SL_SECOND_NS

/*
 * Send several keepalives per watchdog interval, so that a late one does not get the node killed.
 */
#define KEEPALIVES_PER_INTERVAL 4

void sl_service_report_open(struct sl_service_report *report, const struct sl_node_access *node,
                            uint64_t now_ns)
{
    *report = (struct sl_service_report){.node = node,
                                         .began_ns = now_ns,
                                         .is_managed = sl_service_manager_is_present(),
                                         .keepalive_interval_ns = sl_service_manager_watchdog_ns() /
                                                                  KEEPALIVES_PER_INTERVAL};
    report->keepalive_due_ns = now_ns + report->keepalive_interval_ns;
}

static void format_status(char *out, size_t out_bytes, const struct sl_node_info *info)
{
    static const char *const phases[] = {
        [SL_PHASE_STANDALONE] = "joining", [SL_PHASE_JOINING] = "joining",
        [SL_PHASE_MEMBER] = "member",      [SL_PHASE_LEAVING] = "leaving",
        [SL_PHASE_LEFT] = "has left",
    };
    int used = snprintf(out, out_bytes, "cluster '%s': %s; members: %u of %u up, %u dead",
                        info->cluster, phases[info->phase], sl_node_up_count(info),
                        sl_node_live_count(info), info->members_by_status[SL_STATUS_DEAD]);
    if (info->phase == SL_PHASE_JOINING && info->waits_for[0] != '\0')
        used =
            snprintf(out, out_bytes, "cluster '%s': joining; %s", info->cluster, info->waits_for);
    if (info->alarm_count > 0)
        snprintf(out + used, out_bytes - (size_t)used, "; %u alarm%s: %s", info->alarm_count,
                 info->alarm_count > 1 ? "s, the first" : "", info->alarms[0].text);
}

/* Send READY and STATUS in one message, so that the manager shows a consistent state. */
static void report_status(struct sl_service_report *report, uint64_t now_ns)
{
    static struct sl_node_info info; /* too large for the stack */
    char status[sizeof(report->status)], message[sizeof(status) + 32];
    memset(&info, 0, sizeof(info));
    if (report->node->info(report->node->context, &info) != 0)
        return;
    bool is_joining = info.phase == SL_PHASE_JOINING || info.phase == SL_PHASE_STANDALONE;
    bool is_ready = report->is_ready ||
                    (info.phase == SL_PHASE_MEMBER && info.waits_for[0] == '\0') ||
                    (is_joining && now_ns - report->began_ns >= SL_SERVICE_READY_TIMEOUT_NS);
    sl_info_redact(&info); /* every local user can read the status */
    format_status(message, sizeof(status), &info);
    sl_utf8_sanitize(status, sizeof(status), message);
    if (is_ready == report->is_ready && strcmp(status, report->status) == 0)
        return;
    snprintf(message, sizeof(message), "%sSTATUS=%s",
             is_ready != report->is_ready ? SL_SERVICE_READY "\n" : "", status);
    if (!sl_service_manager_notify(message))
        return;
    memcpy(report->status, status, sizeof(status));
    report->is_ready = is_ready;
}

static void report_reload(struct sl_service_report *report)
{
    if (report->must_send_reloading)
        report->must_send_reloading = !sl_service_manager_notify_reloading();
    if (report->must_send_ready && !report->must_send_reloading)
        report->must_send_ready = !sl_service_manager_notify(SL_SERVICE_READY);
}

/* Even an idle worker polls periodically, so an unchanged poll count indicates a stall. */
static bool are_workers_running(struct sl_service_report *report)
{
    static const struct sl_log_event event = {.id = SL_LOG_ID_CORE_STALLED};
    static struct sl_node_stats stats; /* too large for the stack */
    memset(&stats, 0, sizeof(stats));
    bool all_running = report->node->stats(report->node->context, &stats) == 0;
    for (uint32_t i = 0; all_running && i < stats.worker_count; i++) {
        bool stalled = stats.workers[i].polls == report->polls[i];
        if (stalled && !report->has_stalled)
            sl_log_event_line(
                SL_LOG_ERROR, &event,
                "worker %u has not run for %u ms: if this persists, the service manager will "
                "restart the node; check the load on its CPU (workers.cpus)",
                i, (unsigned)(report->keepalive_interval_ns / SL_MILLISECOND_NS));
        all_running = !stalled;
    }
    for (uint32_t i = 0; i < stats.worker_count; i++)
        report->polls[i] = stats.workers[i].polls;
    return all_running;
}

void sl_service_report_poll(struct sl_service_report *report, uint64_t now_ns)
{
    if (!report->is_managed)
        return;
    report_reload(report);
    if (!report->is_ready || now_ns >= report->status_due_ns) {
        report->status_due_ns = now_ns + STATUS_EVERY_NS;
        report_status(report, now_ns);
    }
    if (report->keepalive_interval_ns == 0 || now_ns < report->keepalive_due_ns)
        return;
    report->keepalive_due_ns = now_ns + report->keepalive_interval_ns;
    report->has_stalled = !are_workers_running(report);
    if (!report->has_stalled)
        sl_service_manager_notify(SL_SERVICE_ALIVE);
}

void sl_service_report_reload(struct sl_service_report *report, bool begins)
{
    report->must_send_reloading |= begins && report->is_ready;
    report->must_send_ready = !begins && report->is_reloading;
    report->is_reloading = begins && report->is_ready;
    report_reload(report);
}
