/* SPDX-License-Identifier: BSD-3-Clause */
/* Table of active alarms. */
#include "ports/management/alarms/alarms.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Subject of the limit-reached alarm that reports a full table of alarms. */
#define OVERFLOW_SUBJECT "alarms"

const char *sl_alarm_name(enum sl_alarm_kind kind)
{
    static const char *const names[] = {
#define SL_ALARM_NAME(name, text, level, description) text,
        SL_ALARMS(SL_ALARM_NAME)
#undef SL_ALARM_NAME
    };
    return names[kind];
}

enum sl_log_level sl_alarm_level(const char *kind)
{
    static const enum sl_log_level levels[] = {
#define SL_ALARM_LEVEL(name, text, level, description) SL_LOG_##level,
        SL_ALARMS(SL_ALARM_LEVEL)
#undef SL_ALARM_LEVEL
    };
    for (uint32_t i = 0; i < SL_ALARM_KINDS; i++) {
        if (strcmp(sl_alarm_name((enum sl_alarm_kind)i), kind) == 0)
            return levels[i];
    }
    return SL_LOG_WARNING;
}

static struct sl_log_event make_log_event(enum sl_alarm_kind kind, const char *subject,
                                          bool is_cleared)
{
    static const enum sl_log_id ids[] = {
#define SL_ALARM_ID(name, text, level, description) [SL_ALARM_##name] = SL_LOG_ID_ALARM_##name,
        SL_ALARMS(SL_ALARM_ID)
#undef SL_ALARM_ID
    };
    struct sl_log_event event = {.id = ids[kind]};
    sl_log_add_field(&event, "state", "%s", is_cleared ? "cleared" : "raised");
    sl_log_add_field(&event, "subject", "%s", subject);
    return event;
}

static bool alarm_matches(const struct sl_active_alarm *alarm, enum sl_alarm_kind kind,
                          const char *subject)
{
    return alarm->kind == kind &&
           (subject == NULL ||
            strncmp(alarm->shown.subject, subject, sizeof(alarm->shown.subject) - 1) == 0);
}

static uint32_t find_alarm(const struct sl_alarms *alarms, enum sl_alarm_kind kind,
                           const char *subject)
{
    uint32_t i = 0;
    while (i < alarms->count && !alarm_matches(&alarms->list[i], kind, subject))
        i++;
    return i;
}

static void remove_entry(struct sl_alarms *alarms, uint32_t i)
{
    memmove(&alarms->list[i], &alarms->list[i + 1],
            (alarms->count - i - 1) * sizeof(alarms->list[0]));
    alarms->count--;
}

static void clear_entry(struct sl_alarms *alarms, uint32_t i)
{
    struct sl_active_alarm cleared = alarms->list[i];
    remove_entry(alarms, i);
    const struct sl_log_event event = make_log_event(cleared.kind, cleared.shown.subject, true);
    sl_log_rate_limited_line(&alarms->lines[cleared.kind], alarms->now_ns, SL_LOG_NOTICE, &event,
                             "cleared (%s): %s", cleared.shown.kind, cleared.shown.text);
}

void sl_alarms_tick(struct sl_alarms *alarms, uint64_t now_ns, uint64_t time_ns)
{
    alarms->now_ns = now_ns;
    alarms->time_ns = time_ns;
    for (uint32_t i = alarms->count; i-- > 0;) {
        if (alarms->list[i].until_ns != 0 && alarms->list[i].until_ns <= now_ns)
            clear_entry(alarms, i);
    }
    if (alarms->count < SL_NODE_ALARMS_MAX)
        sl_alarms_clear(alarms, SL_ALARM_LIMIT_REACHED, OVERFLOW_SUBJECT);
    for (uint32_t kind = 0; kind < SL_ALARM_KINDS; kind++)
        sl_log_rate_flush(&alarms->lines[kind], now_ns);
}

/* Rank errors above warnings, and within each, the first alarm of a kind above further ones. */
static uint32_t rank_alarm(const struct sl_alarms *alarms, const struct sl_active_alarm *alarm,
                           uint32_t position)
{
    if (alarm_matches(alarm, SL_ALARM_LIMIT_REACHED, OVERFLOW_SUBJECT))
        return UINT32_MAX;
    const bool is_error = sl_alarm_level(alarm->shown.kind) == SL_LOG_ERROR;
    const bool is_first = find_alarm(alarms, alarm->kind, NULL) == position;
    return 2u * is_error + is_first;
}

