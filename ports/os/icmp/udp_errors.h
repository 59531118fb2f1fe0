/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reads the ICMP errors that a kernel UDP socket's datagrams have caused. */
#include "lib/host/icmp_log.h"

__BEGIN_DECLS

/*
 * Read a burst of errors, and add the closed ports to `log`. Return true if more may be queued.
 * Each error also fails the socket's next send or receive call, and the socket signals POLLERR
 * until the queue is empty.
 */
bool sl_udp_errors_read(int fd, struct sl_icmp_log *log, uint64_t now_ns);

__END_DECLS
