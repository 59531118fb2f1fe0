/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The check runner, a process outside the daemon's sandbox. A supervisor restarts it if it dies.
 *
 * It sends an array of struct sl_check_status as one message, after every change and as a
 * heartbeat. The daemon can only ask for a reload, by sending a byte. The runner then reads the
 * configuration file itself, so a compromised daemon cannot choose what it runs.
 *
 * The supervisor exists even without checks, because the sandboxed daemon cannot fork it later.
 * There are no heartbeats while there are no checks.
 */
#include "dataplane/config/options.h"

#define SL_CHECK_HEARTBEAT_MS 1000

struct sl_check_status {
    char name[SL_CHECK_NAME_SIZE];
    char output[160]; /* output of the last failed run, or empty if none has failed */
    bool is_passing, is_vip_only;
};

/* Message from the check runner to the daemon. Only the first `count` checks are sent. */
struct sl_check_report {
    int32_t count; /* -1 if the runner has died */
    struct sl_check_status checks[SL_CHECKS_MAX];
};

/** Fork the runner, before the daemon has threads or keys. Return a socket to it, or -errno. */
int sl_check_runner_start(const struct sl_check_options *checks, int argc, char *const argv[]);
