/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Limits one kind of log message to one per second. The first is written immediately. After that,
 * only the latest is written, with the number of suppressed messages and, optionally, their
 * subjects' names. Not thread-safe.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "ports/os/log_event.h"

__BEGIN_DECLS

#define SL_LOG_RATE_NS          SL_SECOND_NS
#define SL_LOG_RATE_TEXT_BYTES  640 /* longer messages are truncated */
/* Size of the name list, which must fit on one line with a message about a member. */
#define SL_LOG_RATE_NAMES_BYTES 768

struct sl_log_rate {
    uint64_t next_ns; /* earliest time of the next message */
    uint64_t held;    /* number of messages deferred since the last one written */
    enum sl_log_level level;
    struct sl_log_event event;
    char text[SL_LOG_RATE_TEXT_BYTES];   /* the latest deferred message */
    char names[SL_LOG_RATE_NAMES_BYTES]; /* comma-separated subjects of suppressed messages */
};

/* Log a message, or defer it if the limit is reached. `now_ns` must be monotonic. */
void sl_log_rate_limited_line(struct sl_log_rate *rate, uint64_t now_ns, enum sl_log_level level,
                              const struct sl_log_event *event, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/*
 * Save the subject of the deferred message before the next one replaces it. If the name list is
 * full, write the message now so that no name is lost.
 */
void sl_log_rate_add_suppressed_name(struct sl_log_rate *rate, const char *name);

/* Write the deferred message if it is due. Call this periodically. */
void sl_log_rate_flush(struct sl_log_rate *rate, uint64_t now_ns);

/* Write the deferred message immediately. */
void sl_log_rate_force_flush(struct sl_log_rate *rate);

__END_DECLS
