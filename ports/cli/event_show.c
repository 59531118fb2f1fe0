/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/event_show.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/engine_event.h"
#include "lib/starling/word.h"
#include "ports/cli/payload.h"
#include "ports/cli/text.h"

const char *sl_event_text(const struct sl_node_event *e)
{
    return e->type == SL_EVENT_COMPARE ? "compare" : sl_event_name(e->type);
}

uint8_t sl_event_status(const struct sl_node_event *e)
{
    return e->type == SL_EVENT_MEMBER_REMOVED ? SL_STATUS_REMOVED
                                              : (uint8_t)sl_word_status(e->word);
}

bool sl_event_is_of_user(const struct sl_node_event *e)
{
    return e->type == SL_EVENT_USER;
}

bool sl_event_is_of_joining(const struct sl_node_event *e)
{
    return e->type == SL_EVENT_SELF_JOINED;
}

bool sl_event_is_of_owner(const struct sl_node_event *e)
{
    return e->type == SL_EVENT_OWNER_TAKEN || e->type == SL_EVENT_OWNER_GIVEN ||
           e->type == SL_EVENT_OWNER_OTHER;
}

bool sl_event_is_of_plane(const struct sl_node_event *e)
{
    return e->type >= SL_EVENT_PLANE_DOWN && e->type <= SL_EVENT_PATH_UP;
}

static bool is_of_bfd(const struct sl_node_event *e)
{
    return e->type == SL_EVENT_BFD_DOWN || e->type == SL_EVENT_BFD_UP;
}

static json_t *text_or_null(const char *text)
{
    return text[0] != '\0' ? sl_text_json(text) : json_null();
}

/* Adds what only users' events have. */
static void add_user(json_t *line, const struct sl_node_event *e)
{
    json_t *user = json_pack("{s:o, s:I, s:o, s:o}", "event", sl_text_json(e->detail),
                             "lamport_time", (json_int_t)e->lamport_time, "payload",
                             sl_payload_text_json(e->payload, e->payload_bytes), "base64",
                             sl_payload_base64_json(e->payload, e->payload_bytes));
    json_object_update(line, user);
    json_decref(user);
}

json_t *sl_event_to_json(const struct sl_cli *cli, const struct sl_node_event *e)
{
    char incarnation[SL_INCARNATION_TEXT_BYTES], endpoint[SL_ENDPOINT_TEXT_BYTES];
    sl_text_incarnation(incarnation, e->word);
    sl_text_endpoint(endpoint, &e->endpoint);
    json_t *line = json_pack(
        "{s:I, s:I, s:I, s:o, s:o, s:o, s:s, s:I, s:I, s:o, s:o, s:o, s:o, s:o}", "life",
        (json_int_t)cli->client.server.life, "sequence", (json_int_t)e->sequence, "time_ns",
        (json_int_t)e->time_ns, "type", json_string(sl_event_text(e)), "name",
        sl_text_json(e->name), "id", sl_text_json_id(e->id), "incarnation", incarnation,
        "generation", (json_int_t)sl_word_generation(e->word), "refutations",
        (json_int_t)sl_word_refutations(e->word), "status",
        e->word != 0 ? json_string(sl_member_status_name(sl_event_status(e))) : json_null(),
        "previous_status",
        e->previous_word != 0 ? json_string(sl_status_name(sl_word_status(e->previous_word)))
                              : json_null(),
        "accuser", e->accuser_id != 0 ? sl_text_json_id(e->accuser_id) : json_null(),
        "accuser_name", text_or_null(e->accuser), "endpoint",
        e->endpoint.port != 0 ? json_string(endpoint) : json_null());
    if (sl_event_is_of_user(e))
        add_user(line, e);
    if (e->type == SL_EVENT_SERVICE)
        json_object_set_new(line, "service", sl_text_json(e->detail));
    if (e->type == SL_EVENT_NEIGHBOUR_DEGRADED || e->type == SL_EVENT_BFD_DOWN)
        json_object_set_new(line, "cause", sl_text_json(e->detail));
    if (sl_event_is_of_plane(e))
        json_object_set_new(line, "plane", sl_text_json(e->detail));
    if (sl_event_is_of_owner(e)) {
        json_object_set_new(line, "group", sl_text_json(e->detail));
        json_object_set_new(
            line, "cause",
            sl_text_json_bytes((const char *)e->payload,
                               strnlen((const char *)e->payload, SL_NAME_BYTES_MAX)));
    }
    if (is_of_bfd(e))
        json_object_set_new(line, "lasted_ns", json_integer((json_int_t)e->lasted_ns));
    return line;
}

