/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Whether the node knows a member with a name that somebody typed. */
#include "ports/cli/cli.h"

struct sl_member_match {
    bool is_known, is_self;
    /* The most similar name, if a typing error may explain it; or empty. */
    char closest[SL_NAME_BYTES_MAX + 1];
};

/* Asks the node. SL_CLI_OK, or an exit code after printing why. */
int sl_member_match(struct sl_cli *cli, const char *name, struct sl_member_match *out);
