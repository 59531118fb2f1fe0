/* SPDX-License-Identifier: BSD-3-Clause */
/* Health checks in starlingd: turns the runner's reports into announcements and alarms. */
#include <string.h>
#include <unistd.h>

#include "dataplane/daemon/daemon_private.h"
#include "dataplane/modules/checks/results.h"
#include "dataplane/modules/checks/runner.h"
#include "dataplane/modules/checks/saved_results.h"
#include "lib/base/macros.h"
#include "ports/os/broker.h"
#include "ports/os/plain_text.h"

/*
 * Heartbeats that the check runner may miss before it is replaced. They are counted in timer ticks
 * rather than elapsed time, so that a pause of the whole host does not fail checks. A stalled
 * runner is no evidence against the services, so it gets as long as systemd's watchdog gives the
 * daemon. Its exit is detected immediately.
 */
#define MISSED_HEARTBEATS_MAX 10
/* Further heartbeats that the replacement may miss before all checks fail. */
#define SUCCESSOR_HEARTBEATS  5
/* How long an alarm lasts unless a heartbeat renews it. */
#define ALARM_NS              (4 * SL_SECOND_NS)
/* Maximum number of failed-check alarms, which leaves space in the alarm table for other kinds. */
#define ALARMS_MAX            8
/* Time for the removal of a tag to reach all members. */
#define TAG_REMOVAL_NS        (2 * SL_SECOND_NS)

static struct sl_child runner;
static struct sl_source source = {.fd = -1, .events = POLLIN};
static struct sl_check_report report;
/* Checks of the tags that a reload has added. They count as failed until the runner decides. */
static struct sl_check_report unproven;
static struct sl_check_results announced;
static uint64_t hold_until_ns; /* when the failures of removed checks end, or 0 if there are none */
static uint32_t missed_heartbeats;
static bool was_reloaded; /* the checks are no longer those of the startup */
static struct sl_source *subscriber;

const char *sl_checks_first_failing(const struct sl_check_list *list, bool only_impairs)
{
    for (const struct sl_check_status *c = report.checks; c < report.checks + report.count; c++) {
        const bool affects_node = !c->is_group_only && c->tag[0] == '\0';
        if (c->is_passing || c->is_held_down || c->only_impairs != only_impairs)
            continue;
        if (affects_node || sl_check_is_listed(list, c->name))
            return c->name;
    }
    return NULL;
}

void sl_checks_subscribe(struct sl_source *s)
{
    subscriber = s;
}

static int validate_checks(struct sl_daemon *d)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    const int rc = sl_check_validate_prerequisites(&d->options->checks, errbuf, sizeof(errbuf));
    if (rc != 0)
        SL_LOG(SL_LOG_ERROR, "%s", errbuf);
    return rc;
}

/* List the checks until the runner first reports them, so that they fail if it never does. */
static void start_runner(const struct sl_check_options *checks, bool is_reload)
{
    report.count = (int32_t)checks->count;
    for (uint32_t i = 0; i < checks->count; i++) {
        report.checks[i] = sl_check_initial_status(&checks->all[i]);
        report.checks[i].is_passing = is_reload || sl_saved_results_contain(&checks->all[i]);
    }
    missed_heartbeats = 0;
    source.due_ns = 0;
    if (checks->count > 0)
        (void)sl_broker_start_child(&runner);
}

static int add_runner(const struct sl_daemon *d)
{
    /* Without a configuration file, there are no checks, and no reload can add one. */
    if (d->options->file[0] == '\0')
        return 0;
    sl_saved_results_load(d->options->control_socket, &runner);
    const int rc = sl_check_runner_init(&runner, &d->options->checks);
    source.fd = runner.status.reader.bell;
    return rc;
}

static int start_first_checks(struct sl_daemon *d)
{
    start_runner(&d->options->checks, false);
    return 0;
}

