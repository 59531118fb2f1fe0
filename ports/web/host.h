/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The host names by which a browser may reach this server. A stranger's page can point its own name
 * at this machine (DNS rebinding), and would then read the answers as same-origin data. That is
 * impossible with an address, or with a name that the operator allows. */
#include <stdbool.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_HTTP_NAMES_MAX 8

/* host: the header's value, perhaps with a port. names: those that the operator allows, ended by
 * NULL. Addresses and "localhost" are always allowed. */
bool sl_http_host_is_known(const char *host, const char *const *names);

__END_DECLS
