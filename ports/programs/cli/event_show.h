/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Format an event as one line of text or JSON. */
#include <stdio.h>

#include "ports/programs/cli/cli.h"

/* Return true for a log line, or an event that only reports how another one affects the up set. */
bool sl_event_is_derived(const json_t *event);

/* Write an event as sanitized text, without a timestamp or newline. */
void sl_event_write(FILE *out, const json_t *event);

/* Print an event and flush. Returns SL_CLI_OK, or an exit code after printing an error. */
int sl_event_show(const struct sl_cli *cli, json_t *event, bool is_verbose);
