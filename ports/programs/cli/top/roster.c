/* SPDX-License-Identifier: BSD-3-Clause */
/* Member cache of `starling top`. */
#include "ports/programs/cli/top/roster.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/host/word.h"
#include "ports/programs/cli/event_show.h"
#include "ports/programs/cli/member.h"
#include "ports/programs/cli/text.h"

void sl_top_events_add(struct sl_top_events *events, const json_t *event)
{
    const char *status = sl_json_get_text(event, "status");
    struct sl_top_event *e = &events->latest[events->count++ % SL_TOP_EVENTS];
    *e = (struct sl_top_event){
        .id = sl_json_get_id(event, "id"),
        .time_ns = sl_json_get_u64(event, "time_ns"),
        .status = sl_member_status_from_name(
            sl_json_field_equals(event, "previous_status", status) ? "" : status),
    };
    FILE *out = fmemopen(e->text, sizeof(e->text) - 1, "w");
    if (out == NULL)
        return;
    sl_event_write(out, event);
    fclose(out);
}

const struct sl_top_event *sl_top_events_get_recent(const struct sl_top_events *events, size_t back)
{
    if (back >= SL_TOP_EVENTS || back >= events->count)
        return NULL;
    return &events->latest[(events->count - 1 - back) % SL_TOP_EVENTS];
}

/* Returns when the member got its status, if an event after `after_ns` shows it; otherwise 0. */
static uint64_t find_status_change_ns(const struct sl_top_events *events,
                                      const struct sl_member_info *m, uint64_t after_ns)
{
    const struct sl_top_event *e;
    for (size_t back = 0; (e = sl_top_events_get_recent(events, back)) != NULL; back++) {
        if (e->id == m->id && e->status == m->status)
            return e->time_ns > after_ns ? e->time_ns : 0;
    }
    return 0;
}

/* Estimate when a member entered its status. `old` is its previous entry, or NULL if it is new. */
static uint64_t status_since_ns(const struct sl_top_events *events, const struct sl_member_info *m,
                                const struct sl_member_info *old, uint64_t old_ns, uint64_t now_ns)
{
    uint64_t by_event_ns = find_status_change_ns(events, m, old_ns);
    if (by_event_ns != 0)
        return by_event_ns;
    if (old != NULL)
        return old->status == m->status ? old_ns : now_ns;
    /*
     * For an alive member, use its generation number, which is normally its start time in seconds.
     */
    return m->status == SL_STATUS_ALIVE ? sl_word_generation(m->word) * SL_SECOND_NS : 0;
}

static int replace_roster_slice(struct sl_top_slice *slice, const struct sl_member_info *members,
                                size_t count, const struct sl_top_events *events, uint64_t now_ns)
{
    struct sl_top_entry *old = slice->entries, *entries = calloc(count + 1, sizeof(*entries));
    if (entries == NULL)
        return -ENOMEM;
    for (size_t i = 0, at = 0; i < count; i++) {
        const struct sl_member_info *m = &members[i];
        while (at < slice->count && old[at].member.id < m->id)
            at++;
        bool was_known = at < slice->count && old[at].member.id == m->id;
        entries[i].member = *m;
        entries[i].since_ns = status_since_ns(events, m, was_known ? &old[at].member : NULL,
                                              was_known ? old[at].since_ns : 0, now_ns);
    }
    free(old);
    *slice = (struct sl_top_slice){entries, count};
    return 0;
}

int sl_top_roster_update(struct sl_top_roster *roster, const struct sl_member_list *members,
                         const struct sl_top_events *events, uint64_t now_ns)
{
    int error = 0;
    roster->count = 0;
    for (size_t i = 0, first = 0, end = 0; i < SL_SLICES; i++, first = end) {
        while (end < members->count && members->all[end].id / SL_SLICE_IDS == i)
            end++;
        if (members->slices[i] && error == 0)
            error =
                replace_roster_slice(&roster->slices[i], end > first ? &members->all[first] : NULL,
                                     end - first, events, now_ns);
        roster->count += roster->slices[i].count;
    }
    return error;
}

static bool matches_filter(const struct sl_member_info *m, const char *filter)
{
    char endpoint[SL_ENDPOINT_TEXT_BYTES];
    if (filter[0] == '\0' || strcasestr(m->name, filter) != NULL ||
        strcasestr(m->zone, filter) != NULL || strcasestr(m->tags, filter) != NULL ||
        strcasestr(sl_member_status(m), filter) != NULL)
        return true;
    sl_text_format_endpoint(endpoint, sl_member_endpoint(m));
    return strcasestr(endpoint, filter) != NULL;
}

/* Return the sort rank of a member's status; 0 is the most urgent. */
static int urgency_rank(const struct sl_member_info *m)
{
    static const uint8_t ranks[SL_STATUS_COUNT] = {
        [SL_STATUS_SUSPECT] = 0, [SL_STATUS_UNREACHABLE] = 1, [SL_STATUS_DEAD] = 2,
        [SL_STATUS_REVOKED] = 3, [SL_STATUS_LEFT] = 4,        [SL_STATUS_REMOVED] = 4,
        [SL_STATUS_PENDING] = 5, [SL_STATUS_MAINTENANCE] = 6, [SL_STATUS_DRAINING] = 7,
        [SL_STATUS_EXPIRED] = 3, [SL_STATUS_UNHEALTHY] = 3,   [SL_STATUS_ALIVE] = 8};
    return ranks[m->status];
}

static int compare_by_change_time(const struct sl_top_row *a, const struct sl_top_row *b)
{
    return (a->since_ns < b->since_ns) - (a->since_ns > b->since_ns);
}

static int compare_rows(const void *one, const void *other, void *context)
{
    static const char *const words[SL_TOP_COLUMNS] = {"name", "name", "zone", "name", "address"};
    const struct sl_top_row *a = one, *b = other;
    enum sl_top_column column = *(const enum sl_top_column *)context;
    int order = column == SL_TOP_STATUS ? urgency_rank(a->member) - urgency_rank(b->member) : 0;
    if (order == 0 && (column == SL_TOP_STATUS || column == SL_TOP_SINCE))
        order = compare_by_change_time(a, b);
    return order != 0 ? order : sl_member_find_comparator(words[column])(a->member, b->member);
}

/*
 * Partial sort: collect candidates for the first `wanted` rows at the front, and discard the worse
 * half whenever there are twice that many. Most rows then need only one comparison.
 */
static void partial_sort(struct sl_top_row *rows, size_t count, size_t wanted,
                         enum sl_top_column order)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        const struct sl_top_row row = rows[i];
        if (kept < i && compare_rows(&row, &rows[wanted - 1], &order) > 0)
            continue;
        rows[i] = rows[kept];
        rows[kept++] = row;
        if (kept == 2 * wanted) {
            qsort_r(rows, kept, sizeof(*rows), compare_rows, &order);
            kept = wanted;
        }
    }
    qsort_r(rows, kept, sizeof(*rows), compare_rows, &order);
}

size_t sl_top_roster_select_rows(const struct sl_top_roster *roster, const char *filter,
                                 enum sl_top_column order, size_t wanted, struct sl_top_row *rows)
{
    size_t count = 0;
    for (const struct sl_top_slice *s = roster->slices; s < roster->slices + SL_SLICES; s++) {
        for (size_t i = 0; i < s->count; i++) {
            if (matches_filter(&s->entries[i].member, filter))
                rows[count++] = (struct sl_top_row){&s->entries[i].member, s->entries[i].since_ns};
        }
    }
    partial_sort(rows, count, wanted, order);
    return count;
}
