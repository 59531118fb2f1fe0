/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Everything that the opener (ports/os/broker.h) does for starlingd. Control thread. */
#include "dataplane/daemon/daemon_private.h"

/* Starts the opener. 0, or -errno after logging one line. */
int sl_broker_jobs_start(struct sl_daemon *d);
