/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The `problems` request: current problems and their remedies. `starling top`, `starling doctor`,
 * and the web UI all display this one assessment.
 *
 * Each message is an array of strings, {"name": ...} objects, and {"code": ...} objects, so that a
 * member name cannot be mistaken for message text.
 */
#include "ports/management/control/problems.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "ports/management/control/reports.h"
#include "ports/os/plain_text.h"

/* Up to this many members are named in a message; for more, only their count is shown. */
#define NAMED_MAX 3
#define ZONES_MAX 6 /* dead members in additional zones are reported together */

#define ALARM_ISOLATED "isolated" /* alarm kinds */
#define ALARM_STALLED  "engine-stalled"
#define ALARM_ZONE     "zone-unreachable"
#define ALARM_NO_OWNER "no-owner"
#define ALARM_PLANE    "plane-down"

/* Members that have the same problem. */
struct group {
    uint32_t count;
    struct sl_member_info first[NAMED_MAX]; /* the first members found, sorted by name */
};

/* Results of the member scan so far. */
struct member_scan {
    struct sl_node_info info;
    struct group by_status[SL_STATUS_COUNT];
    struct group idle;    /* live members that are not serving, such as draining ones */
    struct group failing; /* members with a failed check, of the node or of a tag */
    char failed_checks[SL_FAILED_CHECKS_SIZE]; /* their distinct names, as many as fit */
    struct group unreachable;                  /* unreachable members whose zone is reachable */
    struct group dead[ZONES_MAX + 1];          /* dead members, grouped by zone */
    struct group path_down[SL_PLANES];         /* alive members whose path is down, by plane */
};

/* ---- Member scan ---- */

/*
 * Trust the isolation alarm only if at least two other members are expected to respond. With one,
 * the fault could be on either side.
 */
static bool is_isolated(const struct sl_node_info *info)
{
    return sl_node_has_alarm(info, ALARM_ISOLATED, NULL) &&
           sl_node_live_count(info) - info->members_by_status[SL_STATUS_MAINTENANCE] > 2;
}

static void add_member_to_group(struct group *g, const struct sl_member_info *m)
{
    uint32_t at = g->count++;
    if (at >= NAMED_MAX)
        return;
    for (; at > 0 && strcmp(m->name, g->first[at - 1].name) < 0; at--)
        g->first[at] = g->first[at - 1];
    g->first[at] = *m;
}

static bool is_listed(const char *list, const char *name)
{
    for (const char *at = list; (at = strstr(at, name)) != NULL; at++) {
        if ((at == list || at[-1] == ',') && strcspn(at, ",") == strlen(name))
            return true;
    }
    return false;
}

static void add_failing_member(struct member_scan *scan, const struct sl_member_info *m)
{
    char names[sizeof(m->failed_checks)], *rest = strcpy(names, m->failed_checks);
    char *all = scan->failed_checks;
    add_member_to_group(&scan->failing, m);
    for (const char *name; (name = strsep(&rest, ",")) != NULL;) {
        const bool fits = strlen(all) + 1 + strlen(name) < sizeof(scan->failed_checks);
        if (name[0] != '\0' && fits && !is_listed(all, name))
            strcat(strcat(all, all[0] != '\0' ? "," : ""), name);
    }
}

static void classify_member(struct member_scan *scan, const struct sl_member_info *m)
{
    uint32_t zone = 0;
    add_member_to_group(&scan->by_status[m->status], m);
    if (m->status == SL_STATUS_UNHEALTHY || (m->up && m->failed_tags.count > 0))
        add_failing_member(scan, m);
    if (m->status >= SL_STATUS_PENDING)
        add_member_to_group(&scan->idle, m);
    if (m->status == SL_STATUS_UNREACHABLE && !sl_node_has_alarm(&scan->info, ALARM_ZONE, m->zone))
        add_member_to_group(&scan->unreachable, m);
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        if (m->status == SL_STATUS_ALIVE && m->paths[plane] == SL_PATH_DOWN)
            add_member_to_group(&scan->path_down[plane], m);
    }
    if (m->status != SL_STATUS_DEAD)
        return;
    while (zone < ZONES_MAX && scan->dead[zone].count > 0 &&
           strcmp(scan->dead[zone].first[0].zone, m->zone) != 0)
        zone++;
    add_member_to_group(&scan->dead[zone], m);
}

