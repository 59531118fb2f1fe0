/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Writes one line to stderr per event, for control code. The packet path has counters instead. Any
 * thread may call it: a line is one write, so lines of several threads do not mix. If nothing reads
 * stderr, lines are lost, but the program never waits. SIGPIPE must be ignored.
 *
 *   SL_LOG(SL_LOG_WARNING, "%s: link is down; check the cable", port);
 *
 * writes "2026-01-31T08:15:00.123+01:00 warning starlingd: eth0: link is down; check the cable", or
 * "<4>starlingd: eth0: ..." to systemd's journal, which has a clock of its own.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "ports/os/log_event.h"

__BEGIN_DECLS

enum sl_log_level {
    SL_LOG_ERROR,   /* a requested action failed, or the node does not do its work */
    SL_LOG_WARNING, /* an operator should look at it */
    SL_LOG_NOTICE,  /* normal, but important: started, stopped, joined */
    SL_LOG_INFO,
    SL_LOG_DEBUG,
};

enum sl_log_form {
    SL_LOG_TEXT,
    SL_LOG_JSON,    /* an object */
    SL_LOG_RFC5424, /* syslog's format, with the fields as structured data */
};

/* Call it on the control thread, before other threads start. */
void sl_log_set_form(enum sl_log_form form);

#define SL_LOG_LINE_BYTES_MAX 1024 /* longer lines are cut */

/* Lines above `level` are not written. Starts as SL_LOG_NOTICE. */
void sl_log_set_level(enum sl_log_level level);
bool sl_log_shows(enum sl_log_level level);

/* "error" .. "debug" */
const char *sl_log_level_name(enum sl_log_level level);

/* Detects whether stderr is systemd's journal (JOURNAL_STREAM), whose lines need no time stamp. */
void sl_log_find_journal(void);

/* Formats a whole line with its newline. Control characters, and marks that change the direction of
   text, become '?'. when: NULL for the journal. Returns its length. */
size_t sl_log_format(char *out, size_t out_bytes, enum sl_log_level level,
                     const struct timespec *when, const char *text);

/* Takes the text of lines in place of stderr, which belongs to another program. */
struct sl_log_sink {
    void (*take)(void *context, enum sl_log_level level, const char *text);
    void *context;
};

/* Passes this thread's lines to `to`; NULL: to stderr. Returns the former sink. */
const struct sl_log_sink *sl_log_divert(const struct sl_log_sink *to);

/* Number of lines that could not be written. */
uint64_t sl_log_lost(void);

/* If lines were lost and standard error takes lines again, writes how many are missing. false: it
 * still does not. */
bool sl_log_recover(void);

void sl_log_line(enum sl_log_level level, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#define SL_LOG(level, ...) sl_log_line(level, __VA_ARGS__)

/* Writes a line with an event id and fields, for programs that read the log (log_event.h). */
struct sl_log_event;
void sl_log_event_line(enum sl_log_level level, const struct sl_log_event *event,
                       const char *format, ...) __attribute__((format(printf, 3, 4)));

/* ---- the forms of a line; no state ---- */

/* Every line fits, with its newline. A pipe writes 4,096 bytes atomically (PIPE_BUF). */
#define SL_LOG_LINE_ROOM 4096

struct sl_log_entry {
    enum sl_log_form form;
    enum sl_log_level level;
    bool is_for_journal; /* the journal needs a priority before the line, and no time */
    struct timespec when;
    const struct sl_log_event *event;
    const char *host; /* a name without blanks */
    int pid;
    const char *text;
};

/* Returns the line's length. */
size_t sl_log_entry_format(char out[SL_LOG_LINE_ROOM], const struct sl_log_entry *entry);

__END_DECLS
