/* SPDX-License-Identifier: BSD-3-Clause */
/* Log rate limiting. */
#include "ports/os/log_rate.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void sl_log_rate_finish(struct sl_log_rate *r)
{
    if (r->held > 1) {
        sl_log_add_number_field(&r->event, "more", r->held - 1);
        sl_log_event_line(r->level, &r->event, "%s (and %" PRIu64 " more like it%s%s)", r->text,
                          r->held - 1, r->names[0] != '\0' ? ": " : "", r->names);
    } else if (r->held == 1) {
        sl_log_event_line(r->level, &r->event, "%s", r->text);
    }
    r->held = 0;
    r->names[0] = '\0';
}

void sl_log_rate_add_name(struct sl_log_rate *r, const char *name)
{
    size_t used = strlen(r->names);
    if (r->held == 0)
        return;
    if (used + strlen(name) + sizeof(", ") > sizeof(r->names))
        sl_log_rate_finish(r);
    else
        snprintf(r->names + used, sizeof(r->names) - used, "%s%s", used > 0 ? ", " : "", name);
}

void sl_log_rate_flush(struct sl_log_rate *r, uint64_t now_ns)
{
    if (r->held == 0 || now_ns < r->next_ns)
        return;
    sl_log_rate_finish(r);
    r->next_ns = now_ns + SL_LOG_RATE_NS;
}

void sl_log_rate_limited_line(struct sl_log_rate *r, uint64_t now_ns, enum sl_log_level level,
                              const struct sl_log_event *event, const char *format, ...)
{
    va_list arguments;
    if (!sl_log_is_enabled(level))
        return;
    va_start(arguments, format);
    vsnprintf(r->text, sizeof(r->text), format, arguments);
    va_end(arguments);
    r->level = level;
    r->event = *event;
    r->held++;
    sl_log_rate_flush(r, now_ns);
}
