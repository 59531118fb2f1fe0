/* SPDX-License-Identifier: BSD-3-Clause */
/* Event formatting for `starling events` and `starling top`. */
#include "ports/programs/cli/event_show.h"

#include <inttypes.h>

#include "ports/programs/cli/text.h"

/* Write a label and a field's value. Returns false and writes nothing if the value is empty. */
static bool write_field(FILE *out, const char *label, const json_t *event, const char *name)
{
    char clean[10 * SL_USER_EVENT_BYTES_MAX];
    sl_text_sanitize(clean, sizeof(clean), sl_json_get_text(event, name));
    return clean[0] != '\0' && fprintf(out, "  %s%s", label, clean) > 0;
}

static void write_user_event(FILE *out, const json_t *event)
{
    char bytes[SL_USER_EVENT_BYTES_MAX];
    if (write_field(out, "", event, "event"))
        fprintf(out, "  time %" PRIu64, sl_json_get_u64(event, "lamport_time"));
    if (sl_json_has_field(event, "base64"))
        fprintf(out, "  (binary, %zd bytes)",
                sl_json_get_bytes(event, "payload", bytes, sizeof(bytes)));
    write_field(out, "", event, "payload");
}

static void write_bfd_event(FILE *out, const json_t *event)
{
    char duration[32];
    sl_text_format_duration(duration, sizeof(duration), sl_json_get_u64(event, "duration_ns"));
    write_field(out, "at ", event, "endpoint");
    fprintf(out, "  after %s %s", duration, sl_json_has_field(event, "cause") ? "up" : "down");
    write_field(out, "", event, "cause");
}

static void write_member_event(FILE *out, const json_t *event)
{
    write_field(out, "accused by ", event,
                sl_json_has_field(event, "accuser_name") ? "accuser_name" : "accuser");
    write_field(out, sl_json_field_equals(event, "type", "joined") ? "via seed " : "at ", event,
                "endpoint");
}

bool sl_event_is_derived(const json_t *event)
{
    return sl_json_field_equals(event, "type", "up") ||
           sl_json_field_equals(event, "type", "down") ||
           sl_json_field_equals(event, "type", "log") ||
           sl_json_field_equals(event, "type", "up-set-changed");
}

void sl_event_write(FILE *out, const json_t *event)
{
    fprintf(out, "%-16s", sl_text_sanitized_json_field(event, "type").text);
    if (!write_field(out, "", event, "name"))
        fputs("  -", out);
    if (sl_json_field_equals(event, "type", "user") ||
        sl_json_field_equals(event, "type", "message"))
        write_user_event(out, event);
    else if (sl_json_has_field(event, "duration_ns"))
        write_bfd_event(out, event);
    else if (write_field(out, "", event, "group"))
        write_field(out, "", event, "cause");
    else if (!write_field(out, "plane ", event, "plane") &&
             !write_field(out, "", event, "service") && !write_field(out, "", event, "cause") &&
             !write_field(out, "", event, "detail"))
        write_member_event(out, event);
}

int sl_event_show(const struct sl_cli *cli, json_t *event, bool is_verbose)
{
    char when[SL_TIME_TEXT_BYTES];
    if (cli->json)
        return sl_cli_print_json(cli, json_incref(event), JSON_COMPACT);
    sl_text_format_time(when, sl_json_get_u64(event, "time_ns"));
    printf("%s  ", when);
    sl_event_write(stdout, event);
    if (is_verbose && sl_json_has_field(event, "status"))
        write_field(stdout, "incarnation ", event, "incarnation");
    putchar('\n');
    return sl_cli_flush(cli);
}
