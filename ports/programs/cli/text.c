/* SPDX-License-Identifier: BSD-3-Clause */
/* Escaping and formatting of text. */
#include "ports/programs/cli/text.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/management/control/json.h"
#include "ports/os/plain_text.h"

/* Writes a character unchanged, or as an escape that is harmless to a terminal. */
static size_t escape_character(char out[16], const char *text, size_t *consumed)
{
    uint32_t code;
    size_t bytes = sl_utf8_decode(text, &code);
    *consumed = bytes != 0 ? bytes : 1;
    if (bytes == 0)
        return (size_t)snprintf(out, 16, "\\x%02x", (unsigned char)*text);
    if (code == '\\')
        return (size_t)snprintf(out, 16, "\\\\");
    if (sl_character_is_unsafe(code))
        return (size_t)snprintf(out, 16, code <= 0xffff ? "\\u%04x" : "\\U%08x", code);
    memcpy(out, text, bytes);
    return bytes;
}

void sl_text_sanitize(char *out, size_t out_bytes, const char *text)
{
    static const char ellipsis[] = "\xe2\x80\xa6";
    size_t at = 0, fits = 0;
    while (*text != '\0') {
        char character[16];
        size_t consumed, bytes = escape_character(character, text, &consumed);
        if (at + bytes >= out_bytes) {
            memcpy(out + fits, ellipsis, sizeof(ellipsis));
            return;
        }
        memcpy(out + at, character, bytes);
        at += bytes;
        if (at + sizeof(ellipsis) <= out_bytes)
            fits = at;
        text += consumed;
    }
    out[at] = '\0';
}

struct sl_text sl_text_sanitized(const char *text)
{
    struct sl_text safe;
    sl_text_sanitize(safe.text, sizeof(safe.text), text);
    return safe;
}

struct sl_text sl_text_sanitized_json_field(const json_t *object, const char *name)
{
    return sl_text_sanitized(sl_json_get_text(object, name));
}

static void write_message_parts(FILE *out, const char *before, const json_t *parts)
{
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *part = json_array_get(parts, i);
        fputs(i == 0 ? before : "", out);
        if (sl_json_has_field(part, "code"))
            fprintf(out, "`%s`", sl_json_get_text(part, "code"));
        else
            fputs(json_is_string(part) ? json_string_value(part) : sl_json_get_text(part, "name"),
                  out);
    }
}

void sl_text_format_problem(char *line, size_t line_bytes, const json_t *problem)
{
    FILE *out = fmemopen(memset(line, 0, line_bytes), line_bytes - 1, "w");
    if (out == NULL)
        return;
    fputs(sl_json_get_text(problem, "kind"), out);
    write_message_parts(out, sl_json_has_field(problem, "kind") ? ": " : "",
                        json_object_get(problem, "text"));
    write_message_parts(out, "; ", json_object_get(problem, "advice"));
    fclose(out);
}

uint32_t sl_text_width(const char *text)
{
    uint32_t width = 0, code;
    for (size_t bytes; *text != '\0'; text += bytes) {
        bytes = sl_utf8_decode(text, &code);
        width += bytes != 0 ? sl_character_columns(code) : 1;
        bytes += bytes == 0;
    }
    return width;
}

size_t sl_text_fit_prefix(const char *text, uint32_t columns, uint32_t *width)
{
    const char *at = text;
    *width = 0;
    for (uint32_t code; *at != '\0';) {
        size_t bytes = sl_utf8_decode(at, &code);
        uint32_t more = bytes != 0 ? sl_character_columns(code) : 1;
        if (*width + more > columns)
            break;
        *width += more;
        at += bytes != 0 ? bytes : 1;
    }
    return (size_t)(at - text);
}

