/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A key of soft state as words ask for it, and as text and JSON show it. */
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "ports/cli/cli.h"

#define SL_ITEM_TIME_BYTES  24
#define SL_ITEM_OWNER_BYTES 80
#define SL_ITEM_VALUE_BYTES (SL_VALUE_BYTES_MAX + 1)

/* Both end the process as wrong usage if a word can be no key, beginning of keys or member's name.
 * owner: NULL is none. */
void sl_item_check_key(const struct sl_cli *cli, const char *key);
struct sl_control_state_key sl_item_select(const struct sl_cli *cli, const char *owner,
                                           const char *key);

/* Whether nodes write keys like this one, or that begin so, for each other. */
bool sl_item_is_internal(const char *key);

/* What to do about refused writes that concern the room for values; else NULL. As struct
 * sl_cli_command's. */
const char *sl_item_refusal(int error);

/* A value that people can read; numbers are. */
bool sl_item_is_text(const struct sl_soft_item *item);

/* The owner's name or id, and whether it is gone; not sanitized. */
void sl_item_owner(char out[SL_ITEM_OWNER_BYTES], const struct sl_soft_item *item);

/* The value in one piece, not sanitized; of a binary one only the size. */
void sl_item_value(char out[SL_ITEM_VALUE_BYTES], const struct sl_soft_item *item);

/* Since the owner set it, by the clocks of both machines. */
uint64_t sl_item_age_ns(const struct sl_soft_item *item);

/* A time in one short word, such as "90s". */
void sl_item_time(char out[SL_ITEM_TIME_BYTES], uint64_t ns);

json_t *sl_item_json(const struct sl_soft_item *item);