/* Add an alarm to a full table, in place of the newest one of the lowest rank below its own. */
static void displace_entry(struct sl_alarms *alarms, const struct sl_active_alarm *alarm)
{
    uint32_t lowest = alarms->count, lowest_rank = rank_alarm(alarms, alarm, alarms->count);
    for (uint32_t i = alarms->count; i-- > 0;) {
        const uint32_t rank = rank_alarm(alarms, &alarms->list[i], i);
        if (rank < lowest_rank) {
            lowest = i;
            lowest_rank = rank;
        }
    }
    if (lowest == alarms->count)
        return;
    remove_entry(alarms, lowest);
    alarms->list[alarms->count++] = *alarm;
}

void sl_alarms_raise(struct sl_alarms *alarms, enum sl_alarm_kind kind, const char *subject,
                     uint64_t ttl_ns, const char *advice, const char *text, ...)
{
    struct sl_alarm alarm = {.since_ns = alarms->time_ns};
    va_list arguments;
    va_start(arguments, text);
    vsnprintf(alarm.text, sizeof(alarm.text), text, arguments);
    va_end(arguments);
    snprintf(alarm.kind, sizeof(alarm.kind), "%s", sl_alarm_name(kind));
    snprintf(alarm.subject, sizeof(alarm.subject), "%s", subject);
    snprintf(alarm.advice, sizeof(alarm.advice), "%s", advice);
    uint32_t i = find_alarm(alarms, kind, alarm.subject);
    bool known = i < alarms->count;
    const struct sl_log_event event = make_log_event(kind, alarm.subject, false);
    if (known)
        alarm.since_ns = alarms->list[i].shown.since_ns;
    if (!known || strcmp(alarms->list[i].shown.text, alarm.text) != 0)
        sl_log_rate_limited_line(&alarms->lines[kind], alarms->now_ns, sl_alarm_level(alarm.kind),
                                 &event, "%s: %s; %s", alarm.kind, alarm.text, alarm.advice);
    const struct sl_active_alarm active = {
        .kind = kind, .until_ns = ttl_ns != 0 ? alarms->now_ns + ttl_ns : 0, .shown = alarm};
    if (i < SL_NODE_ALARMS_MAX) {
        alarms->list[i] = active;
        alarms->count += !known;
        return;
    }
    displace_entry(alarms, &active);
    sl_alarms_raise(alarms, SL_ALARM_LIMIT_REACHED, OVERFLOW_SUBJECT, 0,
                    "resolve the listed alarms, and look for others in the log",
                    "the list of alarms is full, so some are omitted");
}

void sl_alarms_clear(struct sl_alarms *alarms, enum sl_alarm_kind kind, const char *subject)
{
    for (uint32_t i = alarms->count; i-- > 0;) {
        if (alarm_matches(&alarms->list[i], kind, subject))
            clear_entry(alarms, i);
    }
}

void sl_alarms_flush_final_logs(struct sl_alarms *alarms)
{
    for (uint32_t kind = 0; kind < SL_ALARM_KINDS; kind++)
        sl_log_rate_force_flush(&alarms->lines[kind]);
}

uint32_t sl_alarms_copy(const struct sl_alarms *alarms, struct sl_alarm out[SL_NODE_ALARMS_MAX])
{
    for (uint32_t i = 0; i < alarms->count; i++)
        out[i] = alarms->list[i].shown;
    return alarms->count;
}

const struct sl_alarm *sl_alarms_first_of_kind(const struct sl_alarms *alarms,
                                               enum sl_alarm_kind kind)
{
    const uint32_t i = find_alarm(alarms, kind, NULL);
    return i < alarms->count ? &alarms->list[i].shown : NULL;
}

bool sl_alarms_is_active(const struct sl_alarms *alarms, enum sl_alarm_kind kind)
{
    return find_alarm(alarms, kind, NULL) < alarms->count;
}

bool sl_alarms_all_links_down(const struct sl_alarms *alarms)
{
    return find_alarm(alarms, SL_ALARM_LINK_DOWN, "") < alarms->count ||
           (find_alarm(alarms, SL_ALARM_LINK_DOWN, "a") < alarms->count &&
            find_alarm(alarms, SL_ALARM_LINK_DOWN, "b") < alarms->count);
}
