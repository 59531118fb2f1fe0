/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A key of soft state: how arguments select it, and how text shows it. */
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "ports/cli/cli.h"

#define SL_ITEM_TIME_BYTES   24
#define SL_ITEM_MEMBER_BYTES 80
#define SL_ITEM_VALUE_BYTES  (SL_VALUE_BYTES_MAX + 1)

/* Both end the process as wrong usage if an argument is not a valid key, key prefix or member name.
 * `member` may be NULL. sl_item_select() returns the arguments of a request. */
void sl_item_check_key(const struct sl_cli *cli, const char *key);
json_t *sl_item_select(const struct sl_cli *cli, const char *member, const char *prefix);

/* Returns whether the key or prefix is one that nodes write for each other. */
bool sl_item_is_internal(const char *key);

/* A `refusal` function for struct sl_cli_command: explains a write refused for lack of room. */
const char *sl_item_refusal(int error);

/* The member's name or id, and whether it is gone; not sanitized. */
void sl_item_member(char out[SL_ITEM_MEMBER_BYTES], const json_t *item);

/* Formats the whole value, not sanitized; for a binary value, only its size. */
void sl_item_value(char out[SL_ITEM_VALUE_BYTES], const json_t *item);

/* A time in one short word, such as "90s". */
void sl_item_time(char out[SL_ITEM_TIME_BYTES], uint64_t ns);
