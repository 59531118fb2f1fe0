/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/monitor/service_report.h"

#include <stdio.h>
#include <string.h>

#include "lib/api/macros.h"
#include "lib/api/word.h"
#include "ports/control/service_manager.h"
#include "ports/os/log_event.h"
#include "ports/os/plain_text.h"

#define STATUS_EVERY_NS SL_SECOND_NS

/*
 * Send several keepalives per watchdog interval, so that a late one does not get the node killed.
 */
#define KEEPALIVES_PER_INTERVAL 4

void sl_service_report_open(struct sl_service_report *r, const struct sl_node_access *node,
                            uint64_t now_ns)
{
    *r = (struct sl_service_report){.node = node,
                                    .began_ns = now_ns,
                                    .is_managed = sl_service_manager_is_present(),
                                    .keepalive_interval_ns =
                                        sl_service_manager_watchdog_ns() / KEEPALIVES_PER_INTERVAL};
    r->keepalive_due_ns = now_ns + r->keepalive_interval_ns;
}

static void write_status(char *out, size_t out_bytes, const struct sl_node_info *info)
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
static void report_status(struct sl_service_report *r, uint64_t now_ns)
{
    static struct sl_node_info info; /* too large for the stack */
    char status[sizeof(r->status)], message[sizeof(status) + 32];
    memset(&info, 0, sizeof(info));
    if (r->node->info(r->node->context, &info) != 0)
        return;
    bool joins = info.phase == SL_PHASE_JOINING || info.phase == SL_PHASE_STANDALONE;
    bool is_ready = r->is_ready || (info.phase == SL_PHASE_MEMBER && info.waits_for[0] == '\0') ||
                    (joins && now_ns - r->began_ns >= SL_SERVICE_READY_TIMEOUT_NS);
    write_status(message, sizeof(status), &info);
    sl_utf8_sanitize(status, sizeof(status), message);
    if (is_ready == r->is_ready && strcmp(status, r->status) == 0)
        return;
    snprintf(message, sizeof(message), "%sSTATUS=%s",
             is_ready != r->is_ready ? SL_SERVICE_READY "\n" : "", status);
    if (!sl_service_manager_notify(message))
        return;
    memcpy(r->status, status, sizeof(status));
    r->is_ready = is_ready;
}

static void report_reload(struct sl_service_report *r)
{
    if (r->owes_reloading)
        r->owes_reloading = !sl_service_manager_notify_reloading();
    if (r->owes_ready && !r->owes_reloading)
        r->owes_ready = !sl_service_manager_notify(SL_SERVICE_READY);
}

/* Even an idle worker polls periodically, so an unchanged poll count indicates a stall. */
static bool are_workers_running(struct sl_service_report *r)
{
    static const struct sl_log_event event = {.id = SL_LOG_ID_CORE_STALLED};
    static struct sl_node_stats stats; /* too large for the stack */
    memset(&stats, 0, sizeof(stats));
    bool run = r->node->stats(r->node->context, &stats) == 0;
    for (uint32_t i = 0; run && i < stats.worker_count; i++) {
        bool stalled = stats.workers[i].polls == r->polls[i];
        if (stalled && !r->has_stalled)
            sl_log_event_line(
                SL_LOG_ERROR, &event,
                "worker %u has not run for %u ms: if this persists, the service manager will "
                "restart the node; check the load on its CPU (workers.cpus)",
                i, (unsigned)(r->keepalive_interval_ns / 1000000u));
        run = !stalled;
    }
    for (uint32_t i = 0; i < stats.worker_count; i++)
        r->polls[i] = stats.workers[i].polls;
    return run;
}

void sl_service_report_poll(struct sl_service_report *r, uint64_t now_ns)
{
    if (!r->is_managed)
        return;
    report_reload(r);
    if (!r->is_ready || now_ns >= r->status_due_ns) {
        r->status_due_ns = now_ns + STATUS_EVERY_NS;
        report_status(r, now_ns);
    }
    if (r->keepalive_interval_ns == 0 || now_ns < r->keepalive_due_ns)
        return;
    r->keepalive_due_ns = now_ns + r->keepalive_interval_ns;
    r->has_stalled = !are_workers_running(r);
    if (!r->has_stalled)
        sl_service_manager_notify(SL_SERVICE_ALIVE);
}

void sl_service_report_reload(struct sl_service_report *r, bool begins)
{
    r->owes_reloading |= begins && r->is_ready;
    r->owes_ready = !begins && r->is_reloading;
    r->is_reloading = begins && r->is_ready;
    report_reload(r);
}
