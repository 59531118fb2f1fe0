/* SPDX-License-Identifier: BSD-3-Clause */
/* Nonblocking log output in text, JSON, or RFC 5424 format. */
#include "ports/os/log.h"

#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "ports/os/plain_text.h"

static const char *const level_names[] = {"error", "warning", "notice", "info", "debug"};

/* Written by the control thread while it reads the configuration, read by every thread. */
static int max_level = SL_LOG_NOTICE;
static bool is_journal;
static enum sl_log_form form;
static char host[65] = "-"; /* "-" is the NILVALUE of RFC 5424 */

/* write_lock protects stderr and the variables below. */
static pthread_mutex_t write_lock = PTHREAD_MUTEX_INITIALIZER;
static uint64_t lost, lost_reported;
static bool has_partial_line; /* the last line was only written in part */

static thread_local const struct sl_log_sink *sink;

const struct sl_log_sink *sl_log_set_thread_sink(const struct sl_log_sink *to)
{
    const struct sl_log_sink *before = sink;
    sink = to;
    return before;
}

void sl_log_set_level(enum sl_log_level level)
{
    __atomic_store_n(&max_level, (int)level, __ATOMIC_RELAXED);
}

bool sl_log_is_enabled(enum sl_log_level level)
{
    return (int)level <= __atomic_load_n(&max_level, __ATOMIC_RELAXED);
}

const char *sl_log_level_name(enum sl_log_level level)
{
    return level_names[level];
}

void sl_log_detect_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    unsigned long long device, inode;
    struct stat file;
    bool matches = stream != NULL && sscanf(stream, "%llu:%llu", &device, &inode) == 2 &&
                   fstat(STDERR_FILENO, &file) == 0 && file.st_dev == device &&
                   file.st_ino == inode;
    __atomic_store_n(&is_journal, matches, __ATOMIC_RELAXED);
}

void sl_log_set_output_format(enum sl_log_form chosen)
{
    struct utsname names;
    form = chosen;
    if (uname(&names) == 0 && names.nodename[0] != '\0')
        snprintf(host, sizeof(host), "%s", names.nodename);
}

static size_t format_line(char line[SL_LOG_BUFFER_SIZE], enum sl_log_level level,
                          const struct sl_log_event *event, const char *text)
{
    struct sl_log_message message = {.form = form,
                                     .level = level,
                                     .is_for_journal =
                                         __atomic_load_n(&is_journal, __ATOMIC_RELAXED),
                                     .event = event,
                                     .host = host,
                                     .pid = getpid(),
                                     .text = text};
    clock_gettime(CLOCK_REALTIME, &message.when);
    return sl_log_message_format(line, &message);
}

/*
 * Write a line only if poll() reports stderr as writable, so that the write is unlikely to block.
 */
static bool write_line(const char *line, size_t bytes)
{
    struct pollfd fd = {.fd = STDERR_FILENO, .events = POLLOUT};
    if (poll(&fd, 1, 0) != 1 || (fd.revents & POLLOUT) == 0)
        return false;
    ssize_t written = write(STDERR_FILENO, line, bytes);
    if (written > 0)
        has_partial_line = written < (ssize_t)bytes;
    return written == (ssize_t)bytes;
}

/* Terminate a partially written line, so that the next message starts on a new one. */
static bool terminate_partial_line(void)
{
    return !has_partial_line || write_line("\n", 1);
}

/* Once stderr is writable again, first report how many messages were dropped. */
static bool report_dropped_lines(void)
{
    static const struct sl_log_event event = {.id = SL_LOG_ID_LINES_LOST};
    char line[SL_LOG_BUFFER_SIZE], text[128];
    if (lost == lost_reported)
        return true;
    snprintf(text, sizeof(text), "%llu log messages were dropped because stderr was blocked",
             (unsigned long long)(lost - lost_reported));
    bool written = write_line(line, format_line(line, SL_LOG_WARNING, &event, text));
    if (written)
        lost_reported = lost;
    return written;
}

uint64_t sl_log_dropped_count(void)
{
    return __atomic_load_n(&lost, __ATOMIC_RELAXED);
}

bool sl_log_report_dropped(void)
{
    pthread_mutex_lock(&write_lock);
    bool is_writable = terminate_partial_line() && report_dropped_lines();
    pthread_mutex_unlock(&write_lock);
    return is_writable;
}

static void write_event(enum sl_log_level level, const struct sl_log_event *event,
                        const char *format, va_list arguments)
{
    char text[SL_LOG_LINE_BYTES_MAX], line[SL_LOG_BUFFER_SIZE];
    if (!sl_log_is_enabled(level) || vsnprintf(text, sizeof(text), format, arguments) < 0)
        return;
    if (sink != NULL) {
        sink->on_message(sink->context, level, text);
        return;
    }
    size_t bytes = format_line(line, level, event, text);
    pthread_mutex_lock(&write_lock);
    if (!terminate_partial_line() || !report_dropped_lines() || !write_line(line, bytes))
        __atomic_store_n(&lost, lost + 1, __ATOMIC_RELAXED);
    pthread_mutex_unlock(&write_lock);
}

