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

/* The host names by which a browser may reach this server. A stranger's page can point its own name
 * at this machine (DNS rebinding), and would then read the answers as same-origin data. That is
 * impossible with an address, or with a name that the operator allows. */
#define SL_HTTP_NAMES_MAX 8

/* host: the header's value, perhaps with a port. names: those that the operator allows, ended by
 * NULL. Addresses and "localhost" are always allowed. */
bool sl_http_host_is_known(const char *host, const char *const *names);

__END_DECLS
