/* SPDX-License-Identifier: BSD-3-Clause */
/* Event formatting for `starling events` and `starling top`. */
#include "ports/cli/event_show.h"

#include <inttypes.h>

#include "ports/cli/text.h"

/* Write a label and a field's value. Returns false and writes nothing if the value is empty. */
static bool write_field(FILE *out, const char *label, const json_t *e, const char *name)
{
    char clean[10 * SL_USER_EVENT_BYTES_MAX];
    sl_text_sanitize(clean, sizeof(clean), sl_json_text(e, name));
    return clean[0] != '\0' && fprintf(out, "  %s%s", label, clean) > 0;
}

static void write_user_event(FILE *out, const json_t *e)
{
    char bytes[SL_USER_EVENT_BYTES_MAX];
    if (write_field(out, "", e, "event"))
        fprintf(out, "  time %" PRIu64, sl_json_number(e, "lamport_time"));
    if (sl_json_has_field(e, "base64"))
        fprintf(out, "  (binary, %zd bytes)", sl_json_bytes(e, "payload", bytes, sizeof(bytes)));
    write_field(out, "", e, "payload");
}

static void write_bfd_event(FILE *out, const json_t *e)
{
    char duration[32];
    sl_text_duration(duration, sizeof(duration), sl_json_number(e, "duration_ns"));
    write_field(out, "at ", e, "endpoint");
    fprintf(out, "  after %s %s", duration, sl_json_has_field(e, "cause") ? "up" : "down");
    write_field(out, "", e, "cause");
}

static void write_member_event(FILE *out, const json_t *e)
{
    if (sl_json_has_field(e, "status"))
        write_field(out, "", e, "incarnation");
    write_field(out, "accused by ", e,
                sl_json_has_field(e, "accuser_name") ? "accuser_name" : "accuser");
    write_field(out, sl_json_field_equals(e, "type", "joined") ? "via seed " : "at ", e,
                "endpoint");
}

void sl_event_write(FILE *out, const json_t *e)
{
    fprintf(out, "%-16s", sl_text_sanitized_json_field(e, "type").text);
    if (!write_field(out, "", e, "name"))
        fputs("  -", out);
    if (sl_json_field_equals(e, "type", "user") || sl_json_field_equals(e, "type", "message"))
        write_user_event(out, e);
    else if (sl_json_has_field(e, "duration_ns"))
        write_bfd_event(out, e);
    else if (write_field(out, "", e, "group"))
        write_field(out, "", e, "cause");
    else if (!write_field(out, "plane ", e, "plane") && !write_field(out, "", e, "service") &&
             !write_field(out, "", e, "cause") && !write_field(out, "", e, "detail"))
        write_member_event(out, e);
}

int sl_event_show(const struct sl_cli *cli, json_t *event)
{
    char when[SL_TIME_TEXT_BYTES];
    if (cli->json)
        return sl_cli_print_json(cli, json_incref(event), JSON_COMPACT);
    sl_text_time(when, sl_json_number(event, "time_ns"));
    printf("%s  ", when);
    sl_event_write(stdout, event);
    putchar('\n');
    return sl_cli_flush(cli);
}