static void fail_all_checks(const char *reason)
{
    for (int i = 0; i < report.count; i++) {
        report.checks[i].is_passing = report.checks[i].is_held_down = false;
        strcpy(report.checks[i].output, reason);
        report.checks[i].has_result = true;
    }
}

static void receive_report(short ready)
{
    struct sl_check_report fresh = {.count = -1};
    if (ready & POLLHUP) /* the broker has died too, so the daemon is about to exit */
        source.fd = -1;
    else if (!sl_mailbox_read(&runner.status, &fresh, sizeof(fresh)))
        return;
    missed_heartbeats = 0;
    if (fresh.count < 0)
        fail_all_checks("the check runner has died");
    else
        report = fresh;
}

static void handle_missed_heartbeat(void)
{
    if (++missed_heartbeats % MISSED_HEARTBEATS_MAX == 0) {
        SL_LOG(SL_LOG_WARNING, "starling-check is not responding; restarting it");
        (void)sl_broker_replace_child(&runner);
    }
    if (missed_heartbeats >= MISSED_HEARTBEATS_MAX + SUCCESSOR_HEARTBEATS)
        fail_all_checks("the check runner is not responding");
}

/* The name is omitted if it does not fit. */
static void add_failed_check(struct sl_check_results *results, const struct sl_check_status *c)
{
    char *names = results->failed_names;
    if (c->tag[0] == '\0' || !sl_failed_tags_add(&results->failed_tags, c->tag))
        results->is_unhealthy = true;
    if (strlen(names) + 1 + strlen(c->name) < sizeof(results->failed_names))
        strcat(strcat(names, names[0] != '\0' ? "," : ""), c->name);
}

static bool is_decided(uint64_t fingerprint)
{
    for (const struct sl_check_status *c = report.checks; c < report.checks + report.count; c++) {
        if (c->fingerprint == fingerprint)
            return c->has_result || !c->is_passing;
    }
    return false;
}

static bool checks_tag(const struct sl_check_report *list, uint32_t tag_id)
{
    for (int i = 0; i < list->count; i++) {
        if (sl_failed_tag_id(list->checks[i].tag) == tag_id)
            return true;
    }
    return false;
}

/*
 * A tag is usually removed along with its check, but the two changes travel separately. If the
 * failure ended first, members would send traffic to the failed service.
 */
static void hold_failures_of_removed_checks(struct sl_failed_tags *failed)
{
    const uint64_t now_ns = sl_loop_now_ns();
    const uint64_t until_ns = hold_until_ns != 0 ? hold_until_ns : now_ns + TAG_REMOVAL_NS;
    hold_until_ns = 0;
    for (uint32_t i = 0; now_ns < until_ns && i < announced.failed_tags.count; i++) {
        const uint32_t id = announced.failed_tags.ids[i];
        const bool is_checked = checks_tag(&report, id) || checks_tag(&unproven, id);
        if (!is_checked && failed->count < SL_FAILED_TAGS_MAX) {
            failed->ids[failed->count++] = id;
            hold_until_ns = until_ns;
        }
    }
}

static int announce_failed_checks(const struct sl_daemon *d)
{
    struct sl_check_results results = {.failed_names = ""};
    for (const struct sl_check_status *c = report.checks; c < report.checks + report.count; c++) {
        if (!c->is_passing && !c->is_group_only)
            add_failed_check(&results, c);
    }
    for (int i = 0; i < unproven.count;) {
        if (is_decided(unproven.checks[i].fingerprint))
            unproven.checks[i] = unproven.checks[--unproven.count];
        else
            add_failed_check(&results, &unproven.checks[i++]);
    }
    hold_failures_of_removed_checks(&results.failed_tags);
    if (memcmp(&results, &announced, sizeof(results)) == 0)
        return 0;
    const struct sl_command command = {
        .run = sl_service_set_check_results, .arguments = &results, .bytes = sizeof(results)};
    const int rc = d->node.submit(d->node.context, &command);
    if (rc == 0)
        announced = results;
    return rc;
}

