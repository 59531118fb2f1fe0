/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Where the server listens: 127.0.0.1:7980, [::1]:7980, or the path of a UNIX socket. */
#include <stdbool.h>
#include <sys/cdefs.h>

#include "ports/os/socket_file.h"

__BEGIN_DECLS

#define SL_HTTP_LISTEN "127.0.0.1:7980"

/* Returns a descriptor that does not block, or -errno with the reason in `why`; -EINVAL: `place` is
 * malformed. *is_local: a UNIX socket. */
int sl_http_listen(const char *place, bool *is_local, char why[SL_SOCKET_FILE_WHY]);

__END_DECLS
