/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What both ends of the control socket agree on. PROTOCOL.md describes the exchange. */
#include "lib/api/node_access.h"

#define SL_CONTROL_SOCKET            "/run/starling/starling.sock"
#define SL_CONTROL_REQUEST_BYTES_MAX 16384u  /* a request's line, with its newline */
#define SL_CONTROL_LINE_BYTES_MAX    131072u /* a line of an answer, with its newline */
#define SL_CONTROL_TAGS_MAX          8       /* tags that one request for members may name */

/* `port` of struct sl_node_info begins with this if the node runs inside another program. */
#define SL_CONTROL_EMBEDDED_PORT "embedded:"
