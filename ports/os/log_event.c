/* SPDX-License-Identifier: BSD-3-Clause */
/* Structured log fields. */
#include "ports/os/log_event.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

const char *sl_log_event_name(enum sl_log_id id)
{
    switch (id) {
#define SL_LOG_EVENT_NAME(name, number, text) \
    case SL_LOG_ID_##name:                    \
        return text;
        SL_LOG_EVENTS(SL_LOG_EVENT_NAME)
#undef SL_LOG_EVENT_NAME
    }
    return "other";
}

static void append_field(struct sl_log_event *e, const char *mark, const char *name,
                         const char *value)
{
    size_t free_bytes = sizeof(e->fields) - e->bytes;
    size_t bytes = strlen(mark) + strlen(name) + strlen(value) + 2;
    if (bytes > free_bytes)
        return;
    snprintf(e->fields + e->bytes, free_bytes, "%s%s%c%s", mark, name, '\0', value);
    e->bytes += (uint32_t)bytes;
}

void sl_log_add_field(struct sl_log_event *e, const char *name, const char *format, ...)
{
    char value[SL_LOG_FIELDS_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(value, sizeof(value), format, arguments);
    va_end(arguments);
    if (value[0] != '\0')
        append_field(e, "", name, value);
}

void sl_log_add_number_field(struct sl_log_event *e, const char *name, uint64_t value)
{
    char text[24];
    snprintf(text, sizeof(text), "%" PRIu64, value);
    append_field(e, "#", name, text);
}