/* Raise or clear each check's alarm. If a reload removes a check, its alarm expires by itself. */
static void update_alarms(struct sl_alarms *alarms)
{
    uint32_t raised = 0;
    for (struct sl_check_status *c = report.checks; c < report.checks + report.count; c++) {
        sl_utf8_sanitize(c->output, sizeof(c->output), c->output);
        if (c->is_passing)
            sl_alarms_clear(alarms, SL_ALARM_CHECK_FAILED, c->name);
        else if (c->output[0] != '\0' && raised++ < ALARMS_MAX)
            sl_alarms_raise(alarms, SL_ALARM_CHECK_FAILED, c->name, ALARM_NS,
                            "fix the service or the check; see CHECKS in starlingd(8)",
                            "check '%s' failed: %s", c->name, c->output);
    }
}

static void update_stats(struct sl_daemon_stats *stats)
{
    uint64_t failing = 0;
    for (int i = 0; i < report.count; i++)
        failing += !report.checks[i].is_passing;
    if (stats->checks > 0 && failing > stats->checks_failing)
        stats->check_failures += failing - stats->checks_failing;
    stats->checks = (uint64_t)report.count;
    stats->checks_failing = failing;
}

static void poll_runner(struct sl_source *s, short ready)
{
    struct sl_daemon *d = s->context;
    const bool is_first_poll = s->due_ns == 0; /* no heartbeat was due yet */
    if (ready != 0)
        receive_report(ready);
    else if (s->fd >= 0 && !is_first_poll && report.count > 0)
        handle_missed_heartbeat();
    /* If the command ring is full, the next run retries. */
    const bool is_idle = announce_failed_checks(d) == 0 && report.count == 0 && hold_until_ns == 0;
    s->due_ns = is_idle ? UINT64_MAX : sl_loop_now_ns() + SL_CHECK_HEARTBEAT_MS * SL_MILLISECOND_NS;
    update_alarms(&d->reporter.alarms);
    update_stats(&d->context.stats);
    if (subscriber != NULL)
        subscriber->due_ns = 0;
}

static void save_results_for_restart(struct sl_source *s)
{
    const struct sl_daemon *d = s->context;
    const bool is_current = report.count > 0 && missed_heartbeats < MISSED_HEARTBEATS_MAX;
    if (d->is_restart_planned && d->stop_signal_count == 0 && is_current)
        sl_saved_results_write();
}

/*
 * Start polling the runner, and announce the checks as failed until they have results. The engine
 * applies this announcement before it sends or replies to any packet.
 */
static int start_monitoring(struct sl_daemon *d)
{
    if (source.fd < 0)
        return 0;
    source.run = poll_runner;
    source.close = save_results_for_restart;
    source.context = d;
    sl_saved_results_delete();
    receive_report(POLLIN); /* a kept result may already be outdated */
    const int rc = announce_failed_checks(d);
    return rc != 0 ? rc : sl_loop_add(&d->loop, &source);
}

/*
 * Delay readiness until every check has a result, so that a rolling restart waits for them. Stop
 * after SL_SERVICE_READY_TIMEOUT_NS, so that a slow check does not fail the service's startup.
 */
static void add_node_info(const struct sl_node_context *node, struct sl_node_info *info)
{
    (void)node;
    if (info->phase == SL_PHASE_JOINING || info->uptime_ns > SL_SERVICE_READY_TIMEOUT_NS)
        return;
    for (const struct sl_check_status *c = report.checks; c < report.checks + report.count; c++) {
        if (!c->has_result && (!c->is_passing || !was_reloaded))
            snprintf(info->waits_for, sizeof(info->waits_for), "check '%.*s' has no result",
                     (int)sizeof(c->name), c->name);
    }
}

