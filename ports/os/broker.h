/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Privilege separation. The broker is a child process that keeps the original user ID and opens
 * configured files and sockets for the sandboxed daemon. Its jobs are fixed before it forks. The
 * daemon requests a job only by its index, and receives a descriptor or an error. The broker also
 * supervises the other privileged processes (children.h).
 *
 * A process has at most one broker. Without one, as in the CLI and embedded nodes, jobs run in the
 * caller. Any thread may run a job; setup and teardown belong to the control thread.
 */
#include <sys/types.h>

__BEGIN_DECLS

#define SL_BROKER_TIMEOUT_MS 2000

/* A job returns a descriptor, 0 for success without a descriptor, or -errno. */
typedef int (*sl_broker_job)(const char *path, const void *context);

/*
 * Register a job before sl_broker_start(). An empty path is ignored. The arguments must outlive the
 * broker.
 */
void sl_broker_add_job(sl_broker_job job, const char *path, const void *context);

/* Return true if the broker was started with this job and path. */
bool sl_broker_has_job(sl_broker_job job, const char *path);

/*
 * Fork the broker. Call this before creating threads or loading secrets. `node` is the UID that the
 * daemon will switch to. Return 0 or -errno.
 */
int sl_broker_start(uid_t node);

/*
 * Run a job in the broker if it is registered, and otherwise in the caller. Return its result,
 * -EPIPE if the broker has exited, or -ETIMEDOUT. After a timeout, calls fail immediately until the
 * broker responds.
 */
int sl_broker_run_job(sl_broker_job job, const char *path, const void *context);

struct sl_child;

/* Have the broker start a child and keep it running. Never blocks. Return 0 or -errno. */
int sl_broker_start_child(const struct sl_child *child);

/* Have the broker kill and restart a replaceable child. Never blocks. Return 0 or -errno. */
int sl_broker_replace_child(const struct sl_child *child);

/* Return true in the broker and in its children. */
bool sl_broker_is_privileged_side(void);

/* Return true if the broker was started and has exited. */
bool sl_broker_has_exited(void);

/* Close the connection, which makes the broker exit, and unregister all jobs. */
void sl_broker_stop(void);

/*
 * Job that opens a regular file for reading. It rejects symbolic links that the daemon's user
 * controls.
 */
int sl_broker_open_file_job(const char *path, const void *unused);

/*
 * Open a file for reading, through the broker if it is registered, so that a hung file system
 * blocks only the broker. On the privileged side, this is sl_broker_open_file_job(). Return a
 * descriptor or -errno.
 */
int sl_broker_open_readonly(const char *path);

/*
 * Called by a job to keep a connection open in the broker, replacing the previous one. When the
 * daemon exits or is killed, the broker holds it until the peer sends data, for up to one second.
 */
void sl_broker_hold_connection(int connection);

/*
 * Pass a copy of a descriptor to the broker, which never uses it but keeps it open for as long as
 * sl_broker_linger_until_deleted() allows. Does nothing if the broker is not available.
 */
void sl_broker_keep_open(int fd);

/*
 * Called by a job. After the daemon exits, the descriptors from sl_broker_keep_open() stay open
 * until the open file `fd` is deleted, for up to `timeout_ms`.
 */
void sl_broker_linger_until_deleted(int fd, unsigned timeout_ms);

__END_DECLS
