/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* How a node shows that the authority has revoked it. */
#include <stddef.h>

#include "ports/control/protocol.h"

#define SL_REVOCATION_TEXT_BYTES 512

/* "by the authority (since revision 1798000007: stolen); ..." and what to do. info->self.revoked
 * must be set. */
void sl_revocation_text(char out[SL_REVOCATION_TEXT_BYTES], const struct sl_node_info *info);
