/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Logging to stderr for control code; the packet path uses counters instead. Thread-safe: each line
 * is a single write. If stderr would block, the line is dropped. SIGPIPE must be ignored.
 *
 *   SL_LOG(SL_LOG_WARNING, "%s: link is down", port);
 *
 * writes "2026-01-31T08:15:00.123+01:00 warning starlingd: eth0: link is down". For the systemd
 * journal, a priority prefix such as "<4>" replaces the time and level.
 */
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "ports/os/log_event.h"

__BEGIN_DECLS

enum sl_log_level {
    SL_LOG_ERROR,   /* a requested action failed, or the node is out of service */
    SL_LOG_WARNING, /* needs an operator's attention */
    SL_LOG_NOTICE,  /* normal, but important: started, stopped, joined */
    SL_LOG_INFO,
    SL_LOG_DEBUG,
};

enum sl_log_form {
    SL_LOG_TEXT,
    SL_LOG_JSON,    /* one JSON object per line */
    SL_LOG_RFC5424, /* syslog's format, with the fields as structured data */
};

/* Select the output format. Call this before starting other threads. */
void sl_log_set_output_format(enum sl_log_form form);

#define SL_LOG_LINE_BYTES_MAX 1024 /* longer messages are truncated */

/* Suppress messages less severe than `level`. The default is SL_LOG_NOTICE. */
void sl_log_set_level(enum sl_log_level level);
bool sl_log_is_enabled(enum sl_log_level level);

/* Return the lowercase name of a level. */
const char *sl_log_level_name(enum sl_log_level level);

/* Detects whether stderr is systemd's journal (JOURNAL_STREAM), whose lines need no time stamp. */
void sl_log_detect_journal(void);

/*
 * Format a text line, including the newline, and return its length. Control and invisible
 * characters become '?'. If `when` is NULL, use the journal format.
 */
size_t sl_log_format(char *out, size_t out_bytes, enum sl_log_level level,
                     const struct timespec *when, const char *text);

/* Callback that receives log messages when stderr belongs to a host application. */
struct sl_log_sink {
    void (*on_message)(void *context, enum sl_log_level level, const char *text);
    void *context;
};

/*
 * Redirect this thread's messages to a sink, or to stderr if `to` is NULL. Return the previous
 * sink.
 */
const struct sl_log_sink *sl_log_set_thread_sink(const struct sl_log_sink *to);

/* Number of lines that could not be written. */
uint64_t sl_log_dropped_count(void);

/* Log the number of dropped messages, if any. Return false if stderr is still blocked. */
bool sl_log_report_dropped(void);

void sl_log_line(enum sl_log_level level, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#define SL_LOG(level, ...) sl_log_line(level, __VA_ARGS__)

/* Writes a line with an event id and fields, for programs that read the log (log_event.h). */
struct sl_log_event;
void sl_log_event_line(enum sl_log_level level, const struct sl_log_event *event,
                       const char *format, ...) __attribute__((format(printf, 3, 4)));

/* ---- Stateless formatting ---- */

/* Fits the longest line with its newline. Equals PIPE_BUF, so writes to a pipe are atomic. */
#define SL_LOG_BUFFER_SIZE 4096

struct sl_log_message {
    enum sl_log_form form;
    enum sl_log_level level;
    bool is_for_journal; /* add a priority prefix; the text format also omits time and level */
    struct timespec when;
    const struct sl_log_event *event;
    const char *host; /* must not contain spaces */
    int pid;
    const char *text;
};

/* Format a message as one newline-terminated line, and return its length. */
size_t sl_log_message_format(char out[SL_LOG_BUFFER_SIZE], const struct sl_log_message *message);

__END_DECLS
