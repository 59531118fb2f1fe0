/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/cli/revocation.h"

#include <stdio.h>

void sl_revocation_format_status(char out[SL_REVOCATION_TEXT_BYTES],
                                 const struct sl_node_info *info)
{
    char since[sizeof(info->revocation_reason) + 50] = "";
    const char *reason = info->revocation_reason;
    if (info->revocation != 0)
        snprintf(since, sizeof(since), " (since revision %llu%s%s)",
                 (unsigned long long)info->revocation, reason[0] != '\0' ? ": " : "", reason);
    snprintf(out, SL_REVOCATION_TEXT_BYTES,
             "by the authority%s, so all members ignore this node; run `starling policy unrevoke "
             "'%s'` to "
             "reinstate it",
             since, info->self.name);
}
