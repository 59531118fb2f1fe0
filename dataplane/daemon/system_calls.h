/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Which system calls a node makes once it is up; the kernel refuses all others. Control thread. */
#include <sys/types.h>

#include "ports/device/spec.h"

__BEGIN_DECLS

struct sl_system_calls {
    unsigned ports;     /* a bit for the enum sl_port_kind of each port */
    mode_t socket_mode; /* mode of the control socket, whose file may have to be made again */
};

/* Limits all threads for good. Any other call fails with EPERM, and the kernel logs it (audit type
 * 1326, with the call's number). 0 or -errno. */
int sl_system_calls_limit(const struct sl_system_calls *calls);

__END_DECLS
