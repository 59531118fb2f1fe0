/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/top/roster.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/api/macros.h"
#include "lib/starling/word.h"
#include "ports/cli/event_show.h"
#include "ports/cli/member.h"
#include "ports/cli/text.h"

void sl_top_events_add(struct sl_top_events *events, const json_t *event)
{
    const char *status = sl_json_text(event, "status");
    struct sl_top_event *e = &events->latest[events->count++ % SL_TOP_EVENTS];
    *e = (struct sl_top_event){
        .id = sl_json_id(event, "id"),
        .time_ns = sl_json_number(event, "time_ns"),
        .status = sl_member_status_of(sl_json_is(event, "previous_status", status) ? "" : status),
    };
    FILE *out = fmemopen(e->text, sizeof(e->text) - 1, "w");
    if (out == NULL)
        return;
    sl_event_write(out, event);
    fclose(out);
}

const struct sl_top_event *sl_top_events_back(const struct sl_top_events *events, size_t back)
{
    if (back >= SL_TOP_EVENTS || back >= events->count)
        return NULL;
    return &events->latest[(events->count - 1 - back) % SL_TOP_EVENTS];
}

/* Returns when the member got its status, if an event after `after_ns` shows it; otherwise 0. */
static uint64_t changed_ns(const struct sl_top_events *events, const struct sl_member_info *m,
                           uint64_t after_ns)
{
    const struct sl_top_event *e;
    for (size_t back = 0; (e = sl_top_events_back(events, back)) != NULL; back++) {
        if (e->id == m->id && e->status == m->status)
            return e->time_ns > after_ns ? e->time_ns : 0;
    }
    return 0;
}

/* old: the member as it was; NULL: it is new. */
static uint64_t since_ns(const struct sl_top_events *events, const struct sl_member_info *m,
                         const struct sl_member_info *old, uint64_t old_ns, uint64_t now_ns)
{
    uint64_t by_event_ns = changed_ns(events, m, old_ns);
    if (by_event_ns != 0)
        return by_event_ns;
    if (old != NULL)
        return old->status == m->status ? old_ns : now_ns;
    /* A generation is the time of the member's start, in seconds. */
    return m->status == SL_STATUS_ALIVE ? sl_word_generation(m->word) * SL_SECOND_NS : 0;
}

int sl_top_roster_make(struct sl_top_roster *roster, struct sl_member_list *members,
                       const struct sl_top_roster *before, const struct sl_top_events *events,
                       uint64_t now_ns)
{
    const struct sl_member_list *old = &before->members;
    size_t at = 0;
    *roster = (struct sl_top_roster){.members = *members,
                                     .since_ns = calloc(members->count + 1, sizeof(uint64_t))};
    *members = (struct sl_member_list){0};
    if (roster->since_ns == NULL) {
        sl_top_roster_free(roster);
        return -ENOMEM;
    }
    for (size_t i = 0; i < roster->members.count; i++) {
        const struct sl_member_info *m = &roster->members.all[i];
        while (at < old->count && old->all[at].id < m->id)
            at++;
        bool was_known = at < old->count && old->all[at].id == m->id;
        roster->since_ns[i] = since_ns(events, m, was_known ? &old->all[at] : NULL,
                                       was_known ? before->since_ns[at] : 0, now_ns);
    }
    return 0;
}

void sl_top_roster_free(struct sl_top_roster *roster)
{
    free(roster->members.all);
    free(roster->since_ns);
    *roster = (struct sl_top_roster){0};
}

static bool matches(const struct sl_member_info *m, const char *filter)
{
    char endpoint[SL_ENDPOINT_TEXT_BYTES];
    if (filter[0] == '\0' || strcasestr(m->name, filter) != NULL ||
        strcasestr(m->zone, filter) != NULL || strcasestr(m->tags, filter) != NULL ||
        strcasestr(sl_member_status(m), filter) != NULL)
        return true;
    sl_text_endpoint(endpoint, sl_member_endpoint(m));
    return strcasestr(endpoint, filter) != NULL;
}

/* 0: most in need of attention. */
static int rank(const struct sl_member_info *m)
{
    static const uint8_t ranks[SL_STATUS_COUNT] = {
        [SL_STATUS_SUSPECT] = 0, [SL_STATUS_UNREACHABLE] = 1, [SL_STATUS_DEAD] = 2,
        [SL_STATUS_REVOKED] = 3, [SL_STATUS_LEFT] = 4,        [SL_STATUS_REMOVED] = 4,
        [SL_STATUS_PENDING] = 5, [SL_STATUS_MAINTENANCE] = 6, [SL_STATUS_DRAINING] = 7,
        [SL_STATUS_ALIVE] = 8};
    return ranks[m->status];
}

static int by_since(const struct sl_top_row *a, const struct sl_top_row *b)
{
    return (a->since_ns < b->since_ns) - (a->since_ns > b->since_ns);
}

static int compare(const void *one, const void *other, void *context)
{
    static const char *const words[SL_TOP_COLUMNS] = {"name", "name", "zone", "name", "address"};
    const struct sl_top_row *a = one, *b = other;
    enum sl_top_column column = *(const enum sl_top_column *)context;
    int order = column == SL_TOP_STATUS ? rank(a->member) - rank(b->member) : 0;
    if (order == 0 && (column == SL_TOP_STATUS || column == SL_TOP_SINCE))
        order = by_since(a, b);
    return order != 0 ? order : sl_member_order_of(words[column])(a->member, b->member);
}

size_t sl_top_roster_rows(const struct sl_top_roster *roster, const char *filter,
                          enum sl_top_column order, struct sl_top_row *rows)
{
    size_t count = 0;
    for (size_t i = 0; i < roster->members.count; i++) {
        const struct sl_member_info *m = &roster->members.all[i];
        if (matches(m, filter))
            rows[count++] = (struct sl_top_row){.member = m, .since_ns = roster->since_ns[i]};
    }
    qsort_r(rows, count, sizeof(*rows), compare, &order);
    return count;
}
