/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Saves the facts that this node knows, and brings them back at its next start. Control thread. */
#include <stdint.h>

#include "dataplane/daemon/authority_keeper.h"

__BEGIN_DECLS

struct sl_fact_saver {
    struct sl_authority_keeper *keeper; /* NULL: nothing is saved */
    const char *path;
    int fd;          /* or -errno */
    uint64_t digest; /* sl_authority_status.digest of the facts in the file */
    uint64_t due_ns; /* earliest next save; a slow disk must not hold up this thread */
};

/* Hands the saved facts to the keeper. All arguments must outlive the saver. path: empty if nothing
 * is to be saved. */
void sl_fact_saver_open(struct sl_fact_saver *saver, const char *path,
                        struct sl_authority_keeper *keeper);

/* Saves the facts if they have changed and the pause after the last save is over. */
void sl_fact_saver_poll(struct sl_fact_saver *saver);

/* Saves what is new, while the engine is still there. */
void sl_fact_saver_close(struct sl_fact_saver *saver);

__END_DECLS
