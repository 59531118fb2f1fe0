/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The file that carries BFD sessions across a planned restart. An upgrade or a downgrade reads the
 * file of another release, so its format is frozen (docs/compatibility.md).
 */
#include "lib/modules/bfd/restart.h"

__BEGIN_DECLS

struct sl_bfd_restart_state {
    uint64_t until_ns; /* CLOCK_MONOTONIC time at which the sessions expire */
    uint32_t count;
    struct sl_bfd_saved_session *sessions;
};

/* Replace the contents of the file. Return 0 or -errno. */
int sl_bfd_restart_file_write(int fd, const struct sl_bfd_restart_state *state);

/*
 * Read the file. On success, return 0; the caller must free out->sessions. Otherwise, leave `out`
 * unchanged and return -EBADMSG if the file is corrupt, -EPROTONOSUPPORT if it has another format
 * version, -ETIME if it is stale, or another -errno.
 */
int sl_bfd_restart_file_read(int fd, uint64_t now_ns, struct sl_bfd_restart_state *out);

__END_DECLS