/* ---- Message formatting ---- */

__attribute__((format(printf, 2, 3))) static void append_text(json_t *text, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_array_append_new(text, json_vsprintf(format, arguments));
    va_end(arguments);
}

/* Append a member name or a command as {"name": ...} or {"code": ...}, as selected by `mark`. */
static void append_marked_text(json_t *text, const char *mark, const char *words)
{
    json_array_append_new(text, json_pack("{s:o}", mark, sl_json_from_text(words)));
}

/* Append a number with thousands separators. */
static void append_count(json_t *text, uint32_t count)
{
    if (count >= 1000)
        append_count(text, count / 1000);
    append_text(text, count >= 1000 ? ",%03u" : "%u", count % 1000);
}

/* Singular and plural forms of a phrase. */
struct words {
    const char *one, *many;
};

static const struct words ARE_DEAD = {"is dead", "are dead"},
                          ARE_SILENT = {"is not responding", "are not responding"},
                          ARE_UNREACHABLE = {"is unreachable from this node",
                                             "are unreachable from this node"},
                          ARE_FAILING = {"fails a health check", "fail health checks"},
                          ARE_IDLE = {"receives no traffic", "receive no traffic"};

/* Writes "n4 and n5 are dead", or "412 members are dead". Returns `text`. */
static json_t *append_members(json_t *text, const struct group *g, struct words words)
{
    for (uint32_t i = 0; g->count <= NAMED_MAX && i < g->count; i++) {
        if (i > 0)
            append_text(text, i + 1 == g->count ? " and " : ", ");
        append_marked_text(text, "name", g->first[i].name);
    }
    if (g->count > NAMED_MAX)
        append_count(text, g->count);
    append_text(text, " %s%s", g->count > NAMED_MAX ? "members " : "",
                g->count == 1 ? words.one : words.many);
    return text;
}

/* ---- Problems and remedies ---- */

/*
 * Add a problem for a group and return it. Return NULL if the group is empty; callers need not
 * check, because jansson tolerates NULL.
 */
static json_t *add_problem(json_t *list, const char *status, const struct group *g,
                           struct words words)
{
    if (g->count == 0)
        return NULL;
    json_t *problem =
        json_pack("{s:s, s:n, s:o, s:[], s:n, s:o}", "status", status, "kind", "text",
                  append_members(json_array(), g, words), "advice", "since_ns", "member",
                  g->count == 1 ? sl_json_from_id(g->first[0].id) : json_null());
    return json_array_append_new(list, problem) == 0 ? problem : NULL;
}

/* Return true if the name needs no shell quoting and cannot be mistaken for an option. */
static bool is_shell_safe(const char *name)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    return name[0] != '-' && name[strspn(name, plain)] == '\0';
}

static void append_dead_advice(json_t *advice, const struct group *g)
{
    char command[32 + NAMED_MAX * sizeof(g->first[0].name)] = "starling remove";
    bool all_shell_safe = true;
    if (g->count > NAMED_MAX) {
        append_text(advice,
                    "simultaneous failures usually have a common cause. Check shared power, "
                    "switches, and links");
        return;
    }
    for (uint32_t i = 0; i < g->count; i++) {
        all_shell_safe &= is_shell_safe(g->first[i].name);
        strcat(strcat(command, " "), g->first[i].name);
    }
    append_text(advice, g->count == 1 ? "check the host. If it will not come back: "
                                      : "check the hosts. If they will not come back: ");
    append_marked_text(advice, "code", all_shell_safe ? command : "starling remove NAME");
}

static void add_dead_members(json_t *list, const struct group *g, bool has_one_zone)
{
    json_t *problem = add_problem(list, "dead", g, ARE_DEAD),
           *text = json_object_get(problem, "text");
    if (problem == NULL)
        return;
    append_text(text, has_one_zone ? ", in zone " : ", in other zones");
    if (has_one_zone)
        append_marked_text(text, "name", g->first[0].zone);
    if (g->count == 1)
        append_text(text, ", at %s", sl_endpoint_text(sl_member_endpoint(&g->first[0])).text);
    append_dead_advice(json_object_get(problem, "advice"), g);
}

