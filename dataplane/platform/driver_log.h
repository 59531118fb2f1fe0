/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Passes DPDK's messages to the daemon's log. DPDK's own stream ignores the log format, and hangs
 * the calling thread while stderr is blocked.
 */
#include <stdio.h>

__BEGIN_DECLS

/* Open a stream for rte_openlog_stream(). Never close it: DPDK can log until the process exits. */
FILE *sl_driver_log_open(void);

__END_DECLS
