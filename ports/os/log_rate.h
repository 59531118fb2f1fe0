/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Limits log lines of one kind to one per second. The first is written at once. Later, the latest
 * held-back line is written with the number of the others and, optionally, their names. One
 * thread. */
#include <stdint.h>

#include "lib/api/macros.h"
#include "ports/os/log_event.h"

__BEGIN_DECLS

#define SL_LOG_RATE_NS          SL_SECOND_NS
#define SL_LOG_RATE_TEXT_BYTES  640 /* longer lines are cut */
/* Room for the names, which must fit into one line beside a message about a member. */
#define SL_LOG_RATE_NAMES_BYTES 768

struct sl_log_rate {
    uint64_t next_ns; /* no line before this; 0: none was written yet */
    uint64_t held;    /* lines held back until then */
    enum sl_log_level level;
    struct sl_log_event event;
    char text[SL_LOG_RATE_TEXT_BYTES];   /* the latest held line */
    char names[SL_LOG_RATE_NAMES_BYTES]; /* names from the other held lines: "a, b"; or empty */
};

/* now_ns: any clock that never goes back. */
void sl_log_rate_line(struct sl_log_rate *rate, uint64_t now_ns, enum sl_log_level level,
                      const struct sl_log_event *event, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* Records the name in the held line, before the next line replaces it. If there is no room for the
 * name, the held line is written at once, so that no name is lost. */
void sl_log_rate_name(struct sl_log_rate *rate, const char *name);

/* Writes the line that was held back, if it is due. Call it often. */
void sl_log_rate_flush(struct sl_log_rate *rate, uint64_t now_ns);

/* Writes it at once, before the program ends. */
void sl_log_rate_finish(struct sl_log_rate *rate);

__END_DECLS
