/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Converts engine events to log messages and alarm changes. Runs on the control thread. */
#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"
#include "ports/os/plain_text.h"

struct sl_event_line {
    enum sl_log_level level;
    struct sl_log_event event;
    char text[SL_LOG_RATE_TEXT_BYTES]; /* empty if the event is logged elsewhere */
};

/* Return the structured log ID and fields for an event. */
struct sl_log_event sl_event_log_fields(const struct sl_feed_event *event);

/* Format the log message for an event. */
void sl_event_line(struct sl_event_line *line, const struct sl_feed_event *event);

/* Raise or clear the alarm that corresponds to an event, if any. */
void sl_event_update_alarms(struct sl_alarms *alarms, const struct sl_feed_event *event);