static bool get_check(uint32_t index, struct sl_node_check *out)
{
    if (index >= (uint32_t)report.count)
        return false;
    const struct sl_check_status *c = &report.checks[index];
    *out = (struct sl_node_check){.name = c->name,
                                  .state = "pending",
                                  .scope = "tag",
                                  .tag = c->tag,
                                  .output = c->is_passing ? "" : c->output};
    if (c->has_result)
        out->state = c->is_passing ? "passing" : "failing";
    if (c->tag[0] == '\0')
        out->scope = c->is_group_only ? "group" : "node";
    return true;
}

static void register_accessors(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, checks, .get = get_check);
}

static bool load_checks(struct sl_reload *reload)
{
    return sl_check_validate_prerequisites(&reload->fresh->checks, reload->files.error,
                                           sizeof(reload->files.error)) == 0;
}

static void send_checks_to_runner(const struct sl_reload *reload)
{
    const struct sl_check_options *fresh = &reload->fresh->checks;
    if (source.fd >= 0 && !sl_mailbox_post(&runner.input, fresh, sizeof(*fresh)))
        _exit(1); /* the broker starts the loader again */
}

/* Return the line "KEY=VALUE" of a tag, with the lines that follow it, or "" if there is none. */
static const char *find_tag(const char *lines, const char *key)
{
    const size_t bytes = strlen(key);
    while (*lines != '\0' && (strncmp(lines, key, bytes) != 0 || lines[bytes] != '=')) {
        lines = strchrnul(lines, '\n');
        lines += *lines != '\0';
    }
    return lines;
}

static bool is_tag_new(const struct sl_reload *reload, const char *key)
{
    const char *old = find_tag(reload->options->tags, key);
    const char *fresh = find_tag(reload->fresh->tags, key);
    const size_t bytes = strcspn(fresh, "\n");
    return bytes != strcspn(old, "\n") || memcmp(old, fresh, bytes) != 0;
}

/*
 * The runner's grace period keeps a service in rotation, but must not put one there. So announce a
 * new tag as failed before the tag itself is published.
 */
static void withhold_new_tags(const struct sl_reload *reload)
{
    const struct sl_check_options *fresh = &reload->fresh->checks;
    struct sl_failed_tags withheld = {.count = 0};
    if (source.fd < 0)
        return;
    while (unproven.count > 0)
        sl_failed_tags_add(&withheld, unproven.checks[--unproven.count].tag);
    for (const struct sl_check_config *c = fresh->all; c < fresh->all + fresh->count; c++) {
        if (c->tag[0] == '\0')
            continue;
        if (is_tag_new(reload, c->tag) || sl_failed_tags_contain(&withheld, c->tag))
            unproven.checks[unproven.count++] = sl_check_initial_status(c);
    }
    hold_until_ns = 0; /* this reload may remove more checks, so restart the wait */
    (void)announce_failed_checks(source.context);
}

static void reload_checks(struct sl_reload *reload)
{
    struct sl_check_options *checks = &reload->options->checks;
    const bool has_changed =
        memcmp(checks->all, reload->fresh->checks.all, sizeof(checks->all)) != 0;
    if (has_changed && source.fd >= 0) {
        sl_reload_append_option(reload->result.applied, "check", "*");
        memcpy(checks, &reload->fresh->checks, sizeof(*checks));
        was_reloaded = true;
        if (report.count == 0)
            start_runner(checks, true);
    } else if (has_changed) {
        sl_reload_append_option(reload->result.waiting, "check", "*");
    }
    sl_reload_continue(reload);
}

static const struct sl_task tasks[] = {{.open = start_monitoring}};

const struct sl_daemon_module sl_checks_daemon_module = {
    .check = validate_checks,
    .add_children = add_runner,
    .prepare = start_first_checks,
    .expose = register_accessors,
    .tasks = tasks,
    .task_count = SL_COUNT_OF(tasks),
    .describe = add_node_info,
    .load = load_checks,
    .commit = send_checks_to_runner,
    .begin_reload = withhold_new_tags,
    .reload = reload_checks,
};