static void add_path_problems(json_t *list, const struct member_scan *scan)
{
    json_t *problem = add_problem(list, "unreachable", &scan->unreachable, ARE_UNREACHABLE);
    append_text(json_object_get(problem, "advice"),
                "check the routes and firewalls between those members and this host: ");
    append_marked_text(json_object_get(problem, "advice"), "code", "starling doctor");
    /* Report the members that do not respond on one plane, unless a plane-down alarm is active. */
    for (uint32_t plane = 0;
         plane < SL_PLANES && !sl_node_has_alarm(&scan->info, ALARM_PLANE, NULL); plane++) {
        problem = add_problem(list, "alarm", &scan->path_down[plane], ARE_SILENT);
        append_text(json_object_get(problem, "text"), " in plane %s", sl_plane_name(plane));
        append_text(json_object_get(problem, "advice"),
                    "check the cables, switch ports, and addresses in that plane: ");
        append_marked_text(json_object_get(problem, "advice"), "code", "starling members --paths");
    }
}

static void add_failed_checks(json_t *list, const struct member_scan *scan)
{
    json_t *problem = add_problem(list, "alarm", &scan->failing, ARE_FAILING);
    if (scan->failed_checks[0] != '\0') {
        append_text(json_object_get(problem, "text"), ": ");
        append_marked_text(json_object_get(problem, "text"), "name", scan->failed_checks);
    }
    append_text(json_object_get(problem, "advice"), "to see the reason, run this on the member: ");
    append_marked_text(json_object_get(problem, "advice"), "code", "starling health");
}

/* Add problems for members that are suspect or not serving. These entries carry no advice. */
static void add_suspect_and_idle_members(json_t *list, const struct member_scan *scan)
{
    add_problem(list, "suspect", &scan->by_status[SL_STATUS_SUSPECT], ARE_SILENT);
    for (uint32_t status = SL_STATUS_PENDING; status < SL_STATUS_COUNT; status++) {
        if (status == SL_STATUS_UNHEALTHY)
            continue;
        json_t *problem = add_problem(list, "idle", &scan->by_status[status], ARE_IDLE);
        append_text(json_object_get(problem, "text"), ": %s", sl_member_status_name(status));
    }
}

/* Add the alarms of one kind, newest first. If `kind` is NULL, add all noncritical alarms. */
static void add_alarms(json_t *list, const struct sl_node_info *info, const char *kind)
{
    for (uint32_t i = info->alarm_count; i > 0; i--) {
        const struct sl_alarm *alarm = &info->alarms[i - 1];
        const bool is_zone_alarm = strcmp(alarm->kind, ALARM_ZONE) == 0;
        const bool is_critical = is_zone_alarm || strcmp(alarm->kind, ALARM_ISOLATED) == 0 ||
                                 strcmp(alarm->kind, ALARM_NO_OWNER) == 0 ||
                                 strcmp(alarm->kind, ALARM_STALLED) == 0;
        const bool is_wanted = kind != NULL ? strcmp(alarm->kind, kind) == 0 : !is_critical;
        if (!is_wanted)
            continue;
        json_array_append_new(list, json_pack("{s:s, s:o, s:[o], s:[o], s:I, s:n}", "status",
                                              is_zone_alarm ? "unreachable" : "alarm", "kind",
                                              sl_json_from_text(alarm->kind), "text",
                                              sl_json_from_text(alarm->text), "advice",
                                              sl_json_from_text(alarm->advice), "since_ns",
                                              (json_int_t)alarm->since_ns, "member"));
    }
}

/* ---- Title ---- */

static void append_sentence_separator(json_t *title)
{
    if (json_array_size(title) > 0)
        append_text(title, ". ");
}

/* Append the sentence "<before> <subject> <after>" for each active alarm of this kind. */
static void append_alarm_subjects(json_t *title, const struct sl_node_info *info, const char *kind,
                                  const char *before, const char *after)
{
    for (uint32_t i = 0; i < info->alarm_count; i++) {
        if (strcmp(info->alarms[i].kind, kind) != 0)
            continue;
        append_sentence_separator(title);
        append_text(title, "%s ", before);
        append_marked_text(title, "name", info->alarms[i].subject);
        append_text(title, " %s", after);
    }
}

static void append_failures(json_t *title, const struct member_scan *scan)
{
    append_alarm_subjects(title, &scan->info, ALARM_NO_OWNER, "Group", "has no owner");
    append_alarm_subjects(title, &scan->info, ALARM_ZONE, "Zone", "is unreachable");
    if (scan->by_status[SL_STATUS_DEAD].count > 0) {
        append_sentence_separator(title);
        append_members(title, &scan->by_status[SL_STATUS_DEAD], ARE_DEAD);
    }
    if (scan->unreachable.count > 0) {
        append_sentence_separator(title);
        append_members(title, &scan->unreachable, ARE_UNREACHABLE);
    }
}

