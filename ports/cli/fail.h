/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* How a command fails: one line, and the exit code. */
#include "ports/cli/cli.h"

/* Prints one line and ends the process as wrong usage. */
void sl_cli_usage(const struct sl_cli *cli, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));
/* Prints one line; returns the exit code. */
int sl_cli_fail(const struct sl_cli *cli, enum sl_cli_exit code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
int sl_cli_fail_connection(const struct sl_cli *cli, int error);
int sl_cli_fail_refused(const struct sl_cli *cli); /* explains client.refusal */
