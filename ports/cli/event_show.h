/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Shows one event, as a line of text or of JSON. */
#include <stdio.h>

#include "ports/cli/cli.h"

/* Writes the event as text that is safe for a terminal, without the time and a newline. */
void sl_event_write(FILE *out, const json_t *event);

/* SL_CLI_OK, or an exit code after printing why. */
int sl_event_show(const struct sl_cli *cli, json_t *event);
