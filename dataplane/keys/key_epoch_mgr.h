/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Looks for signs that this machine was put back to a snapshot, moved or cloned, and says in the
 * log when the node seals under new keys for that reason (lib/crypto/seal/key_epoch.h). Control
 * thread.
 */
#include "lib/crypto/seal/seal.h"

__BEGIN_DECLS

struct sl_key_epoch_mgr {
    int vm_clock;        /* platform/machine.h; or -errno */
    uint64_t generation; /* the virtual machine's generation at the last check */
    uint32_t salt;       /* the boot salt at the last poll */
};

/* vm_clock: SL_VM_CLOCK_PATH, or a test's file. */
void sl_key_epoch_mgr_open(struct sl_key_epoch_mgr *mgr, const char *vm_clock);

/* Call it once a second. zero_us: see sl_key_epoch_note_wall(). */
void sl_key_epoch_mgr_poll(struct sl_key_epoch_mgr *mgr, struct sl_seal_node *node,
                           uint64_t zero_us);

void sl_key_epoch_mgr_close(struct sl_key_epoch_mgr *mgr);

__END_DECLS
