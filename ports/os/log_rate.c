/* SPDX-License-Identifier: BSD-3-Clause */
/* Log rate limiting. */
#include "ports/os/log_rate.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void sl_log_rate_force_flush(struct sl_log_rate *rate)
{
    if (rate->held > 1) {
        sl_log_add_number_field(&rate->event, "more", rate->held - 1);
        sl_log_event_line(rate->level, &rate->event, "%s (and %" PRIu64 " more like it%s%s)",
                          rate->text, rate->held - 1, rate->names[0] != '\0' ? ": " : "",
                          rate->names);
    } else if (rate->held == 1) {
        sl_log_event_line(rate->level, &rate->event, "%s", rate->text);
    }
    rate->held = 0;
    rate->names[0] = '\0';
}

void sl_log_rate_add_suppressed_name(struct sl_log_rate *rate, const char *name)
{
    size_t used = strlen(rate->names);
    if (rate->held == 0)
        return;
    if (used + strlen(name) + sizeof(", ") > sizeof(rate->names))
        sl_log_rate_force_flush(rate);
    else
        snprintf(rate->names + used, sizeof(rate->names) - used, "%s%s", used > 0 ? ", " : "",
                 name);
}

void sl_log_rate_flush(struct sl_log_rate *rate, uint64_t now_ns)
{
    if (rate->held == 0 || now_ns < rate->next_ns)
        return;
    sl_log_rate_force_flush(rate);
    rate->next_ns = now_ns + SL_LOG_RATE_NS;
}

void sl_log_rate_limited_line(struct sl_log_rate *rate, uint64_t now_ns, enum sl_log_level level,
                              const struct sl_log_event *event, const char *format, ...)
{
    va_list arguments;
    if (!sl_log_is_enabled(level))
        return;
    va_start(arguments, format);
    vsnprintf(rate->text, sizeof(rate->text), format, arguments);
    va_end(arguments);
    rate->level = level;
    rate->event = *event;
    rate->held++;
    sl_log_rate_flush(rate, now_ns);
}
