/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Text for terminals and JSON. Strings of members come from the network, so they must neither
 * control a terminal nor break JSON. */
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "ports/control/reports.h"

#define SL_ENDPOINT_TEXT_BYTES 56 /* [IPv6]:port */
#define SL_TIME_TEXT_BYTES     48

#define SL_TEXT_BYTES       272                  /* longest name or message of a node */
#define SL_TEXT_CLEAN_BYTES (10 * SL_TEXT_BYTES) /* even if all of it is escaped */

/* Copies `text` with escapes: unsafe characters (plain_text.h) such as \u009b, bytes that are not
   UTF-8 such as \xff, backslashes as \\. Text that does not fit ends in an ellipsis. out_bytes >=
   16. */
void sl_text_sanitize(char *out, size_t out_bytes, const char *text);

struct sl_text {
    char text[SL_TEXT_CLEAN_BYTES];
};

/* Returns what sl_text_sanitize() writes. */
struct sl_text sl_text_safe(const char *text);

/* Returns the field of an object, sanitized. */
struct sl_text sl_text_field(const json_t *object, const char *name);

/* Writes one of the node's problems (ports/control/problems.c) with its advice; not sanitized. */
void sl_text_problem(char *line, size_t line_bytes, const json_t *problem);

/* Columns of a sanitized text. */
uint32_t sl_text_width(const char *text);

/* Bytes of the longest beginning that fits into `columns`. *width: the columns that it takes,
   because a wide character may not fit into the last one. */
size_t sl_text_head(const char *text, uint32_t columns, uint32_t *width);

/* Writes JSON whose strings have unsafe characters escaped. 0 or -1. */
int sl_text_json_write(const json_t *value, size_t flags, FILE *out);
/* Like sl_text_json_write(), for valid JSON that is text already. */
void sl_text_json_put(const char *json, FILE *out);

/* Both write an empty string if the endpoint is not set. */
void sl_text_address(char out[SL_ENDPOINT_TEXT_BYTES], const struct sl_endpoint *endpoint);
void sl_text_endpoint(char out[SL_ENDPOINT_TEXT_BYTES], const struct sl_endpoint *endpoint);
void sl_text_time(char out[SL_TIME_TEXT_BYTES], uint64_t time_ns); /* local, to the millisecond */
void sl_text_duration(char *out, size_t out_bytes, uint64_t ns);   /* "1.25 ms" */

enum sl_text_color { SL_TEXT_GREEN, SL_TEXT_YELLOW, SL_TEXT_RED, SL_TEXT_FAINT };

/* Escape sequence for a color; NULL: no colors are wanted. */
const char *sl_text_escape(enum sl_text_color color);

/* Columns of the terminal; 0: stdout is not a terminal, so lines may be of any length. */
uint32_t sl_text_columns(void);
