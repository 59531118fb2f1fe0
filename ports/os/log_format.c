/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/log_format.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ports/os/character.h"

/* Private enterprise numbers qualify names of structured data (RFC 5424, 7.2.2); this one is for
 * programs without their own (RFC 5612). */
#define DATA_ID "starling@32473"

#define FACILITY_DAEMON 3

/* Levels as syslog(3) numbers them. */
static int severity(enum sl_log_level level)
{
    return (int)level + 3;
}

/* "2026-01-31T08:15:00.123+01:00", which ISO 8601 and RFC 3339 allow. */
static void put_time(char out[64], const struct timespec *when)
{
    struct tm local;
    char seconds[32], zone[16];
    localtime_r(&when->tv_sec, &local);
    strftime(seconds, sizeof(seconds), "%FT%T", &local);
    strftime(zone, sizeof(zone), "%z", &local);
    snprintf(out, 64, "%s.%03ld%.3s:%s", seconds, when->tv_nsec / 1000000, zone, zone + 3);
}

size_t sl_log_format(char *out, size_t out_bytes, enum sl_log_level level,
                     const struct timespec *when, const char *text)
{
    char time[64];
    size_t used;
    if (when != NULL) {
        put_time(time, when);
        used = (size_t)snprintf(out, out_bytes, "%s %s ", time, sl_log_level_name(level));
    } else {
        used = (size_t)snprintf(out, out_bytes, "<%d>", severity(level));
    }
    used += (size_t)snprintf(out + used, out_bytes - used, "starlingd: ");
    /* Names come from other nodes, so they may hold anything. */
    used += sl_character_clean(out + used, out_bytes - used - 1, text);
    out[used++] = '\n';
    out[used] = '\0';
    return used;
}

struct line {
    char *out;
    size_t used;
};

static void put(struct line *line, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void put(struct line *line, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int length =
        vsnprintf(line->out + line->used, SL_LOG_LINE_ROOM - line->used, format, arguments);
    va_end(arguments);
    line->used += (size_t)length;
    SL_ASSERT(line->used < SL_LOG_LINE_ROOM);
}

/* Without harmful characters, and with a backslash before each of `special`. */
static void put_escaped(struct line *line, const char *text, const char *special)
{
    char clean[SL_LOG_LINE_BYTES_MAX];
    sl_character_clean(clean, sizeof(clean), text);
    for (const char *at = clean; *at != '\0'; at++)
        put(line, strchr(special, *at) != NULL ? "\\%c" : "%c", *at);
}

static void put_json_fields(struct line *line, const struct sl_log_event *event)
{
    const char *value, *end = event->fields + event->bytes;
    for (const char *name = event->fields; name < end; name = value + strlen(value) + 1) {
        bool is_number = name[0] == '#';
        value = name + strlen(name) + 1;
        put(line, is_number ? ",\"%s\":" : ",\"%s\":\"", name + is_number);
        put_escaped(line, value, "\"\\");
        put(line, "%s", is_number ? "" : "\"");
    }
}

static void put_json(struct line *line, const struct sl_log_entry *e)
{
    char time[64];
    put_time(time, &e->when);
    put(line, "{\"time\":\"%s\",\"level\":\"%s\",\"id\":%d,\"event\":\"%s\",\"text\":\"", time,
        sl_log_level_name(e->level), (int)e->event->id, sl_log_event_name(e->event->id));
    put_escaped(line, e->text, "\"\\");
    put(line, "\"");
    put_json_fields(line, e->event);
    put(line, "}");
}

static void put_rfc5424(struct line *line, const struct sl_log_entry *e)
{
    char time[64];
    const char *value, *end = e->event->fields + e->event->bytes;
    put_time(time, &e->when);
    put(line, "<%d>1 %s %.255s starlingd %d %s [" DATA_ID " id=\"%d\"",
        FACILITY_DAEMON * 8 + severity(e->level), time, e->host, e->pid,
        sl_log_event_name(e->event->id), (int)e->event->id);
    for (const char *name = e->event->fields; name < end; name = value + strlen(value) + 1) {
        value = name + strlen(name) + 1;
        put(line, " %s=\"", name + (name[0] == '#'));
        put_escaped(line, value, "\"\\]");
        put(line, "\"");
    }
    put(line, "] ");
    put_escaped(line, e->text, "");
}

size_t sl_log_entry_format(char out[SL_LOG_LINE_ROOM], const struct sl_log_entry *e)
{
    _Static_assert(2 * (SL_LOG_LINE_BYTES_MAX + SL_LOG_FIELDS_BYTES) + 1024 < SL_LOG_LINE_ROOM,
                   "the longest line fits, with a backslash before every byte");
    struct line line = {.out = out};
    if (e->form == SL_LOG_TEXT)
        return sl_log_format(out, SL_LOG_LINE_BYTES_MAX + 64, e->level,
                             e->is_for_journal ? NULL : &e->when, e->text);
    if (e->is_for_journal)
        put(&line, "<%d>", severity(e->level));
    if (e->form == SL_LOG_JSON)
        put_json(&line, e);
    else
        put_rfc5424(&line, e);
    put(&line, "\n");
    return line.used;
}
