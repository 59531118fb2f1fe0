/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Status text for a node that the authority has revoked. */
#include <stddef.h>

#include "ports/management/control/protocol.h"

#define SL_REVOCATION_TEXT_BYTES 512

/* Format the revision, reason, and remedy of the revocation. info->self.revoked must be set. */
void sl_revocation_format_status(char out[SL_REVOCATION_TEXT_BYTES],
                                 const struct sl_node_info *info);
