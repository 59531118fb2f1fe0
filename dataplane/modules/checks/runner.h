/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The check runner, a process outside the daemon's sandbox. A supervisor restarts it if it dies.
 *
 * It sends an array of struct sl_check_status as one message, after every change and as a
 * heartbeat.
 *
 * A reload is a two-phase commit. The supervisor first reads the configuration file itself, so a
 * compromised daemon cannot choose what runs. The daemon commits only if both have read the same
 * checks. Runners get the committed checks from the supervisor, and never read the file.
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
    bool is_held_down; /* only flap damping keeps the check from passing */
};

/* Message from the check runner to the daemon. Only the first `count` checks are sent. */
struct sl_check_report {
    int32_t count; /* -1 if the runner has died */
    struct sl_check_status checks[SL_CHECKS_MAX];
};

/** Fork the runner, before the daemon has threads or keys. Return a socket to it, or -errno. */
int sl_check_runner_start(const struct sl_check_options *checks, int argc, char *const argv[]);

/**
 * Make the supervisor read and validate the checks in the configuration file. Block for up to two
 * seconds. Return 0 if they equal `expected`, or -EINVAL with a message in `errbuf`.
 */
int sl_check_runner_prepare(const struct sl_check_options *expected, char *errbuf, size_t size);

/**
 * Apply the prepared checks. Block for up to two seconds. Return 0 if the supervisor confirms, or
 * -errno, in which case either the old or the new checks may run.
 */
int sl_check_runner_commit(void);

/** Check that the users and libraries exist. Return 0, or -EINVAL with a message in `errbuf`. */
int sl_check_validate_prerequisites(const struct sl_check_options *checks, char *errbuf,
                                    size_t size);