static int write_json(const char *text, size_t bytes, void *out)
{
    const char *end = text + bytes, *written = text;
    while (text < end) {
        uint32_t code = (uint8_t)*text;
        size_t consumed = code < 0x80 ? 1 : sl_utf8_decode(text, &code);
        if ((consumed > 1 || code == 0x7f) && sl_character_is_unsafe(code)) {
            fwrite(written, 1, (size_t)(text - written), out);
            if (code > 0xffff)
                fprintf(out, "\\u%04x\\u%04x", 0xd7c0 + (code >> 10), 0xdc00 + (code & 0x3ff));
            else
                fprintf(out, "\\u%04x", code);
            written = text + consumed;
        }
        text += consumed != 0 ? consumed : 1;
    }
    fwrite(written, 1, (size_t)(text - written), out);
    return ferror((FILE *)out) ? -1 : 0;
}

int sl_text_json_write(const json_t *value, size_t flags, FILE *out)
{
    /*
     * Limit floating-point numbers to 15 digits, so that 0.1 is not printed as 0.10000000000000001.
     */
    return json_dump_callback(value, write_json, out, flags | JSON_REAL_PRECISION(15));
}

void sl_text_json_write_serialized(const char *json, FILE *out)
{
    write_json(json, strlen(json), out);
}

void sl_text_format_address(char out[SL_ENDPOINT_TEXT_BYTES], const struct sl_endpoint *e)
{
    out[0] = '\0';
    if (e->port != 0)
        inet_ntop(sl_endpoint_is_v4(e) ? AF_INET : AF_INET6,
                  sl_endpoint_is_v4(e) ? e->ip + 12 : e->ip, out, SL_ENDPOINT_TEXT_BYTES);
}

void sl_text_format_endpoint(char out[SL_ENDPOINT_TEXT_BYTES], const struct sl_endpoint *e)
{
    strcpy(out, sl_endpoint_text(e).text);
}

void sl_text_format_time(char out[SL_TIME_TEXT_BYTES], uint64_t time_ns)
{
    time_t seconds = (time_t)(time_ns / SL_SECOND_NS);
    struct tm local;
    localtime_r(&seconds, &local);
    size_t bytes = strftime(out, SL_TIME_TEXT_BYTES, "%F %T", &local);
    snprintf(out + bytes, SL_TIME_TEXT_BYTES - bytes, ".%03u",
             (unsigned)(time_ns / SL_MILLISECOND_NS % 1000u));
}

void sl_text_format_duration(char *out, size_t out_bytes, uint64_t ns)
{
    double value = (double)ns;
    if (ns < 1000)
        snprintf(out, out_bytes, "%" PRIu64 " ns", ns);
    else if (ns < SL_MILLISECOND_NS)
        snprintf(out, out_bytes, "%.2f us", value / 1e3);
    else if (ns < SL_SECOND_NS)
        snprintf(out, out_bytes, "%.2f ms", value / 1e6);
    else
        snprintf(out, out_bytes, "%.2f s", value / 1e9);
}

bool sl_text_format_standbys(char *out, size_t out_bytes, const json_t *table)
{
    const json_t *standbys = json_object_get(table, "standbys");
    bool are_verified = true;
    snprintf(out, out_bytes, "no standby");
    for (size_t i = 0, at = 0; at < out_bytes && i < json_array_size(standbys); i++) {
        const json_t *standby = json_array_get(standbys, i);
        const uint64_t lag_ns = sl_json_get_u64(standby, "lag_ns");
        char lag[32] = "";
        if (lag_ns > 0)
            sl_text_format_duration(lag, sizeof(lag), lag_ns);
        are_verified &= sl_json_field_equals(standby, "state", "verified");
        at += (size_t)snprintf(out + at, out_bytes - at, "%s%s: %s%s%s", i > 0 ? "; " : "",
                               sl_json_get_text(standby, "member"),
                               sl_json_get_text(standby, "state"), lag_ns > 0 ? ", lag " : "", lag);
    }
    return are_verified;
}

const char *sl_text_ansi_color(enum sl_text_color color)
{
    static const char *const escapes[] = {"\033[32m", "\033[33m", "\033[31m", "\033[2m"};
    const char *no_color = getenv("NO_COLOR");
    if (!isatty(STDOUT_FILENO) || (no_color != NULL && no_color[0] != '\0'))
        return NULL;
    return escapes[color];
}

uint32_t sl_text_terminal_width(void)
{
    struct winsize size;
    if (!isatty(STDOUT_FILENO) || ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
        return 0;
    return size.ws_col;
}
