/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The request `problems`: what is wrong now, and what to do. `starling top`, the live page and
 * `starling doctor` show this judgment, and make none of their own.
 *
 * A text is an array of strings, of names as {"name": ...} and of commands as {"code": ...}, so
 * that nobody takes a member's name for words of the node.
 */
#include "ports/control/problems.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "ports/control/reports.h"
#include "ports/os/plain_text.h"

#define NAMED_MAX 3 /* more members are only counted */
#define ZONES_MAX 6 /* the dead of further zones share one problem */

#define ALONE "isolated" /* kinds of alarms */
#define ZONE  "zone-unreachable"
#define OWNER "no-owner"
#define PLANE "plane-down"

/* Members that have the same problem. */
struct group {
    uint32_t count;
    struct sl_member_info first[NAMED_MAX]; /* sorted by name */
};

/* The node and its unwell members, as far as they have been read. */
struct survey {
    struct sl_node_info info;
    struct group of_status[SL_STATUS_COUNT];
    struct group idle;                /* live, but without traffic for a reason of their own */
    struct group lost;                /* unreachable, although others of their zone answer */
    struct group dead[ZONES_MAX + 1]; /* by zone */
    struct group silent[SL_PLANES];   /* alive, but silent in that plane */
};

/* ---- the survey ---- */

/* subject: NULL: any. */
static bool has_alarm(const struct sl_node_info *info, const char *kind, const char *subject)
{
    for (uint32_t i = 0; i < info->alarm_count; i++) {
        const struct sl_alarm *t = &info->alarms[i];
        if (strcmp(t->kind, kind) == 0 && (subject == NULL || strcmp(t->subject, subject) == 0))
            return true;
    }
    return false;
}

/* The engine suspects its own node while several live members are silent at once. One silent member
 * does not show whose fault it is, and those that are dead or in maintenance need not answer. */
static bool is_isolated(const struct sl_node_info *info)
{
    return has_alarm(info, ALONE, NULL) &&
           sl_node_live_count(info) - info->members_by_status[SL_STATUS_MAINTENANCE] > 2;
}

static void add(struct group *g, const struct sl_member_info *m)
{
    uint32_t at = g->count++;
    if (at >= NAMED_MAX)
        return;
    for (; at > 0 && strcmp(m->name, g->first[at - 1].name) < 0; at--)
        g->first[at] = g->first[at - 1];
    g->first[at] = *m;
}

static void note(struct survey *s, const struct sl_member_info *m)
{
    uint32_t zone = 0;
    add(&s->of_status[m->status], m);
    if (m->status >= SL_STATUS_PENDING)
        add(&s->idle, m);
    if (m->status == SL_STATUS_UNREACHABLE && !has_alarm(&s->info, ZONE, m->zone))
        add(&s->lost, m);
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        if (m->status == SL_STATUS_ALIVE && m->paths[plane] == SL_PATH_DOWN)
            add(&s->silent[plane], m);
    }
    if (m->status != SL_STATUS_DEAD)
        return;
    while (zone < ZONES_MAX && s->dead[zone].count > 0 &&
           strcmp(s->dead[zone].first[0].zone, m->zone) != 0)
        zone++;
    add(&s->dead[zone], m);
}

/* ---- texts ---- */

__attribute__((format(printf, 2, 3))) static void say(json_t *text, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_array_append_new(text, json_vsprintf(format, arguments));
    va_end(arguments);
}

/* mark: "name" or "code". */
static void say_marked(json_t *text, const char *mark, const char *words)
{
    json_array_append_new(text, json_pack("{s:o}", mark, sl_text_json(words)));
}

/* Writes "12,345". */
static void say_count(json_t *text, uint32_t count)
{
    if (count >= 1000)
        say_count(text, count / 1000);
    say(text, count >= 1000 ? ",%03u" : "%u", count % 1000);
}

/* What is said of one member, and of several. */
struct words {
    const char *one, *many;
};

static const struct words ARE_DEAD = {"is dead", "are dead"},
                          ARE_SILENT = {"is not responding", "are not responding"},
                          ARE_LOST = {"is unreachable from this node",
                                      "are unreachable from this node"},
                          ARE_IDLE = {"receives no traffic", "receive no traffic"};

/* Writes "n4 and n5 are dead", or "412 members are dead". Returns `text`. */
static json_t *say_members(json_t *text, const struct group *g, struct words words)
{
    for (uint32_t i = 0; g->count <= NAMED_MAX && i < g->count; i++) {
        if (i > 0)
            say(text, i + 1 == g->count ? " and " : ", ");
        say_marked(text, "name", g->first[i].name);
    }
    if (g->count > NAMED_MAX)
        say_count(text, g->count);
    say(text, " %s%s", g->count > NAMED_MAX ? "members " : "",
        g->count == 1 ? words.one : words.many);
    return text;
}