static void write_payload(FILE *out, const struct sl_node_event *e)
{
    char clean[10 * sizeof(e->payload)];
    sl_text_sanitize(clean, sizeof(clean), (const char *)e->payload);
    if (!sl_payload_is_text(e->payload, e->payload_bytes))
        fprintf(out, "  (binary, %u bytes)", e->payload_bytes);
    else if (e->payload_bytes > 0)
        fprintf(out, "  %s", clean);
}

static void write_change(FILE *out, const struct sl_node_event *e)
{
    char incarnation[SL_INCARNATION_TEXT_BYTES], endpoint[SL_ENDPOINT_TEXT_BYTES];
    char name[SL_TEXT_CLEAN_BYTES];
    sl_text_incarnation(incarnation, e->word);
    sl_text_endpoint(endpoint, &e->endpoint);
    if (e->word != 0)
        fprintf(out, "  %s", incarnation);
    sl_text_sanitize(name, sizeof(name), e->accuser);
    if (name[0] != '\0')
        fprintf(out, "  accused by %s", name);
    else if (e->accuser_id != 0)
        fprintf(out, "  accused by %016" PRIx64, e->accuser_id);
    if (endpoint[0] != '\0')
        fprintf(out, "  at %s", endpoint);
}

static void write_bfd(FILE *out, const struct sl_node_event *e, const char *cause)
{
    char endpoint[SL_ENDPOINT_TEXT_BYTES], lasted[32];
    sl_text_endpoint(endpoint, &e->endpoint);
    sl_text_duration(lasted, sizeof(lasted), e->lasted_ns);
    fprintf(out, "  at %s  after %s %s", endpoint, lasted, cause[0] != '\0' ? "up" : "down");
    if (cause[0] != '\0')
        fprintf(out, "  %s", cause);
}

void sl_event_write(FILE *out, const struct sl_node_event *e)
{
    char name[SL_TEXT_CLEAN_BYTES], detail[SL_TEXT_CLEAN_BYTES];
    sl_text_sanitize(name, sizeof(name), e->name);
    sl_text_sanitize(detail, sizeof(detail), e->detail);
    fprintf(out, "%-16s  %s", sl_event_text(e), name[0] != '\0' ? name : "-");
    if (sl_event_is_of_user(e)) {
        fprintf(out, "  %s  time %" PRIu64, detail, e->lamport_time);
        write_payload(out, e);
    } else if (sl_event_is_of_owner(e)) {
        fprintf(out, "  %s", detail);
        write_payload(out, e);
    } else if (sl_event_is_of_plane(e)) {
        fprintf(out, "  plane %s", detail);
    } else if (is_of_bfd(e)) {
        write_bfd(out, e, detail);
    } else if (detail[0] != '\0') {
        fprintf(out, "  %s", detail);
    } else {
        write_change(out, e);
    }
}

static int show_text(const struct sl_cli *cli, const struct sl_node_event *e)
{
    char when[SL_TIME_TEXT_BYTES];
    sl_text_time(when, e->time_ns);
    printf("%s  ", when);
    sl_event_write(stdout, e);
    putchar('\n');
    return sl_cli_flush(cli);
}

int sl_event_show(const struct sl_cli *cli, const struct sl_node_event *event)
{
    return cli->json ? sl_cli_print_json(cli, sl_event_to_json(cli, event), JSON_COMPACT)
                     : show_text(cli, event);
}
