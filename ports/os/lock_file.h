/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A lock between processes of one user and root, held while one of them replaces files in a folder.
 * Other users cannot open the lock file, so they cannot block anybody, as they could with a lock on
 * the folder itself. Any thread. */
#include <sys/cdefs.h>

#include "ports/os/process.h"

__BEGIN_DECLS

/* Creates the file, and waits up to `patience_ms` for others. Returns a descriptor, or -errno;
 * -EBUSY: `holder` has the lock after all that time. */
int sl_lock_file_take(const char *path, int patience_ms, struct sl_process_name *holder);

/* Also removes the file. */
void sl_lock_file_release(const char *path, int fd);

__END_DECLS
