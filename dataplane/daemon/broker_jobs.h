/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Operations that the broker, a privileged child process (ports/os/broker.h), performs for the
 * sandboxed starlingd.
 */
#include "dataplane/daemon/daemon_private.h"

/* Register the jobs and children, and fork the broker. Return 0, or log the error and return
 * -errno. */
int sl_broker_jobs_start(struct sl_daemon *d);
