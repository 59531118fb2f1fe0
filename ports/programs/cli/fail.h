/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Error reporting for commands. Each error is one line of text or JSON on standard error. */
#include "ports/programs/cli/cli.h"

/* Print a usage error and exit with SL_CLI_USAGE. */
void sl_cli_usage(const struct sl_cli *cli, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));
/* Exit with a usage error if the option's value has stray text (lib/text/names.h). */
void sl_cli_check_name(const struct sl_cli *cli, const char *option, const char *name);
/* Print an error and return `code`. */
int sl_cli_fail(const struct sl_cli *cli, enum sl_cli_exit code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
int sl_cli_fail_connection(const struct sl_cli *cli, int error);
int sl_cli_fail_refused(const struct sl_cli *cli); /* reports the errno value in client.refusal */
