/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * PID file, TCP, HTTP, and command health checks. Only the check runner process and its children
 * call these functions.
 */
#include <linux/capability.h>

#include "dataplane/modules/checks/check_options.h"
#include "ports/os/process.h"

/*
 * Capabilities kept for check commands, which may need to ping, access the monitored program's
 * files, signal its processes, or switch to its user.
 */
#define SL_CHECK_CAPABILITIES                                                                 \
    (SL_CAP_BIT(NET_RAW) | SL_CAP_BIT(DAC_OVERRIDE) | SL_CAP_BIT(KILL) | SL_CAP_BIT(SETUID) | \
     SL_CAP_BIT(SETGID))

/* The last version of a PID file that was read. Zero it before the first use. */
struct sl_pid_file {
    pid_t pid;
    int64_t written_ms;    /* the file's mtime, by CLOCK_REALTIME */
    int64_t first_seen_ms; /* when this version was first read, by CLOCK_BOOTTIME */
};

/**
 * Return true if the file now names another process. A missing or empty file does not count,
 * because servers rename or rewrite theirs during an upgrade.
 */
bool sl_check_has_pid_changed(const char *path, const struct sl_pid_file *file);

/** Return a pidfd for the running process that a PID file names, or -1 and set *reason. */
int sl_check_open_pidfd(const char *path, struct sl_pid_file *file, const char **reason);

/** Count the listening TCP sockets in a process's network namespace. Return 0 if it has exited. */
uint32_t sl_check_count_listeners(pid_t pid);

/**
 * Run a TCP, HTTP, or command check, and exit with status 0 on success. The caller must have forked
 * first, because this function takes over the calling process. `lifeline_fd` is the read end of a
 * pipe: closing its write end kills the check and all of its descendants.
 */
[[noreturn]] void sl_check_exec(const struct sl_check_config *config, int output_fd,
                                int lifeline_fd);
