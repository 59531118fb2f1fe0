/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Text formatting for terminals and JSON. Strings from other members are untrusted, so they are
 * escaped to prevent terminal control sequences and malformed JSON.
 */
#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "ports/management/control/reports.h"

#define SL_ENDPOINT_TEXT_BYTES 56 /* [IPv6]:port */
#define SL_TIME_TEXT_BYTES     48

#define SL_TEXT_BYTES       272                  /* longest name or message of a node */
#define SL_TEXT_CLEAN_BYTES (10 * SL_TEXT_BYTES) /* fits SL_TEXT_BYTES fully escaped */

/*
 * Copy `text`, escaping unsafe characters (see plain_text.h) as \u009b, invalid UTF-8 as \xff, and
 * backslashes as \\. Truncated output ends in an ellipsis. out_bytes must be at least 16.
 */
void sl_text_sanitize(char *out, size_t out_bytes, const char *text);

struct sl_text {
    char text[SL_TEXT_CLEAN_BYTES];
};

/* Like sl_text_sanitize(), but return the result by value. */
struct sl_text sl_text_sanitized(const char *text);

/* Returns the field of an object, sanitized. */
struct sl_text sl_text_sanitized_json_field(const json_t *object, const char *name);

/* Format an entry of the "problems" reply, including its advice. The result is not sanitized. */
void sl_text_format_problem(char *line, size_t line_bytes, const json_t *problem);

/* Return the display width of sanitized text, in columns. */
uint32_t sl_text_width(const char *text);

/*
 * Return the length in bytes of the longest prefix that fits in `columns`, and store its display
 * width in *width.
 */
size_t sl_text_fit_prefix(const char *text, uint32_t columns, uint32_t *width);

/* Write JSON, escaping characters that are unsafe for terminals. Returns 0, or -1 on error. */
int sl_text_json_write(const json_t *value, size_t flags, FILE *out);
/* Like sl_text_json_write(), for JSON that is already serialized. */
void sl_text_json_write_serialized(const char *json, FILE *out);

/* Format an endpoint without and with its port, respectively. An unset endpoint yields "". */
void sl_text_format_address(char out[SL_ENDPOINT_TEXT_BYTES], const struct sl_endpoint *endpoint);
void sl_text_format_endpoint(char out[SL_ENDPOINT_TEXT_BYTES], const struct sl_endpoint *endpoint);
/* Format a Unix timestamp as local time, with millisecond precision. */
void sl_text_format_time(char out[SL_TIME_TEXT_BYTES], uint64_t time_ns);
/* Format a duration with a suitable unit, such as "1.25 ms". */
void sl_text_format_duration(char *out, size_t out_bytes, uint64_t ns);

/* Describe the standbys in an item of the `tables` reply. Returns true if all are verified. */
bool sl_text_format_standbys(char *out, size_t out_bytes, const json_t *table);

enum sl_text_color { SL_TEXT_GREEN, SL_TEXT_YELLOW, SL_TEXT_RED, SL_TEXT_FAINT };

/* Return the ANSI sequence for a color, or NULL if stdout is not a terminal or NO_COLOR is set. */
const char *sl_text_ansi_color(enum sl_text_color color);

/* Return the terminal width, or 0 if stdout is not a terminal. */
uint32_t sl_text_terminal_width(void);