/* ---- what is wrong, each with its advice ---- */

/* Adds a problem of a group, unless that is empty. Returns it, or NULL, to which jansson adds
 * nothing. */
static json_t *add_problem(json_t *list, const char *status, const struct group *g,
                           struct words words)
{
    if (g->count == 0)
        return NULL;
    json_t *problem = json_pack("{s:s, s:n, s:o, s:[], s:n, s:o}", "status", status, "kind", "text",
                                say_members(json_array(), g, words), "advice", "since_ns", "member",
                                g->count == 1 ? sl_text_json_id(g->first[0].id) : json_null());
    return json_array_append_new(list, problem) == 0 ? problem : NULL;
}

/* Whether a shell takes the name as it is, and `starling` does not take it for an option. */
static bool is_plain(const char *name)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    return name[0] != '-' && name[strspn(name, plain)] == '\0';
}

static void advise_on_deaths(json_t *advice, const struct group *g)
{
    char command[32 + NAMED_MAX * sizeof(g->first[0].name)] = "starling remove";
    bool are_plain = true;
    if (g->count > NAMED_MAX) {
        say(advice, "simultaneous failures usually have a common cause. Check shared power, "
                    "switches, and links");
        return;
    }
    for (uint32_t i = 0; i < g->count; i++) {
        are_plain &= is_plain(g->first[i].name);
        strcat(strcat(command, " "), g->first[i].name);
    }
    say(advice, g->count == 1 ? "check the host. If it will not come back: "
                              : "check the hosts. If they will not come back: ");
    say_marked(advice, "code", are_plain ? command : "starling remove NAME");
}

static void add_deaths(json_t *list, const struct group *g, bool has_one_zone)
{
    json_t *problem = add_problem(list, "dead", g, ARE_DEAD),
           *text = json_object_get(problem, "text");
    if (problem == NULL)
        return;
    say(text, has_one_zone ? ", in zone " : ", in other zones");
    if (has_one_zone)
        say_marked(text, "name", g->first[0].zone);
    if (g->count == 1)
        say(text, ", at %s", sl_endpoint_text(sl_member_endpoint(&g->first[0])).text);
    advise_on_deaths(json_object_get(problem, "advice"), g);
}

static void add_paths(json_t *list, const struct survey *s)
{
    json_t *problem = add_problem(list, "unreachable", &s->lost, ARE_LOST);
    say(json_object_get(problem, "advice"),
        "check the routes and firewalls between them and this host: ");
    say_marked(json_object_get(problem, "advice"), "code", "starling doctor");
    /* An alarm of a whole plane says it all. */
    for (uint32_t plane = 0; plane < SL_PLANES && !has_alarm(&s->info, PLANE, NULL); plane++) {
        problem = add_problem(list, "alarm", &s->silent[plane], ARE_SILENT);
        say(json_object_get(problem, "text"), " in plane %s", sl_plane_name(plane));
        say(json_object_get(problem, "advice"),
            "check the cables, switch ports, and addresses in that plane: ");
        say_marked(json_object_get(problem, "advice"), "code", "starling members --paths");
    }
}

/* These need no advice, because they pass by themselves or are intended. */
static void add_notes(json_t *list, const struct survey *s)
{
    add_problem(list, "suspect", &s->of_status[SL_STATUS_SUSPECT], ARE_SILENT);
    for (uint32_t status = SL_STATUS_PENDING; status < SL_STATUS_COUNT; status++) {
        json_t *problem = add_problem(list, "idle", &s->of_status[status], ARE_IDLE);
        say(json_object_get(problem, "text"), ": %s", sl_member_status_name(status));
    }
}

/* Adds the node's alarms of one kind, the latest first; NULL: all except the grave ones. */
static void add_alarms(json_t *list, const struct sl_node_info *info, const char *kind)
{
    for (uint32_t i = info->alarm_count; i > 0; i--) {
        const struct sl_alarm *t = &info->alarms[i - 1];
        const bool is_of_zone = strcmp(t->kind, ZONE) == 0;
        const bool is_grave =
            is_of_zone || strcmp(t->kind, ALONE) == 0 || strcmp(t->kind, OWNER) == 0;
        if (kind != NULL ? strcmp(t->kind, kind) != 0 : is_grave)
            continue;
        json_array_append_new(list, json_pack("{s:s, s:o, s:[o], s:[o], s:I, s:n}", "status",
                                              is_of_zone ? "unreachable" : "alarm", "kind",
                                              sl_text_json(t->kind), "text", sl_text_json(t->text),
                                              "advice", sl_text_json(t->advice), "since_ns",
                                              (json_int_t)t->since_ns, "member"));
    }
}

