/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Planned restarts of starlingd (see lib/modules/bfd/restart.h). Runs on the control thread.
 *
 * The old process leaves the cluster as usual, extends the peers' timers, and writes its sessions
 * to a file next to the control socket. Its broker then keeps the bfdd connections open, because
 * bfdd would otherwise take the sessions over and send Down to the peers. The new process connects
 * to bfdd and deletes the file. The old broker exits, and bfdd moves the sessions to the new
 * connection without notifying its clients.
 */
#include <limits.h>

#include "dataplane/modules/bfd/bfd_mgr.h"
#include "ports/modules/bfd/restart_file.h"

__BEGIN_DECLS

struct sl_bfd_restart {
    char path[PATH_MAX];
    struct sl_runtime *runtime;
    /* Sessions of the previous process. Only the engine core uses them once it is running. */
    struct sl_bfd_restart_state restored;
    bool is_planned;       /* this process is exiting for a restart, and `fd` is open */
    int fd;                /* the file at `path` */
    uint64_t announced_ns; /* when the timer negotiation began, or 0 */
    uint64_t query_ns;     /* earliest time at which to query the negotiation's progress again */
    bool is_confirmed;     /* all peers have accepted the longer timers */
};

/* If BFD is configured, register the job that creates the file. Call before the broker starts. */
void sl_bfd_restart_init(struct sl_bfd_restart *restart, const struct sl_options *options);

/*
 * Restore the previous process's sessions, if any. An unusable file is logged and ignored. Call
 * before the workers start.
 */
void sl_bfd_restart_load(struct sl_bfd_restart *restart, struct sl_runtime *runtime);

/* Connect to `bfdd`, which may be NULL, and delete the file. Call before entering the sandbox. */
void sl_bfd_restart_take_over(const struct sl_bfd_restart *restart, struct sl_bfdd *bfdd);

/* Turn the coming shutdown into a planned restart. On failure, log the error. */
void sl_bfd_restart_begin(struct sl_bfd_restart *restart);

/* Cancel a planned restart. The file stays empty, and the next process deletes it. */
void sl_bfd_restart_cancel(struct sl_bfd_restart *restart);

/* Negotiate the longer timers if a restart is planned. Call until it returns true. */
bool sl_bfd_restart_negotiate(struct sl_bfd_restart *restart);

/* Save the sessions if a restart is planned. The workers must have stopped. */
void sl_bfd_restart_save(const struct sl_bfd_restart *restart, const struct sl_bfd_mgr *mgr);

void sl_bfd_restart_close(struct sl_bfd_restart *restart);

__END_DECLS