static void append_status_summary(json_t *title, const struct member_scan *scan)
{
    const uint32_t alive = scan->info.members_by_status[SL_STATUS_ALIVE],
                   alarms = scan->info.alarm_count;
    if (scan->by_status[SL_STATUS_SUSPECT].count > 0) {
        append_members(title, &scan->by_status[SL_STATUS_SUSPECT], ARE_SILENT);
    } else if (scan->failing.count > 0) {
        append_members(title, &scan->failing, ARE_FAILING);
    } else if (alarms > 0) {
        append_marked_text(title, "name", scan->info.self.name);
        append_text(title, " has %u alarm%s", alarms, alarms > 1 ? "s" : "");
    } else if (scan->idle.count > 0) {
        append_count(title, alive);
        append_text(title, " of ");
        append_count(title, alive + scan->idle.count);
        append_text(title, " members are up: ");
        append_members(title, &scan->idle, ARE_IDLE);
    } else if (alive == 1) {
        append_text(title, "The only member is alive");
    } else {
        append_text(title, "All ");
        append_count(title, alive);
        append_text(title, " members are alive");
    }
}

static json_t *build_title(const struct member_scan *scan)
{
    json_t *title = json_array();
    if (sl_node_has_alarm(&scan->info, ALARM_STALLED, NULL)) {
        append_marked_text(title, "name", scan->info.self.name);
        append_text(title, " has stalled: what it shows is out of date");
    } else if (is_isolated(&scan->info)) {
        append_marked_text(title, "name", scan->info.self.name);
        append_text(title, " is isolated: no other member responds to it");
    } else {
        append_failures(title, scan);
    }
    if (json_array_size(title) == 0)
        append_status_summary(title, scan);
    append_text(title, ".");
    return title;
}

/* ---- Request ---- */

/*
 * List problems by severity. A stall and isolation come first, because they make the rest of the
 * view unreliable.
 */
static json_t *build_report(const struct member_scan *scan)
{
    json_t *list = json_array();
    add_alarms(list, &scan->info, ALARM_STALLED);
    if (is_isolated(&scan->info))
        add_alarms(list, &scan->info, ALARM_ISOLATED);
    add_alarms(list, &scan->info, ALARM_NO_OWNER);
    add_alarms(list, &scan->info, ALARM_ZONE);
    for (uint32_t zone = 0; zone <= ZONES_MAX; zone++)
        add_dead_members(list, &scan->dead[zone], zone < ZONES_MAX);
    if (!is_isolated(&scan->info))
        add_alarms(list, &scan->info, ALARM_ISOLATED);
    const bool is_bad = json_array_size(list) > 0;
    add_path_problems(list, scan);
    add_failed_checks(list, scan);
    add_alarms(list, &scan->info, NULL);
    const bool warns = json_array_size(list) > 0 || scan->by_status[SL_STATUS_SUSPECT].count > 0;
    add_suspect_and_idle_members(list, scan);
    return json_pack("{s:s, s:o, s:o}", "level",
                     is_bad  ? "bad"
                     : warns ? "warn"
                             : "good",
                     "title", build_title(scan), "problems", list);
}

int sl_problems_handle_request(struct sl_call *call)
{
    const struct sl_node_access *node = call->node;
    struct sl_member_info page[SL_CALL_ITEMS] = {0};
    if (call->is_first && (call->memory = calloc(1, sizeof(struct member_scan))) == NULL)
        return -ENOMEM;
    struct member_scan *scan = call->memory;
    const struct sl_member_query query = {.after_id = call->after, .only_with_problems = true};
    const int error = call->is_first ? node->info(node->context, &scan->info) : 0;
    sl_info_redact(&scan->info);
    const int count = error != 0 ? error : node->search(node->context, &query, page, SL_CALL_ITEMS);
    for (int i = 0; i < count; i++) {
        call->after = page[i].id;
        classify_member(scan, &page[i]);
    }
    return sl_call_page_status(count) != 0 ? sl_call_page_status(count)
                                           : sl_call_set_result(call, build_report(scan));
}
