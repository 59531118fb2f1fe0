/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <sys/cdefs.h>

__BEGIN_DECLS

/* The NUMA node of the CPUs that an lcore may run on; SOCKET_ID_ANY if they are of several, or for
 * LCORE_ID_ANY. EAL must run. */
int sl_lcore_socket(unsigned lcore);

__END_DECLS
