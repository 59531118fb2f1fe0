/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Constants shared by the control socket's client and server. See PROTOCOL.md. */
#include "lib/host/node_access.h"

#define SL_CONTROL_SOCKET            "/run/starling/starling.sock"
#define SL_CONTROL_REQUEST_BYTES_MAX 16384u  /* request line, including the newline */
#define SL_CONTROL_LINE_BYTES_MAX    131072u /* reply line, including the newline */
#define SL_CONTROL_TAGS_MAX          8       /* tag filters per `members` request */

/* Prefix of sl_node_info.port for a node that is embedded in an application. */
#define SL_CONTROL_EMBEDDED_PORT "embedded:"
