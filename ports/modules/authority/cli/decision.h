/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A command's output after it has written a fact. */
#include "ports/cli/member.h"
#include "ports/modules/authority/cli/authority.h"

/* Prints a fact that was written. `done` describes its effect. `member` is the member that the fact
 * is about; NULL if there is none, or no node was asked. */
int sl_cli_print_decision(const struct sl_cli *cli, const struct sl_cli_writer *writer,
                          const struct sl_policy *policy, const char *done,
                          const struct sl_member_match *member);
