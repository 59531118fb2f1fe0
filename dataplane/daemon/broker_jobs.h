/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The privileged operations that the broker (ports/os/broker.h) performs for starlingd. */
#include "dataplane/daemon/daemon_private.h"

/* Register the jobs and fork the broker. Return 0, or log the error and return -errno. */
int sl_broker_jobs_start(struct sl_daemon *d);