/* ---- the title ---- */

static void begin_sentence(json_t *title)
{
    if (json_array_size(title) > 0)
        say(title, ". ");
}

/* Writes a sentence around the subject of each alarm of one kind. */
static void say_subjects(json_t *title, const struct sl_node_info *info, const char *kind,
                         const char *before, const char *after)
{
    for (uint32_t i = 0; i < info->alarm_count; i++) {
        if (strcmp(info->alarms[i].kind, kind) != 0)
            continue;
        begin_sentence(title);
        say(title, "%s ", before);
        say_marked(title, "name", info->alarms[i].subject);
        say(title, " %s", after);
    }
}

static void say_failures(json_t *title, const struct survey *s)
{
    say_subjects(title, &s->info, OWNER, "Group", "has no owner");
    say_subjects(title, &s->info, ZONE, "Zone", "is unreachable");
    if (s->of_status[SL_STATUS_DEAD].count > 0) {
        begin_sentence(title);
        say_members(title, &s->of_status[SL_STATUS_DEAD], ARE_DEAD);
    }
    if (s->lost.count > 0) {
        begin_sentence(title);
        say_members(title, &s->lost, ARE_LOST);
    }
}

static void say_without_failures(json_t *title, const struct survey *s)
{
    const uint32_t alive = s->info.members_by_status[SL_STATUS_ALIVE], alarms = s->info.alarm_count;
    if (s->of_status[SL_STATUS_SUSPECT].count > 0) {
        say_members(title, &s->of_status[SL_STATUS_SUSPECT], ARE_SILENT);
    } else if (alarms > 0) {
        say_marked(title, "name", s->info.self.name);
        say(title, " has %u alarm%s", alarms, alarms > 1 ? "s" : "");
    } else if (s->idle.count > 0) {
        say_count(title, alive);
        say(title, " of ");
        say_count(title, alive + s->idle.count);
        say(title, " members are up: ");
        say_members(title, &s->idle, ARE_IDLE);
    } else if (alive == 1) {
        say(title, "The only member is alive");
    } else {
        say(title, "All ");
        say_count(title, alive);
        say(title, " members are alive");
    }
}

static json_t *title_of(const struct survey *s)
{
    json_t *title = json_array();
    if (is_isolated(&s->info)) {
        say_marked(title, "name", s->info.self.name);
        say(title, " is isolated: no other member responds to it");
    } else {
        say_failures(title, s);
    }
    if (json_array_size(title) == 0)
        say_without_failures(title, s);
    say(title, ".");
    return title;
}

/* ---- the request ---- */

/* A node that is cut off does not know what has become of the others, so it says that first. */
static json_t *judge(const struct survey *s)
{
    json_t *list = json_array();
    if (is_isolated(&s->info))
        add_alarms(list, &s->info, ALONE);
    add_alarms(list, &s->info, OWNER);
    add_alarms(list, &s->info, ZONE);
    for (uint32_t zone = 0; zone <= ZONES_MAX; zone++)
        add_deaths(list, &s->dead[zone], zone < ZONES_MAX);
    if (!is_isolated(&s->info))
        add_alarms(list, &s->info, ALONE);
    const bool is_bad = json_array_size(list) > 0;
    add_paths(list, s);
    add_alarms(list, &s->info, NULL);
    const bool warns = json_array_size(list) > 0 || s->of_status[SL_STATUS_SUSPECT].count > 0;
    add_notes(list, s);
    return json_pack("{s:s, s:o, s:o}", "level",
                     is_bad  ? "bad"
                     : warns ? "warn"
                             : "good",
                     "title", title_of(s), "problems", list);
}

int sl_problems_answer(struct sl_call *call)
{
    const struct sl_node_access *node = call->node;
    struct sl_member_info page[SL_CALL_ITEMS] = {0};
    if (call->is_first && (call->memory = calloc(1, sizeof(struct survey))) == NULL)
        return -ENOMEM;
    struct survey *s = call->memory;
    const struct sl_member_query query = {.after_id = call->after, .only_unwell = true};
    const int error = call->is_first ? node->info(node->context, &s->info) : 0;
    const int count = error != 0 ? error : node->search(node->context, &query, page, SL_CALL_ITEMS);
    for (int i = 0; i < count; i++) {
        call->after = page[i].id;
        note(s, &page[i]);
    }
    return sl_call_page(count) != 0 ? sl_call_page(count) : sl_call_answer(call, judge(s));
}
