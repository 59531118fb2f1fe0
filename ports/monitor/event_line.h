/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Turns an event of the engine into a log line, and into the start or the end of an alarm. Control
 * thread. */
#include "lib/api/node_access.h"
#include "ports/monitor/alarms.h"
#include "ports/os/plain_text.h"

struct sl_event_line {
    enum sl_log_level level;
    struct sl_log_event event;
    char text[SL_LOG_RATE_TEXT_BYTES]; /* empty: the alarm's own line is enough */
};

/* The event's id in the log, and its fields. */
struct sl_log_event sl_event_log(const struct sl_feed_event *event);

void sl_event_line(struct sl_event_line *line, const struct sl_feed_event *event);

void sl_event_alarms(struct sl_alarms *alarms, const struct sl_feed_event *event);
