/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stdlib.h>

#include "ports/management/control/protocol.h"

/** Return the default control socket: $STARLING_SOCKET or the standard path. */
static inline const char *sl_control_default_socket(void)
{
    const char *path = getenv("STARLING_SOCKET");
    return path != NULL && path[0] != '\0' ? path : SL_CONTROL_SOCKET;
}
