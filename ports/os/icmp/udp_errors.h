/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reads the ICMP errors that a kernel UDP socket's datagrams have caused. */
#include "lib/base/icmp_log.h"

__BEGIN_DECLS

/*
 * Make the kernel queue ICMP errors. Each one also fails the socket's next send or receive call,
 * and the socket signals POLLERR until the queue is empty. Return 0 or a negative errno value.
 */
int sl_udp_errors_enable(int fd, bool is_v6);

/* Read a burst of errors, and add the closed ports to `log`. Return true if more may be queued. */
bool sl_udp_errors_read(int fd, struct sl_icmp_log *log, uint64_t now_ns);

__END_DECLS
