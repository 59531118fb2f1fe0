/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Argument validation and formatting for key-value items. */
#include <jansson.h>
#include <stddef.h>

#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/text.h"

#define SL_ITEM_TIME_BYTES   24
#define SL_ITEM_MEMBER_BYTES 80
#define SL_ITEM_VALUE_BYTES  (SL_VALUE_BYTES_MAX + 1)

/*
 * Both functions exit with a usage error if a key, prefix, or member name is invalid.
 * sl_item_build_filter() returns the request arguments that select matching items; `member` may be
 * NULL. sl_item_check_key() returns the key's decoded length.
 */
size_t sl_item_check_key(const struct sl_cli *cli, const char *text);
json_t *sl_item_build_filter(const struct sl_cli *cli, const char *member, const char *prefix);

/* Make a key's text form safe for a terminal. The result still stands for the same key. */
struct sl_text sl_item_sanitize_key(const char *text);

/* Return true if the key or prefix is in the reserved "starling/" namespace. */
bool sl_item_is_internal(const char *key);

/* sl_cli_command.refusal callback for commands that write to the key-value store. */
const char *sl_item_explain_refusal(int error);

/* Format the originator's name or ID, marked "gone" if it is dead or has left. Not sanitized. */
void sl_item_format_member(char out[SL_ITEM_MEMBER_BYTES], const json_t *item);

/* Format the value, or only its size if it is binary. The result is not sanitized. */
void sl_item_format_value(char out[SL_ITEM_VALUE_BYTES], const json_t *item);

/* Format a duration compactly, such as "90s". */
void sl_item_format_duration(char out[SL_ITEM_TIME_BYTES], uint64_t ns);
