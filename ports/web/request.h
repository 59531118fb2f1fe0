/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The meaning of the parts of a request that libmicrohttpd passes on as text. */
#include <stdbool.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_HTTP_HOST_BYTES 256

/* Returns the path of a target. A proxy may put http://HOST before it, which overrides the field
 * Host (RFC 9112, 3.2.2); otherwise `host` becomes "". */
const char *sl_http_target_split(const char *target, char host[SL_HTTP_HOST_BYTES]);

/* Whether the field Accept wants OpenMetrics at least as much as Prometheus' older text. */
bool sl_http_wants_openmetrics(const char *accept);

__END_DECLS
