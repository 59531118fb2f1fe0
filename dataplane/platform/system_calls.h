/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Which system calls a node makes once it is up; the kernel refuses all others. Control thread. */
#include "ports/device/spec.h"

__BEGIN_DECLS

/* Limits all threads for good. Any other call fails with EPERM, and the kernel logs it (audit type
 * 1326, with the call's number). ports: a bit for the enum sl_port_kind of each port. 0 or -errno.
 */
int sl_system_calls_limit(unsigned ports);

__END_DECLS
