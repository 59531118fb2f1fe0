/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The opener: a small process that keeps the user who started the node, and opens for the sandboxed
 * node what its configuration names. Its jobs are fixed before it starts. The node sends nothing
 * but the number of a job, and gets a descriptor or an error back.
 *
 * A process has at most one opener. Without one, as in the command line and in an embedded node,
 * each job runs in the caller. Any thread may run a job; all else is for the control thread.
 */
#include <stdbool.h>
#include <sys/types.h>

__BEGIN_DECLS

#define SL_BROKER_PATIENCE_MS 2000

/* Returns a descriptor, 0 if it has none to give, or -errno. */
typedef int (*sl_broker_job)(const char *path, const void *context);

/* Adds a job before the start, unless `path` is empty. The arguments must outlive the opener. */
void sl_broker_add(sl_broker_job job, const char *path, const void *context);

/* Whether the job was added for this path. Any thread. */
bool sl_broker_has(sl_broker_job job, const char *path);

/* Call it before the process has threads or secrets. node: the user that the node will become. 0 or
 * -errno. */
int sl_broker_start(uid_t node);

/* Runs the job in the opener if it was added, and else here. -ETIMEDOUT: the opener hangs; only the
 * first such call waits. -EPIPE: it has ended. */
int sl_broker_run(sl_broker_job job, const char *path, const void *context);

/* Whether a call has found that the opener has ended. */
bool sl_broker_has_ended(void);

/* Lets the opener end, and forgets its jobs. */
void sl_broker_stop(void);

/* The job that opens a regular file for reading. It follows no link of the node's user. */
int sl_broker_file(const char *path, const void *none);

/* Opens a file for reading. If the opener has that job, it does it, so a file system that hangs
 * stops only the opener. Returns the descriptor or -errno. */
int sl_broker_read(const char *path);

/* A job calls it: the opener keeps this connection open instead of the last one, even if the node
 * is killed. After the node's end it waits up to a second for the peer to send something on it. */
void sl_broker_hold(int connection);

__END_DECLS
