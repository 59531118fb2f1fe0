/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Parsing of the request target and of the Accept and Host headers. */
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_HTTP_HOST_BYTES 256

/*
 * Return the path of a request target. If the target is in absolute form, store its host, which
 * overrides the Host header (RFC 9112, section 3.2.2). Otherwise set `host` to "".
 */
const char *sl_http_target_split(const char *target, char host[SL_HTTP_HOST_BYTES]);

/* Return true if the Accept header ranks OpenMetrics at least as high as text/plain. */
bool sl_http_wants_openmetrics(const char *accept);

/* Maximum number of --allowed-host names. */
#define SL_HTTP_NAMES_MAX 8

/*
 * Check a Host header, which may include a port. IP addresses, "localhost", and the NULL-terminated
 * `names` are allowed. This prevents DNS rebinding, in which a malicious site points its own name
 * at this host to read the responses as same-origin data.
 */
bool sl_http_host_is_allowed(const char *host, const char *const *names);

__END_DECLS
