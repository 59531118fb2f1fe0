/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Saves the facts that this node knows, and brings them back at its next start. Control thread;
 * the file is written in a thread of its own. */
#include <stdint.h>

#include "dataplane/modules/authority/authority_keeper.h"
#include "ports/os/disk_thread.h"

__BEGIN_DECLS

struct sl_fact_saver {
    struct sl_authority_keeper *keeper; /* NULL: nothing is saved */
    const char *path;
    int fd;          /* or -errno */
    uint64_t digest; /* sl_authority_status.digest of the facts in the file */
    uint64_t due_ns; /* earliest next save */
    struct sl_disk_thread disk;
    char *text; /* what `disk` writes, with its length and its digest */
    size_t text_bytes;
    uint64_t text_digest;
};

/* Hands the saved facts to the keeper. All arguments must outlive the saver. path: empty if nothing
 * is to be saved. 0, or -errno after logging one line. */
int sl_fact_saver_open(struct sl_fact_saver *saver, const char *path,
                       struct sl_authority_keeper *keeper);

/* Takes the result of the last save, and begins the next if the facts have changed and the pause
 * is over. Call it after each wake of the keeper's loop, and once a second. */
void sl_fact_saver_poll(struct sl_fact_saver *saver);

/* Saves what is new, while the engine is still there, and waits until it is written. */
void sl_fact_saver_close(struct sl_fact_saver *saver);

__END_DECLS
