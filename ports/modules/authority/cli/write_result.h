/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Output of commands that write a policy record. */
#include "ports/modules/authority/cli/authority.h"
#include "ports/programs/cli/member.h"

/*
 * Print a record that was written. `done` describes its effect. `member` is the result of looking
 * up the affected member, or NULL if there was no lookup.
 */
int sl_cli_print_policy_result(const struct sl_cli *cli, const struct sl_cli_writer *writer,
                               const struct sl_policy *policy, const char *done,
                               const struct sl_member_name_lookup *member);
