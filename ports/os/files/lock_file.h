/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Lock file that serializes file replacement among processes of one user and root. Other users
 * cannot open it, so unlike with a lock on the directory, they cannot block anyone. Thread-safe.
 */
#include <sys/cdefs.h>

#include "ports/os/process.h"

__BEGIN_DECLS

/*
 * Create and lock the file, waiting up to `timeout_ms`. Return a descriptor or -errno. On -EBUSY,
 * `holder` identifies the process that has the lock.
 */
int sl_lock_file_acquire(const char *path, int timeout_ms, struct sl_process_name *holder);

/* Remove the file and release the lock. */
void sl_lock_file_release(const char *path, int fd);

__END_DECLS
