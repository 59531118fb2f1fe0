/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Shows one event, as a line of text or of JSON. */
#include <stdbool.h>
#include <stdio.h>

#include "ports/cli/cli.h"

/* A synthetic event, which asks a program that follows members to compare its list with the
 * node's. */
#define SL_EVENT_COMPARE UINT32_MAX

/* Returns the event's type as text, such as "dead". */
const char *sl_event_text(const struct sl_node_event *event);

/* Returns the member's new status, as in struct sl_member_info. */
uint8_t sl_event_status(const struct sl_node_event *event);

/* Returns whether a member's user sent the event. */
bool sl_event_is_of_user(const struct sl_node_event *event);
bool sl_event_is_of_owner(const struct sl_node_event *event); /* `detail` is a group */
bool sl_event_is_of_plane(const struct sl_node_event *event); /* `detail` is a plane */

/* Returns whether the event reports that this node has joined, and so knows all members. */
bool sl_event_is_of_joining(const struct sl_node_event *event);

/* cli: the connection that the event came from. The event must be sanitized, here and in the
 * functions below. Returns NULL without memory. */
json_t *sl_event_to_json(const struct sl_cli *cli, const struct sl_node_event *event);

/* Writes the event as text that is safe for a terminal, without the time and a newline. */
void sl_event_write(FILE *out, const struct sl_node_event *event);

/* SL_CLI_OK, or an exit code after printing why. */
int sl_event_show(const struct sl_cli *cli, const struct sl_node_event *event);
