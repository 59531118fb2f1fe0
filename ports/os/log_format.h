/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The forms of a line of log. No state. */
#include "ports/os/log_event.h"

__BEGIN_DECLS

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
