/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The check runner, a child of the broker (ports/os/children.h) that starts with the first check.
 *
 * Its input is a struct sl_check_options. That comes from the loader, so a compromised daemon
 * cannot choose what runs. It posts a struct sl_check_report after every change, and as a heartbeat
 * while there are checks.
 */
#include "dataplane/config/options.h"
#include "ports/os/children.h"

#define SL_CHECK_HEARTBEAT_MS 1000

struct sl_check_status {
    uint64_t fingerprint; /* of the configuration that this status is about */
    char name[SL_CHECK_NAME_SIZE];
    char tag[SL_CHECK_TAG_SIZE];
    bool has_result;  /* false until the current configuration has completed a run */
    bool has_passed;  /* one of those runs has passed */
    char output[160]; /* output of the last failed run, or empty if none has failed */
    bool is_passing, is_group_only, only_impairs;
    bool is_held_down; /* only flap damping keeps the check from passing */
};

/* Status of the check runner. */
struct sl_check_report {
    int32_t count; /* -1 if the runner has died */
    struct sl_check_status checks[SL_CHECKS_MAX];
};

/** Return the status of a check that has not run yet. */
struct sl_check_status sl_check_initial_status(const struct sl_check_config *config);

/** Define the runner with its first checks, before the broker starts. Return 0 or -errno. */
int sl_check_runner_init(struct sl_child *child, struct sl_check_options *checks);

/** Check that the users and libraries exist. Return 0, or -EINVAL with a message in `errbuf`. */
int sl_check_validate_prerequisites(const struct sl_check_options *checks, char *errbuf,
                                    size_t size);
