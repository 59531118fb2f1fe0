/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Filters members by tag. A member's record may hold only its first tags; soft state has all. */
#include "ports/cli/member_list.h"

/* Removes the members that lack a tag of the query. Opens and closes the socket if the records'
 * tags do not suffice. `members` must be sorted by id. Returns SL_CLI_OK, or an exit code after
 * printing why. */
int sl_member_tags_check(struct sl_cli *cli, const struct sl_query *query,
                         struct sl_member_list *members);