void sl_log_line(enum sl_log_level level, const char *format, ...)
{
    static const struct sl_log_event event = {.id = SL_LOG_ID_OTHER};
    va_list arguments;
    va_start(arguments, format);
    write_event(level, &event, format, arguments);
    va_end(arguments);
}

void sl_log_event_line(enum sl_log_level level, const struct sl_log_event *event,
                       const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    write_event(level, event, format, arguments);
    va_end(arguments);
}

/* ---- Formats ---- */

/*
 * Structured data IDs need a private enterprise number (RFC 5424, 7.2.2). Starling has none, so it
 * uses the one reserved for documentation (RFC 5612).
 */
#define DATA_ID "starling@32473"

#define FACILITY_DAEMON 3

/* Convert a level to its syslog(3) severity. */
static int syslog_severity(enum sl_log_level level)
{
    return (int)level + 3;
}

/* Format local time per RFC 3339, such as "2026-01-31T08:15:00.123+01:00". */
static void format_time(char out[64], const struct timespec *when)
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
        format_time(time, when);
        used = (size_t)snprintf(out, out_bytes, "%s %s ", time, sl_log_level_name(level));
    } else {
        used = (size_t)snprintf(out, out_bytes, "<%d>", syslog_severity(level));
    }
    used += (size_t)snprintf(out + used, out_bytes - used, "starlingd: ");
    /* Sanitize the text, which may contain untrusted names from other nodes. */
    used += sl_utf8_sanitize(out + used, out_bytes - used - 1, text);
    out[used++] = '\n';
    out[used] = '\0';
    return used;
}

struct line {
    char *out;
    size_t used;
};

__attribute__((format(printf, 2, 3))) static void append_format(struct line *line,
                                                                const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int length =
        vsnprintf(line->out + line->used, SL_LOG_BUFFER_SIZE - line->used, format, arguments);
    va_end(arguments);
    line->used += (size_t)length;
    SL_ASSERT(line->used < SL_LOG_BUFFER_SIZE);
}

/* Append sanitized text, escaping each character in `special` with a backslash. */
static void append_escaped(struct line *line, const char *text, const char *special)
{
    char clean[SL_LOG_LINE_BYTES_MAX];
    sl_utf8_sanitize(clean, sizeof(clean), text);
    for (const char *at = clean; *at != '\0'; at++)
        append_format(line, strchr(special, *at) != NULL ? "\\%c" : "%c", *at);
}

static void append_json_fields(struct line *line, const struct sl_log_event *event)
{
    const char *value, *end = event->fields + event->bytes;
    for (const char *name = event->fields; name < end; name = value + strlen(value) + 1) {
        bool is_number = name[0] == '#';
        value = name + strlen(name) + 1;
        append_format(line, is_number ? ",\"%s\":" : ",\"%s\":\"", name + is_number);
        append_escaped(line, value, "\"\\");
        append_format(line, "%s", is_number ? "" : "\"");
    }
}

static void format_json(struct line *line, const struct sl_log_message *m)
{
    char time[64];
    format_time(time, &m->when);
    append_format(line, "{\"time\":\"%s\",\"level\":\"%s\",\"id\":%d,\"event\":\"%s\",\"text\":\"",
                  time, sl_log_level_name(m->level), (int)m->event->id,
                  sl_log_event_name(m->event->id));
    append_escaped(line, m->text, "\"\\");
    append_format(line, "\"");
    append_json_fields(line, m->event);
    append_format(line, "}");
}

static void format_rfc5424(struct line *line, const struct sl_log_message *m)
{
    char time[64];
    const char *value, *end = m->event->fields + m->event->bytes;
    format_time(time, &m->when);
    append_format(line, "<%d>1 %s %.255s starlingd %d %s [" DATA_ID " id=\"%d\"",
                  FACILITY_DAEMON * 8 + syslog_severity(m->level), time, m->host, m->pid,
                  sl_log_event_name(m->event->id), (int)m->event->id);
    for (const char *name = m->event->fields; name < end; name = value + strlen(value) + 1) {
        value = name + strlen(name) + 1;
        append_format(line, " %s=\"", name + (name[0] == '#'));
        append_escaped(line, value, "\"\\]");
        append_format(line, "\"");
    }
    append_format(line, "] ");
    append_escaped(line, m->text, "");
}

size_t sl_log_message_format(char out[SL_LOG_BUFFER_SIZE], const struct sl_log_message *m)
{
    static_assert(2 * (SL_LOG_LINE_BYTES_MAX + SL_LOG_FIELDS_BYTES) + 1024 < SL_LOG_BUFFER_SIZE,
                  "the longest line fits, with a backslash before every byte");
    struct line line = {.out = out};
    if (m->form == SL_LOG_TEXT)
        return sl_log_format(out, SL_LOG_LINE_BYTES_MAX + 64, m->level,
                             m->is_for_journal ? NULL : &m->when, m->text);
    if (m->is_for_journal)
        append_format(&line, "<%d>", syslog_severity(m->level));
    if (m->form == SL_LOG_JSON)
        format_json(&line, m);
    else
        format_rfc5424(&line, m);
    append_format(&line, "\n");
    return line.used;
}
